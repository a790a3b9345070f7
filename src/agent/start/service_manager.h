#pragma once

namespace muster::agent {

// Whether $NOTIFY_SOCKET is set.
bool HasServiceManager();

// Whether systemd's journal reads standard error, by $JOURNAL_STREAM. It notes when each line came.
bool IsStandardErrorTheJournal();

}  // namespace muster::agent
