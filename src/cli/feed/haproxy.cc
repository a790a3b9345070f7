#include "src/cli/feed/haproxy.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <map>
#include <sstream>

#include "absl/cleanup/cleanup.h"
#include "src/base/system_error.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

using State = HaproxyServer::State;

// Bits of srv_admin_state in HAProxy's manual, "Server State File". A server with `disabled` in the
// configuration keeps 0x04 when it is ready, and one whose host name was changed keeps 0x40.
constexpr int kAnyMaintenance = 0x01 | 0x02 | 0x20;
constexpr int kAnyDrain = 0x08 | 0x10;

int Number(const std::string& text) {
  int number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

bool IsSlot(const std::string& backend, const std::string& name) {
  return name.size() > backend.size() && name.starts_with(backend) &&
         name.find_first_not_of("0123456789", backend.size()) == name.npos;
}

size_t NumberOfSlot(const std::string& backend, const HaproxyServer& slot) {
  return static_cast<size_t>(Number(slot.name.substr(backend.size())));
}

// Removes a slot from `unused` for each address, as long as there is one. An address gets its
// former slot. Others get slots in maintenance first, and preferably those that nobody has had.
std::map<Address, const HaproxyServer*> TakeSlots(const std::string& backend,
                                                  const std::map<Address, const Instance*>& missing,
                                                  const ServerNumbers& former,
                                                  std::vector<const HaproxyServer*>* unused) {
  std::map<size_t, Address> returning;
  for (const auto& [address, instance] : missing) {
    if (former.Of(address) != 0) returning[former.Of(address)] = address;
  }
  std::map<Address, const HaproxyServer*> taken;
  std::erase_if(*unused, [&](const HaproxyServer* slot) {
    const auto owner = returning.find(NumberOfSlot(backend, *slot));
    return owner != returning.end() && taken.emplace(owner->second, slot).second;
  });
  std::ranges::stable_sort(*unused, {}, [&](const HaproxyServer* slot) {
    return std::pair(slot->state != State::kMaintenance,
                     former.IsTaken(NumberOfSlot(backend, *slot)));
  });
  auto next = unused->begin();
  for (const auto& [address, instance] : missing) {
    if (next != unused->end() && taken.emplace(address, *next).second) ++next;
  }
  unused->erase(unused->begin(), next);
  return taken;
}

const char* WordOf(State state) {
  if (state == State::kReady) return "ready";
  return state == State::kDrain ? "drain" : "maint";
}

// HAProxy answers within milliseconds, unless it hangs.
constexpr timeval kPatience = {.tv_sec = 5, .tv_usec = 0};

// "set server ... state" says nothing if it worked. "set server ... addr" says what has changed.
bool IsDone(std::string_view answer) {
  return answer.empty() || answer.find("changed from") != answer.npos ||
         answer.find("no need to change") != answer.npos ||
         answer.find("nothing changed") != answer.npos;  // since HAProxy 3.0
}

// Of "set server BACKEND/SLOT ...".
std::string SlotOf(const std::string& command) {
  const size_t begin = command.find('/') + 1;
  return command.substr(begin, command.find(' ', begin) - begin);
}

std::string RemedyFor(std::string_view refusal, const std::string& backend) {
  if (refusal.find("ermission") != refusal.npos) {
    return "check that its 'stats socket' has 'level admin'";
  }
  if (refusal.find("static LB") != refusal.npos) {
    return "use 'balance roundrobin' or 'hash-type consistent', or let --exec reload HAProxy";
  }
  return "configure the backend's servers with an IP address instead of a host name: "
         "'server-template " +
         backend + " 1-20 0.0.0.0:80 disabled'";
}

}  // namespace

std::vector<HaproxyServer> ReadSlots(const std::string& backend, const std::string& answer) {
  std::vector<HaproxyServer> slots;
  std::istringstream lines(answer);
  std::vector<std::string> names;  // of the columns
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string word;
    if (line.starts_with("# ")) {
      words >> word;
      while (words >> word) names.push_back(word);
      continue;
    }
    std::map<std::string, std::string> row;
    for (const std::string& name : names) words >> row[name];
    if (!IsSlot(backend, row["srv_name"])) continue;
    const absl::StatusOr<Address> ip = Address::Parse(row["srv_addr"]);
    const int flags = Number(row["srv_admin_state"]);
    const State state = (flags & kAnyMaintenance) != 0 ? State::kMaintenance
                        : (flags & kAnyDrain) != 0     ? State::kDrain
                                                       : State::kReady;
    const auto port = static_cast<uint16_t>(Number(row["srv_port"]));
    slots.push_back({row["srv_name"], ip.ok() ? ip->WithPort(port) : Address(), state, false,
                     Number(row["srv_uweight"])});
  }
  return slots;
}

std::vector<HaproxyServer> OperatorHolds::Mark(std::vector<HaproxyServer>* slots,
                                               const std::vector<Instance>& instances) {
  std::map<Address, bool> drains;
  for (const Instance& each : instances) drains[each.address] = each.is_draining;
  const std::map<std::string, HaproxyServer> before = std::exchange(known_, {});
  std::vector<HaproxyServer> fresh;
  for (HaproxyServer& slot : *slots) {
    const auto instance = drains.find(slot.address);
    const bool should_drain = instance != drains.end() && instance->second;
    const bool is_own = slot.name == unfinished_ ||
                        (slot.state == State::kDrain && inherited_.contains(slot.address));
    if (slot.state != State::kReady && !slot.is_free() && !is_own) {
      const auto old = before.find(slot.name);
      if (old != before.end() && old->second.address == slot.address &&
          old->second.state == slot.state) {
        slot.is_held = old->second.is_held;
      } else {
        // An earlier feed can have left a slot whose instance is gone.
        slot.is_held =
            instance == drains.end() ? has_looked_ : !should_drain || slot.state != State::kDrain;
        if (slot.is_held) fresh.push_back(slot);
      }
    }
    if (slot.is_held) {
      known_[slot.name] = slot;
    } else if (should_drain) {
      known_[slot.name] = {slot.name, slot.address, State::kDrain};
    }
  }
  has_looked_ = true;
  unfinished_.clear();
  inherited_.clear();
  return fresh;
}

HaproxyPlan PlanSlots(const std::string& backend, const std::vector<HaproxyServer>& slots,
                      const std::vector<Instance>& instances, bool sets_weights,
                      const ServerNumbers& former) {
  HaproxyPlan plan;
  std::map<const HaproxyServer*, int64_t> weights;
  const auto set = [&](const HaproxyServer& slot, const std::string& what) {
    plan.commands.push_back("set server " + backend + "/" + slot.name + " " + what);
  };
  const auto set_state = [&](const HaproxyServer& slot, State state) {
    if (slot.state != state) set(slot, std::string("state ") + WordOf(state));
  };

  std::map<Address, const Instance*> missing;
  for (const Instance& each : instances) missing[each.address] = &each;
  std::vector<const HaproxyServer*> unused;
  for (const HaproxyServer& slot : slots) {
    const auto it = missing.find(slot.address);
    if (it != missing.end()) plan.numbers[slot.address] = NumberOfSlot(backend, slot);
    if (slot.is_held) {
      if (it != missing.end()) missing.erase(it);
      continue;
    }
    if (it == missing.end()) {
      unused.push_back(&slot);
      continue;
    }
    set_state(slot, it->second->is_draining ? State::kDrain : State::kReady);
    weights[&slot] = it->second->weight;
    missing.erase(it);
  }

  // A draining instance gets no requests anyway.
  std::erase_if(missing, [](const auto& each) { return each.second->is_draining; });
  const auto taken = TakeSlots(backend, missing, former, &unused);
  plan.homeless = missing.size() - taken.size();
  // New instances come before the old ones go, so that there is always a server.
  for (const auto& [address, slot] : taken) {
    set(*slot, "addr " + address.IpToString() + " port " + std::to_string(address.port()));
    set_state(*slot, State::kReady);
    weights[slot] = missing.at(address)->weight;
    plan.numbers[address] = NumberOfSlot(backend, *slot);
  }
  for (const HaproxyServer* slot : unused) {
    set_state(*slot, State::kMaintenance);
    if (!slot->is_free()) set(*slot, "addr 0.0.0.0 port " + std::to_string(slot->address.port()));
  }
  // They come last, because some ways to balance refuse them.
  for (const HaproxyServer& slot : slots) {
    const int64_t weight = std::max<int64_t>(weights[&slot], 1);
    if (sets_weights && !slot.is_held && slot.weight != weight)
      set(slot, "weight " + std::to_string(weight));
  }
  return plan;
}

void HaproxySocket::Inherit(std::string_view file) {
  for (auto& [name, backend] : ReadHaproxyBackends(file)) {
    holds_[name].Inherit(std::move(backend.draining));
    if (backend.has_weights) weighted_.insert(name);
  }
}

Result<std::string> HaproxySocket::Ask(const std::string& command) const {
  const auto failed = [this] {
    const int number = errno;
    std::string remedy = SystemError(number).remedy;
    if (number == EACCES) {
      remedy =
          "run this as a user who may write to that socket, or add 'group NAME mode 660' to "
          "HAProxy's 'stats socket'";
    } else if (number == ENOENT && path_.find('/') == std::string::npos) {
      remedy = "specify the Unix socket path from HAProxy's 'stats socket' line, not HOST:PORT";
    } else if (number == ENOENT || number == ECONNREFUSED) {
      remedy = "check that HAProxy runs with 'stats socket " + path_ + " level admin'";
    }
    return Failure{errors::kHaproxyUnreachable, "cannot communicate with HAProxy at " + path_,
                   std::strerror(number), remedy};
  };
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path_.size() >= sizeof address.sun_path) {
    errno = ENAMETOOLONG;
    return failed();
  }
  std::memcpy(address.sun_path, path_.data(), path_.size());
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return failed();
  const absl::Cleanup close_it = [fd] { close(fd); };
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &kPatience, sizeof kPatience);
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &kPatience, sizeof kPatience);
  const std::string line = command + "\n";
  if (connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      send(fd, line.data(), line.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(line.size())) {
    return failed();
  }
  std::string answer;
  char buffer[16384];
  ssize_t got = 0;
  while ((got = recv(fd, buffer, sizeof buffer, 0)) > 0) {
    answer.append(buffer, static_cast<size_t>(got));
  }
  if (got < 0) return failed();
  return answer;
}

std::optional<Failure> HaproxySocket::UpdateAll(const std::string& services,
                                                const std::vector<Instance>& instances) {
  std::optional<Failure> first;
  bool lacks_slots = false;
  for (const auto& [backend, own] : ByBackend(services, instances)) {
    const std::optional<Failure> failure = Update(backend, own);
    if (first) continue;
    first = failure;
    lacks_slots = lacks_slots_;
  }
  lacks_slots_ = lacks_slots;
  return first;
}

std::optional<Failure> HaproxySocket::Update(const std::string& backend,
                                             const std::vector<Instance>& instances) {
  lacks_slots_ = false;
  const Result<std::string> state = Ask("show servers state " + backend);
  if (!state.ok()) return state.failure();
  std::vector<HaproxyServer> slots = ReadSlots(backend, *state);
  if (slots.empty()) {
    // An answer with a table begins with the version of its format.
    const bool is_table = state->starts_with("1\n");
    lacks_slots_ = is_table || state->starts_with("Can't find backend");
    return Failure{errors::kHaproxyRefuses, "HAProxy has no servers for the service " + backend,
                   is_table ? "the servers must have names such as " + backend + "1"
                            : std::string(Trim(*state)),
                   "add a backend '" + backend + "' with 'server-template " + backend +
                       " 1-20 0.0.0.0:80 disabled'"};
  }
  for (const HaproxyServer& slot : holds_[backend].Mark(&slots, instances)) {
    const std::string name = TerminalSafe(backend + "/" + slot.name);
    output_->Talk(name + " (" + slot.address.ToString() + ") was set to '" + WordOf(slot.state) +
                  "' in HAProxy, and stays that way until HAProxy reloads or you run: set server " +
                  name + " state ready");
  }
  if (std::ranges::any_of(instances, [](const Instance& each) { return each.weight != 0; })) {
    weighted_.insert(backend);
  }
  ServerNumbers& numbers = (*numbers_)[backend];
  const HaproxyPlan plan =
      PlanSlots(backend, slots, instances, weighted_.contains(backend), numbers);
  for (const auto& [address, number] : plan.numbers) numbers.Set(address, number);
  for (const std::string& command : plan.commands) {
    const Result<std::string> answer = Ask(command);
    if (answer.ok() && IsDone(Trim(*answer))) continue;
    holds_[backend].Disown(SlotOf(command));
    if (!answer.ok()) return answer.failure();
    return Failure{errors::kHaproxyRefuses, "HAProxy rejected '" + command + "'",
                   std::string(Trim(*answer)), RemedyFor(*answer, backend)};
  }
  if (plan.homeless == 0) return std::nullopt;
  lacks_slots_ = true;
  return Failure{errors::kHaproxyRefuses,
                 "HAProxy has no free server slot for " +
                     Counted(static_cast<int64_t>(plan.homeless), "instance") + " of " + backend,
                 "the backend's slot count is " + std::to_string(slots.size()),
                 "increase the count in its 'server-template' line, and reload HAProxy"};
}

}  // namespace muster::cli
