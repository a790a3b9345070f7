#pragma once

#include <cstddef>
#include <cstdint>

// Makes a fuzz target known to replay.cc. fuzz.bzl defines one for each target.
struct ReplayTarget {
  using Function = int (*)(const uint8_t* data, size_t size);

  ReplayTarget(const char* name, Function function);
};
