#include "src/member/address/member_file.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/model/json.h"
#include "src/model/json_text.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/loop/worker.h"
#include "src/store/disk/durable_file.h"
#include "src/wire/attributes.h"
#include "src/wire/codec.h"

namespace muster::member {
namespace {

constexpr const char* kMemberFileName = "/members.jsonl";
// The first peer is saved quickly: an agent that crashes before that cannot find its cluster.
constexpr uint64_t kFirstMemberSavedMs = 20;
constexpr size_t kPeersChosenAmong = 1024;
constexpr int64_t kMicrosPerSecond = 1'000'000;

// The fields have the meaning of those in api::MemberAnswer.
struct SavedMember {
  std::string name, id, address, status, incarnation;
  model::IfSet<std::string> since;  // set for a member that failed or left
  model::StringMap tags;
  std::string reason;
  bool unconfirmed = false;
  std::string agent;
  MUSTER_JSON_FIELDS(name, id, address, status, incarnation, since, tags, reason, unconfirmed,
                     agent)
};

// An unknown state, written by a newer version, is read as alive so that the member is not lost.
wire::State StateNamed(const std::string& name) {
  for (int i = 0; i < wire::kStateCount; ++i) {
    if (name == wire::StateName(static_cast<wire::State>(i))) return static_cast<wire::State>(i);
  }
  return wire::State::kAlive;
}

wire::Reason ReasonNamed(const std::string& text, bool is_unconfirmed) {
  for (int i = 0; i < static_cast<int>(wire::Reason::kOther); ++i) {
    const auto reason = static_cast<wire::Reason>(i);
    if (text == wire::ReasonText(reason) && is_unconfirmed == wire::IsUnconfirmed(reason))
      return reason;
  }
  return wire::Reason::kNone;
}

// Returns the addresses to dial, live members first. Removed and replaced members are omitted.
std::vector<Address> PeersOf(const std::vector<wire::Update>& members) {
  std::vector<Address> peers;
  for (int state = 0; state < wire::kStateCount; ++state) {
    for (const wire::Update& member : members) {
      const bool is_wanted = wire::MayReturn(member.state, member.reason);
      if (static_cast<int>(member.state) != state || !is_wanted || !member.attributes) continue;
      peers.push_back(member.attributes->address);
    }
  }
  return peers;
}

void WarnOfLostMembers(const std::string& error) {
  runtime::LogWarning(runtime::DetailLine(
      "members.lost", "members that do not reconnect may be missing from the list", error));
}

}  // namespace

std::string MemberLine(const wire::Update& member, int64_t saved_us) {
  const wire::Attributes attributes = member.attributes.value_or(wire::Attributes());
  SavedMember saved;
  saved.name = attributes.name;
  saved.id = member.id.ToHex();
  saved.address = attributes.address.ToString();
  saved.status = wire::StateName(member.state);
  saved.incarnation = member.incarnation.ToString();
  if (member.state >= wire::State::kFailed) {
    saved.since = model::FormatTime(saved_us - member.age_s * kMicrosPerSecond);
  }
  saved.tags = attributes.tags;
  saved.reason = wire::ReasonText(member.reason);
  saved.unconfirmed = wire::IsUnconfirmed(member.reason);
  saved.agent = wire::VersionOf(attributes);
  std::string line;
  model::AppendJson(saved, &line);
  return line;
}

std::optional<wire::Update> ReadMemberLine(std::string_view line, int64_t saved_us) {
  const SavedMember saved = model::ReadAnswer<SavedMember>(line).value_or(SavedMember());
  wire::Update member;
  member.id = HostId::FromHex(saved.id).value_or(HostId());
  wire::Attributes& attributes = member.attributes.emplace();
  attributes.name = saved.name;
  attributes.address = Address::Parse(saved.address).value_or(Address());
  attributes.tags = saved.tags;
  std::sort(attributes.tags.begin(), attributes.tags.end());
  attributes.agent = saved.agent;
  uint64_t incarnation = 0;
  if (!member.id.is_whole() || !absl::SimpleAtoi(saved.incarnation, &incarnation) ||
      wire::FindFault(attributes) != wire::AttributesFault::kNone) {
    return std::nullopt;
  }
  member.incarnation = Incarnation::FromRaw(incarnation);
  member.state = StateNamed(saved.status);
  member.reason = ReasonNamed(saved.reason, saved.unconfirmed);
  const int64_t age_us = saved_us - model::ParseTime(saved.since.value_or("")).value_or(saved_us);
  member.age_s =
      static_cast<uint32_t>(std::clamp<int64_t>(age_us / kMicrosPerSecond, 0, INT32_MAX));
  return member;
}

FormerMembers ReadFormerMembers(const std::string& folder, const std::vector<Address>& peers) {
  FormerMembers former{{}, peers};
  if (peers.empty()) return former;
  const std::string path = folder + kMemberFileName;
  const absl::StatusOr<SavedLines> saved = ReadHostLines(path, [](const std::string& line) {
    return ReadMemberLine(line, 0).value_or(wire::Update()).id;
  });
  if (!saved.ok()) {
    WarnOfLostMembers(std::string(saved.status().message()));
    return former;
  }
  if (saved->lines.empty() && saved->saved_us != 0) WarnOfLostMembers(path + " is empty");
  for (const std::string& line : saved->lines) {
    std::optional<wire::Update> member = ReadMemberLine(line, saved->saved_us);
    if (!member || !member->attributes) continue;
    std::erase(former.other_peers, member->attributes->address);
    former.members.push_back(*std::move(member));
  }
  if (const size_t damaged = saved->lines.size() - former.members.size(); damaged > 0) {
    WarnOfLostMembers(absl::StrCat("damaged lines in ", path, ": ", damaged));
  }
  return former;
}

MemberFile::MemberFile(FolderWriter* folder, const runtime::Driver& driver, KeepPeers keep_peers)
    : driver_(driver),
      keep_peers_(std::move(keep_peers)),
      file_(folder, FolderWriter::kMembers,
            {HostLines(folder->path() + kMemberFileName, MakeSource())},
            [this] { BeforeVersion(); }),
      has_file_(driver.was_member()) {}

void MemberFile::OnEvent(const core::Event& event) {
  const bool is_passing = event.type == core::EventType::kMemberSuspected ||
                          event.type == core::EventType::kMemberRefuted;
  if (event.batch == 0 || is_passing || event.member == driver_.node().id()) return;
  file_.NoteChange(
      0, event.member,
      has_file_ ? file_.DelayFor(driver_.node().members().size()) : kFirstMemberSavedMs);
}

void MemberFile::Save() {
  if (has_file_) file_.SaveWhole();
}

void MemberFile::BeforeVersion() {
  has_file_ = true;
  keep_peers_(PeersOf(driver_.node().MemoryOfFirst(kPeersChosenAmong)));
}

HostLines::Source MemberFile::MakeSource() const {
  const auto text_of = [this](const HostId& id) -> HostLines::Text {
    std::vector<wire::Update> memory = driver_.node().MemoryOf(absl::MakeConstSpan(&id, 1));
    if (memory.empty()) return nullptr;
    return [member = std::move(memory[0]), now_us = runtime::UnixMicrosNow()] {
      return MemberLine(member, now_us) + "\n";
    };
  };
  return {[this] { return driver_.node().MemoryIds(); }, text_of};
}

}  // namespace muster::member
