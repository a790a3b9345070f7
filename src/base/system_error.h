#pragma once

#include <string>

#include "src/base/error.h"

namespace muster {

// Converts an `errno` to an Error with the text of strerror(). It suggests a fix only for a lack of
// file descriptors or memory, because other fixes depend on the call.
Error SystemError(int number);

// Converts the `errno` of a file operation on `path` to an Error, with a suggested fix if one is
// known. The description in Error::fact omits the path, so the caller should add it.
Error FileError(int number, const std::string& path);

}  // namespace muster
