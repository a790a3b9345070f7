#pragma once

namespace muster::runtime {

// The LoopThread (../embedding/loop_thread.h) for which this thread works, or null. The thread of a
// Worker inherits it.
inline thread_local void* thread_owner = nullptr;

}  // namespace muster::runtime
