#pragma once

#include <string>

#include "src/base/error.h"

namespace muster {

// Converts an `errno` to an Error with the text of strerror(). It suggests a fix only for a lack of
// file descriptors or memory, because other fixes depend on the call.
Error SystemError(int number);

// Converts the `errno` of an operation on `path`. The caller should name the path in its message,
// because Error::fact does not.
Error FileError(int number, const std::string& path);

}  // namespace muster
