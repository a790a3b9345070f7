#include "src/cli/run/health.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <utility>

#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr char kListens[] = "0A";  // TCP_LISTEN

// Reads "0100007F:1F90". The address is in words of 32 bits, as the processor keeps them in memory.
// Returns an unset address for anything else.
Address ReadSocket(std::string_view text) {
  constexpr size_t kWordDigits = 8;
  const size_t colon = std::min(text.find(':'), text.size());
  uint16_t port = 0;
  std::from_chars(text.data() + std::min(colon + 1, text.size()), text.data() + text.size(), port,
                  16);
  std::array<uint8_t, 16> ip{};
  // An IPv4 address in the form of IPv6.
  if (colon == kWordDigits) ip[10] = ip[11] = 0xff;
  if (colon != kWordDigits && colon != 4 * kWordDigits) return {};
  for (size_t at = 0; at < colon; at += kWordDigits) {
    uint32_t word = 0;
    std::from_chars(text.data() + at, text.data() + at + kWordDigits, word, 16);
    std::memcpy(ip.data() + ip.size() - (colon - at) / 2, &word, sizeof word);
  }
  return Address::V6(ip, port);
}

}  // namespace

std::vector<Address> ReadListeners(std::string_view table, uint16_t port) {
  std::vector<Address> listeners;
  std::istringstream lines{std::string(table)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    std::string slot, local, remote, state;
    if (!(fields >> slot >> local >> remote >> state) || state != kListens) continue;
    const Address address = ReadSocket(local);
    if (address.is_set() && address.port() == port) listeners.push_back(address);
  }
  return listeners;
}

std::vector<Address> ListenersOn(uint16_t port) {
  std::vector<Address> all;
  // With ProcSubset=pid, there is no /proc/net.
  for (const char* const path : {"/proc/self/net/tcp", "/proc/self/net/tcp6"}) {
    std::ifstream file(path);
    const std::string table{std::istreambuf_iterator<char>(file), {}};
    for (const Address& each : ReadListeners(table, port)) all.push_back(each);
  }
  return all;
}

bool AnyTakes(const std::vector<Address>& listeners, const Address& where) {
  return std::any_of(listeners.begin(), listeners.end(), [&](const Address& listener) {
    const bool takes_all = listener.is_unspecified() && (where.is_v4() || !listener.is_v4());
    return takes_all || listener.WithPort(where.port()) == where;
  });
}

Health::Health(uv_loop_t* loop, const Plan* plan, Output* output,
               std::function<void(const std::string& problem)> changed)
    : loop_(loop), plan_(plan), output_(output), changed_(std::move(changed)) {}

void Health::Watch(const Address& host) {
  const Address where = host.WithPort(plan_->port);
  if (is_closed_ || where == where_) return;
  StopCheck();
  where_ = where;
  began_ms_ = uv_now(loop_);
  check_ = new runtime::ServiceCheck(loop_, plan_->check, where, plan_->every,
                                     [this](const std::string& problem) { Take(problem); });
}

void Health::Hurry() {
  if (check_ != nullptr) check_->Hurry();
}

void Health::StopCheck() {
  runtime::ServiceCheck* const check = std::exchange(check_, nullptr);
  if (check != nullptr) check->Close([check] { delete check; });
}

void Health::Close() {
  is_closed_ = true;
  StopCheck();
}

void Health::Take(const std::string& problem) {
  const bool is_well = problem.empty();
  if (!has_answered_ && !is_well) return WarnOfSilence(problem);
  if (is_well == is_well_) return;
  is_well_ = is_well;
  if (!is_well) {
    output_->Talk("warning: " + plan_->service + " is down: " + TerminalSafe(problem));
  } else if (has_answered_ || has_warned_) {
    output_->Talk(plan_->service + " is up");
  }
  has_answered_ = true;
  changed_(problem);
}

void Health::WarnOfSilence(const std::string& problem) {
  const auto patience = static_cast<uint64_t>(plan_->warn_without_answer_after.millis());
  if (has_warned_ || uv_now(loop_) - began_ms_ < patience) return;
  has_warned_ = true;
  const std::string reason = ReasonOfSilence(ListenersOn(plan_->port), where_);
  output_->Talk("warning: " + plan_->service + " is not up yet: the check '" +
                TerminalSafe(plan_->check_text) + "' at " + where_.ToString() + " says '" +
                TerminalSafe(problem) + "'" + (reason.empty() ? "" : "; " + reason));
}

std::string ReasonOfSilence(const std::vector<Address>& listeners, const Address& where) {
  if (AnyTakes(listeners, where)) return "";
  if (listeners.empty()) return "no program listens on port " + std::to_string(where.port());
  return "the program listens on " + listeners[0].ToString() + ", where other hosts cannot reach " +
         "it: let it listen on " + where.IpToString() + " or on " +
         (where.is_v4() ? "0.0.0.0" : "[::]");
}

}  // namespace muster::cli
