#pragma once

// Which descriptors a program inherits. Libraries such as libcurl and hiredis open theirs without
// O_CLOEXEC, also on other threads. So each new process closes all that our caller did not give us.

namespace muster::runtime {

// Notes the descriptors that a program would inherit now. Call it before anything is opened, and
// before the first thread. Without it, only the standard streams count as given.
void NoteGivenDescriptors();

// The next exec closes all other descriptors. It may be called between fork and exec.
void CloseOwnDescriptorsOnExec();

// For a child, between vfork and exec: closes them now, except for `kept` and the standard streams.
void CloseOwnDescriptors(int kept);

// Warns that nothing reads the pipe that a background job has inherited. The warning goes to
// standard error, unless a log was set before the second thread started.
void WarnOfUnreadPipe();
void SetUnreadPipeLog(void (*log)(const char* detail));

}  // namespace muster::runtime
