#pragma once

#include <string>

#include "src/base/error.h"

namespace muster {

// For the `errno` of any call: the system's words are the fact. Only a lack of descriptors or
// memory has a remedy, because the others depend on the call.
Error SystemError(int number);

// For the `errno` of a call on the file or folder `path`. The fact does not repeat the path.
Error FileError(int number, const std::string& path);

}  // namespace muster
