#include "src/member/queries/inquiry_messages.h"

#include <algorithm>
#include <limits>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/strings.h"
#include "src/core/guest_ports.h"

// A record is a line of numbers and ids, separated by blanks: the order is that of WriteRecord.

namespace muster::member {
namespace {

using core::Evidence;

constexpr std::string_view kWhy = "why ";
constexpr std::string_view kReach = "reach";
constexpr uint64_t kCountMax = std::numeric_limits<uint32_t>::max();
constexpr uint64_t kAgeMaxMs = uint64_t{366} * 24 * 3600 * 1000;

// The age of a time that is not set.
constexpr uint64_t kNever = kAgeMaxMs + 1;

// Reads words. After the first bad one, all that follow are zero.
class Words {
 public:
  explicit Words(std::string_view text) : words_(absl::StrSplit(ToAbsl(text), ' ')) {}

  uint64_t Number(uint64_t max) {
    uint64_t number = 0;
    const absl::string_view word = Next();
    // SimpleAtoi also takes signs and blanks.
    const bool is_good =
        absl::SimpleAtoi(word, &number) && number <= max && word == std::to_string(number);
    is_bad_ = is_bad_ || !is_good;
    return is_bad_ ? 0 : number;
  }
  HostId Half() {
    const std::string digits = absl::StrCat(Next(), "0000000000000000");
    const std::optional<HostId> id = HostId::FromHex(digits);
    is_bad_ = is_bad_ || !id;
    return is_bad_ ? HostId() : *id;
  }
  TimePoint Time(TimePoint now) {
    const uint64_t age_ms = Number(kNever);
    return age_ms == kNever ? TimePoint() : now - Duration::Millis(static_cast<int64_t>(age_ms));
  }
  bool is_complete() const { return !is_bad_ && next_ == words_.size(); }

 private:
  absl::string_view Next() {
    if (next_ < words_.size()) return words_[next_++];
    is_bad_ = true;
    return {};
  }

  std::vector<absl::string_view> words_;
  size_t next_ = 0;
  bool is_bad_ = false;
};

uint64_t AgeMs(TimePoint time, TimePoint now) {
  if (time == TimePoint()) return kNever;
  return static_cast<uint64_t>(
      std::clamp<int64_t>((now - time).millis(), 0, static_cast<int64_t>(kAgeMaxMs)));
}

std::string WriteRecord(const Evidence& evidence, TimePoint now) {
  std::string text =
      absl::StrCat(static_cast<int>(evidence.is_accuser), " ", static_cast<int>(evidence.is_lossy),
                   " ", static_cast<int>(evidence.end), " ", static_cast<int>(evidence.tcp), " ");
  for (const TimePoint time :
       {evidence.began, evidence.last_try, evidence.ended, evidence.last_answer}) {
    absl::StrAppend(&text, AgeMs(time, now), " ");
  }
  const Evidence::Votes& votes = evidence.votes;
  for (const uint32_t count : {evidence.pings, evidence.streams, votes.silent, votes.reached,
                               votes.unsure, votes.missing}) {
    absl::StrAppend(&text, count, " ");
  }
  absl::StrAppend(&text, evidence.relays.size());
  for (const Evidence::Relay& relay : evidence.relays) {
    absl::StrAppend(&text, " ", relay.id.ToHexPrefix(16), " ", static_cast<int>(relay.has_tried));
  }
  absl::StrAppend(&text, " ", evidence.reached_by.size());
  for (const HostId& id : evidence.reached_by) absl::StrAppend(&text, " ", id.ToHexPrefix(16));
  return text;
}

bool ReadRecord(std::string_view line, TimePoint now, Evidence* evidence) {
  Words words(line);
  evidence->is_accuser = words.Number(1) == 1;
  evidence->is_lossy = words.Number(1) == 1;
  evidence->end =
      static_cast<Evidence::End>(words.Number(static_cast<uint64_t>(Evidence::End::kLeft)));
  evidence->tcp =
      static_cast<Evidence::Tcp>(words.Number(static_cast<uint64_t>(Evidence::Tcp::kRefused)));
  for (TimePoint* time :
       {&evidence->began, &evidence->last_try, &evidence->ended, &evidence->last_answer}) {
    *time = words.Time(now);
  }
  Evidence::Votes& votes = evidence->votes;
  for (uint32_t* count : {&evidence->pings, &evidence->streams, &votes.silent, &votes.reached,
                          &votes.unsure, &votes.missing}) {
    *count = static_cast<uint32_t>(words.Number(kCountMax));
  }
  evidence->relays.resize(words.Number(Evidence::kRelaysMax));
  for (Evidence::Relay& relay : evidence->relays) {
    relay.id = words.Half();
    relay.has_tried = words.Number(1) == 1;
  }
  evidence->reached_by.resize(words.Number(Evidence::kReachedByMax));
  for (HostId& id : evidence->reached_by) id = words.Half();
  return words.is_complete();
}

}  // namespace

std::string ToText(const Inquiry& inquiry) {
  return inquiry.kind == Inquiry::Kind::kReach
             ? std::string(kReach)
             : absl::StrCat(ToAbsl(kWhy), inquiry.subject.ToHex());
}

std::optional<Inquiry> ParseInquiry(std::string_view text) {
  if (text == kReach) return Inquiry{Inquiry::Kind::kReach};
  if (!text.starts_with(kWhy)) return std::nullopt;
  const std::optional<HostId> subject = HostId::FromHex(text.substr(kWhy.size()));
  if (!subject) return std::nullopt;
  return Inquiry{Inquiry::Kind::kEvidence, *subject};
}

std::string EvidenceText(const std::vector<Evidence>& all, const HostId& subject, TimePoint now) {
  std::string text;
  for (auto evidence = all.rbegin(); evidence != all.rend(); ++evidence) {
    if (evidence->subject != subject) continue;
    const std::string record = WriteRecord(*evidence, now);
    if (text.size() + record.size() + 1 > core::asking::kBodyBytesMax) break;
    absl::StrAppend(&text, record, "\n");
  }
  return text;
}

std::optional<std::vector<Evidence>> ParseEvidence(std::string_view text, const HostId& subject,
                                                   TimePoint now) {
  std::vector<Evidence> all;
  while (!text.empty()) {
    const size_t end = text.find('\n');
    if (end == std::string_view::npos) return std::nullopt;
    Evidence& evidence = all.emplace_back();
    evidence.subject = subject;
    if (!ReadRecord(text.substr(0, end), now, &evidence)) return std::nullopt;
    text.remove_prefix(end + 1);
  }
  return all;
}

std::string ToText(const ReachAnswer& answer) {
  return absl::StrCat(static_cast<int>(answer.has_udp), " ", static_cast<int>(answer.has_tcp), " ",
                      answer.unix_us);
}

std::optional<ReachAnswer> ParseReachAnswer(std::string_view text) {
  Words words(text);
  ReachAnswer answer;
  answer.has_udp = words.Number(1) == 1;
  answer.has_tcp = words.Number(1) == 1;
  answer.unix_us = static_cast<int64_t>(words.Number(std::numeric_limits<int64_t>::max()));
  if (!words.is_complete()) return std::nullopt;
  return answer;
}

}  // namespace muster::member
