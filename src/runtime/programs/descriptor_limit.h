#pragma once

#include <cstddef>
#include <functional>

// The soft limit of file descriptors. The agent raises it only for itself: a program that uses
// select() breaks with descriptors above 1023, and some programs close each possible one.

namespace muster::runtime {

// Raises the limit to `wanted`, as far as the hard limit allows. Never lowers it. Call it before
// the first thread.
void RaiseDescriptorLimit(size_t wanted);

// Restores the original limit. Call it in a child, between vfork and exec.
void UseFirstDescriptorLimit();

// Runs `replace` under the original limit, so that a binary that it executes inherits that limit.
void WithFirstDescriptorLimit(const std::function<void()>& replace);

}  // namespace muster::runtime
