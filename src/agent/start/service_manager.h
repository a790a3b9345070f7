#pragma once

#include <string>
#include <string_view>

namespace muster::agent {

// Sends "READY=1" or "STOPPING=1" to systemd, as sd_notify(3) does: to $NOTIFY_SOCKET, where a
// leading '@' means an abstract socket. Never blocks. False if the variable is unset or the message
// could not be sent.
bool NotifyServiceManager(std::string_view state);

// Whether $NOTIFY_SOCKET is set.
bool HasServiceManager();

// The same, to the given socket.
bool NotifySocket(const std::string& socket_name, std::string_view state);

// Whether systemd's journal reads standard error, by $JOURNAL_STREAM. It notes when each line came.
bool IsStandardErrorTheJournal();

}  // namespace muster::agent
