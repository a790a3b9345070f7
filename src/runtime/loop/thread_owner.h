#pragma once

namespace muster::runtime {

// The LoopThread (../embedding/loop_thread.h) for which this thread works, or null outside the
// embeddable library. It routes log lines and failed assertions to the right member if a process
// embeds several. Worker and Errands threads inherit the value from the event loop's thread.
inline thread_local void* thread_owner = nullptr;

}  // namespace muster::runtime
