#pragma once

#include <cstddef>
#include <functional>

// The soft limit of file descriptors. The agent raises it only for itself: a program that uses
// select() breaks with descriptors above 1023, and some programs close each possible one.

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
