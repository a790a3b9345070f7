#include "src/member/queries/inquiries.h"

#include <sys/resource.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "absl/types/span.h"
#include "src/base/error_codes.h"
#include "src/core/node.h"
#include "src/member/common/host_facts.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/loop/clock.h"

namespace muster::member {
namespace {

// Each question can go to thousands of members. Questions about keys must still find room.
constexpr size_t kRoundsMax = 2;
constexpr Duration kEvidencePatience = Duration::Seconds(2);
// Half of the neighbours that Linux keeps by default.
constexpr size_t kWitnessesMax = 512;

// The members that are most likely to have evidence, and others up to kWitnessesMax.
std::vector<HostId> WitnessesOf(const core::Node& node, const HostId& subject) {
  const std::vector<HostId> observers = node.ObserversOf(subject);
  const std::vector<wire::Update> verdict = node.MemoryOf(absl::MakeConstSpan(&subject, 1));
  std::set<HostId> chosen(observers.begin(), observers.end());
  chosen.erase(node.id());
  const auto others = absl::MakeConstSpan(node.members().all()).subspan(1);
  for (const core::MemberView& member : others) {
    if (member.is_up() && !verdict.empty() && member.id().hi >> 32 == verdict[0].by)
      chosen.insert(member.id());
  }
  for (const core::MemberView& member : others) {
    if (member.is_up() && chosen.size() < kWitnessesMax) chosen.insert(member.id());
  }
  return {chosen.begin(), chosen.end()};
}

void CountNeighbours(const core::Node& node, const InterfaceAddress& own,
                     model::Inquiries::Checkup* result) {
  for (const core::MemberView& member : absl::MakeConstSpan(node.members().all()).subspan(1)) {
    if (member.is_up() && own.IsOnLink(member.attributes().address)) ++result->neighbours;
  }
  std::ifstream(own.address.is_v4() ? "/proc/sys/net/ipv4/neigh/default/gc_thresh3"
                                    : "/proc/sys/net/ipv6/neigh/default/gc_thresh3") >>
      result->neighbours_max;
}

// The asked member must first check its paths to this one.
constexpr Duration kReachPatience = Duration::Seconds(5);
constexpr size_t kPeersAsked = 5;

uint64_t CountDescriptors() {
  std::error_code error;
  uint64_t count = 0;
  for (auto it = std::filesystem::directory_iterator("/proc/self/fd", error);
       !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
    ++count;
  }
  return count;
}

}  // namespace

// Collects the parts of a checkup. Owned by those that are still open.
struct Inquiries::Examination {
  Checkup result;
  std::function<void(const Checkup&)> done;
  ~Examination() { done(result); }

  Peer& Of(const HostId& id) {
    return *std::find_if(result.peers.begin(), result.peers.end(),
                         [&id](const Peer& peer) { return peer.id == id; });
  }
};

// A checkup waits as long for the disk as for the other members.
Inquiries::Inquiries(Questions* questions, runtime::Driver* driver, std::string data_dir)
    : questions_(questions),
      driver_(driver),
      data_dir_(std::move(data_dir)),
      disk_(driver->loop(), static_cast<uint64_t>(kReachPatience.millis())) {}

void Inquiries::Close() {
  is_closed_ = true;
  timers_.clear();
  disk_.Close();
}

// ---- Questions of this agent ----

void Inquiries::Ask(const std::vector<HostId>* some, const Inquiry& inquiry, Duration patience,
                    Questions::Done done) {
  const auto send = [&](core::asking::Port& port) -> absl::StatusOr<uint64_t> {
    if (open_rounds_ >= kRoundsMax) {
      return Error(errors::kBusy, "this agent is already querying the other members",
                   "try again in a few seconds");
    }
    const std::string text = ToText(inquiry);
    absl::StatusOr<uint64_t> number =
        some == nullptr ? port.Ask(text, patience) : port.AskSome(*some, text, patience);
    if (number.ok()) ++open_rounds_;
    return number;
  };
  questions_->Ask(send, [this, done = std::move(done)](const Questions::Answers& answers) {
    if (answers.status.ok()) --open_rounds_;
    done(answers);
  });
}

void Inquiries::CollectEvidence(const HostId& subject,
                                std::function<void(const Testimonies&)> done) {
  const core::MemberTable& members = driver_->node().members();
  const size_t others = members.up_count() - (members.self().is_up() ? 1 : 0);
  const std::vector<HostId> some =
      others > kWitnessesMax ? WitnessesOf(driver_->node(), subject) : std::vector<HostId>();
  const size_t not_asked = some.empty() ? 0 : others - some.size();
  const auto collect = [this, subject, not_asked,
                        done = std::move(done)](const Questions::Answers& answers) {
    if (!answers.status.ok()) return done({answers.status, {}});
    Testimonies found;
    found.not_asked = not_asked;
    for (const core::Evidence& evidence : driver_->node().evidence()) {
      if (evidence.subject == subject) found.all.push_back({driver_->node().id(), evidence});
    }
    for (const Questions::Answer& answer : answers.all) {
      const auto read = ParseEvidence(answer.text, subject, answer.at);
      if (!read) continue;
      for (const core::Evidence& evidence : *read) found.all.push_back({answer.from, evidence});
    }
    done(found);
  };
  Ask(some.empty() ? nullptr : &some, {Inquiry::Kind::kEvidence, subject}, kEvidencePatience,
      collect);
}

// The alive members from a random place of the table. If there are none, the suspected ones: an
// agent that has just lost its network suspects all of its peers.
std::vector<HostId> Inquiries::SomePeers() const {
  const std::vector<core::MemberView>& all = driver_->node().members().all();
  const size_t begin = static_cast<size_t>(driver_->now().micros()) % all.size();
  std::vector<HostId> peers;
  for (const wire::State state : {wire::State::kAlive, wire::State::kSuspect}) {
    for (size_t i = 0; i < all.size() && peers.size() < kPeersAsked; ++i) {
      const core::MemberView& member = all[(begin + i) % all.size()];
      if (member.state == state && member.id() != driver_->node().id())
        peers.push_back(member.id());
    }
    if (!peers.empty()) break;
  }
  return peers;
}

PathCheckTools Inquiries::path_tools() {
  const auto ping = [this](const HostId& id, core::PingPath path, PathCheckTools::Pinged done) {
    return driver_->Ping(
        id,
        [done = std::move(done)](bool is_answered, Duration rtt, const auto&) {
          done(is_answered, rtt);
        },
        path);
  };
  const auto after = [this](Duration delay, std::function<void()> action) {
    if (is_closed_) return;
    timers_.remove_if([](const runtime::Timer& timer) { return !timer.is_active(); });
    timers_.emplace_back(driver_->loop())
        .Start(static_cast<uint64_t>(delay.millis()), std::move(action));
  };
  return {ping, after};
}

void Inquiries::Examine(std::function<void(const Checkup&)> done) {
  const auto examination = std::make_shared<Examination>();
  // The last part can end within this call, or within a callback of the driver.
  examination->done = [questions = questions_, done = std::move(done)](const Checkup& result) {
    questions->Post([done, result] { done(result); });
  };
  Checkup& result = examination->result;
  const std::vector<HostId> peers = SomePeers();
  for (const HostId& id : peers) result.peers.push_back({.id = id});
  const Address advertised = driver_->node().identity().attributes.address.WithPort(0);
  for (const InterfaceAddress& own : ReadHostFacts().addresses) {
    result.own_addresses.push_back(own.address);
    if (own.address == advertised && !advertised.is_loopback())
      CountNeighbours(driver_->node(), own, &result);
  }
  result.is_link_down =
      runtime::HostHas(advertised) && std::ranges::count(result.own_addresses, advertised) == 0;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0) result.descriptors_max = limit.rlim_cur;
  result.descriptors = CountDescriptors();
  ReadDisk(examination);
  if (peers.empty()) return;
  for (const HostId& id : peers) {
    CheckPaths(path_tools(), id, [examination, id](const PathsFound& found) {
      examination->Of(id).gets_udp = found.has_udp;
      examination->Of(id).gets_tcp = found.has_tcp;
    });
  }
  const TimePoint asked = runtime::MonotonicNow();
  Ask(&peers, {}, kReachPatience, [examination, asked](const Questions::Answers& answers) {
    examination->result.status = answers.status;
    for (const Questions::Answer& answer : answers.all) {
      const auto read = ParseReachAnswer(answer.text);
      if (!read) continue;
      Peer& peer = examination->Of(answer.from);
      peer.has_answered = true;
      peer.reaches_udp = read->has_udp;
      peer.reaches_tcp = read->has_tcp;
      peer.clock_lead = Duration::Micros(read->unix_us - answer.unix_us);
      peer.clock_error = answer.at - asked;
    }
  });
}

// On another thread, because a disk can hang.
void Inquiries::ReadDisk(const std::shared_ptr<Examination>& examination) {
  const auto read = [path = data_dir_]() -> std::optional<uint64_t> {
    struct statvfs disk {};
    if (statvfs(path.c_str(), &disk) != 0) return std::nullopt;
    return uint64_t{disk.f_bavail} * disk.f_frsize;
  };
  disk_.Ask(read, [examination](const Error& error, std::optional<uint64_t> free) {
    examination->result.disk_error = error;
    examination->result.is_disk_known = free.has_value();
    examination->result.disk_free = free.value_or(0);
  });
}

// ---- Questions of other members ----

bool Inquiries::OnQuestion(const core::AskReport& report) {
  const std::optional<Inquiry> inquiry = ParseInquiry(report.body);
  if (!inquiry) return false;
  questions_->Post([this, question = report.number, from = report.member, inquiry] {
    if (inquiry->kind == Inquiry::Kind::kEvidence) {
      return questions_->SendAnswer(
          question, EvidenceText(driver_->node().evidence(), inquiry->subject, driver_->now()));
    }
    CheckPaths(path_tools(), from, [this, question](const PathsFound& found) {
      const ReachAnswer answer{found.has_udp, found.has_tcp, runtime::UnixMicrosNow()};
      questions_->SendAnswer(question, ToText(answer));
    });
  });
  return true;
}

}  // namespace muster::member
