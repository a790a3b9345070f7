#pragma once

#include <cstddef>
#include <functional>

// Manages the soft limit on open file descriptors (RLIMIT_NOFILE). The agent raises its own limit,
// but restores the original one for child processes. With a high limit, programs that use select()
// break on descriptors above 1023, and programs that close every possible descriptor start slowly.

namespace muster::runtime {

// Raises the soft descriptor limit to `wanted`, as far as the hard limit allows, and never lowers
// it. Call this before starting any thread.
void RaiseDescriptorLimit(size_t wanted);

// Undoes RaiseDescriptorLimit(). Call it in a child, between vfork and exec.
void UseFirstDescriptorLimit();

// Runs `replace` with the descriptor limit that this process started with, so that a binary
// executed by `replace` inherits that limit.
void WithFirstDescriptorLimit(const std::function<void()>& replace);

}  // namespace muster::runtime
