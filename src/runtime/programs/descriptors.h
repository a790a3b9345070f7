#pragma once

// Controls which file descriptors a child inherits. Libraries such as libcurl and hiredis open
// theirs without O_CLOEXEC, even on other threads, so each child closes all descriptors except
// those that this process itself inherited.

namespace muster::runtime {

// Records the descriptors that this process inherited. Call it before opening anything or starting
// a thread. Without this call, only the standard streams count as inherited.
void NoteGivenDescriptors();

// Marks all descriptors that were not inherited as close-on-exec. It is safe between fork and exec.
void CloseOwnDescriptorsOnExec();

// Closes all descriptors that were not inherited, except `kept` and the standard streams. Call it
// in a child, between vfork and exec.
void CloseOwnDescriptors(int kept);

// Warns that a command's background job will receive SIGPIPE, because nothing reads its output. The
// warning goes to standard error, or to the function passed to SetUnreadPipeLog(), which must be
// set before any thread is started.
void WarnOfUnreadPipe();
void SetUnreadPipeLog(void (*log)(const char* detail));

}  // namespace muster::runtime
