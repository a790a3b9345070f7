#include "src/core/common/options.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"

namespace muster::core {
namespace {

struct ProfileRow {
  Profile profile;
  const char* name;
  Duration period;
  Duration tolerance;
};

// In the order of Profile.
constexpr ProfileRow kProfiles[] = {
    {Profile::kLocal, "local", Duration::Millis(250), Duration::Seconds(1)},
    {Profile::kLan, "lan", Duration::Seconds(1), Duration::Seconds(4)},
    {Profile::kWan, "wan", Duration::Seconds(2), Duration::Seconds(12)},
};

const ProfileRow& RowOf(Profile profile) { return kProfiles[static_cast<size_t>(profile)]; }

template <typename T>
struct Range {
  const char* name;
  T value;
  T low;
  T high;
};

// Writes a duration exactly, in the largest unit that fits, as ParseDuration reads it.
std::string Exactly(Duration d) {
  constexpr std::pair<int64_t, const char*> kUnits[] = {{86'400'000'000, "d"},
                                                        {3'600'000'000, "h"},
                                                        {60'000'000, "m"},
                                                        {1'000'000, "s"},
                                                        {1000, "ms"}};
  for (const auto& [us, suffix] : kUnits) {
    if (d.micros() != 0 && d.micros() % us == 0) return absl::StrCat(d.micros() / us, suffix);
  }
  return absl::StrCat(d.micros(), "us");
}

std::string Exactly(int64_t number) { return absl::StrCat(number); }

template <typename T>
absl::Status CheckAll(std::initializer_list<Range<T>> ranges) {
  for (const auto& [name, value, low, high] : ranges) {
    if (low <= value && value <= high) continue;
    return absl::InvalidArgumentError(absl::StrCat(name, " is ", Exactly(value), ": must be from ",
                                                   Exactly(low), " to ", Exactly(high)));
  }
  return absl::OkStatus();
}

absl::Status CheckTimes(const Options& o) {
  constexpr Duration kMinute = Duration::Seconds(60);
  constexpr Duration kDay = Duration::Seconds(24 * 3600);
  return CheckAll<Duration>({
      {"tolerance", o.tolerance, Duration::Millis(250), kMinute * 10},
      {"period", o.period, Duration::Millis(50), std::min(kMinute, o.tolerance / 2)},
      {"ack_timeout_min", o.ack_timeout_min, Duration::Millis(1), Duration::Seconds(10)},
      {"ack_timeout_max", o.ack_timeout_max, o.ack_timeout_min, Duration::Seconds(10)},
      {"probation_min", o.probation_min, Duration::Seconds(1), kDay},
      {"probation_max", o.probation_max, o.probation_min, kDay},
      {"push_interval", o.push_interval, Duration::Millis(10), Duration::Seconds(10)},
      {"push_gap_min", o.push_gap_min, Duration::Zero(), o.push_interval},
      {"join_retry_max", o.join_retry_max, Duration::Millis(500), kMinute * 60},
      {"leave_budget", o.leave_budget, Duration::Millis(100), kMinute * 10},
      {"stream_budget", o.stream_budget, Duration::Millis(100), kMinute * 10},
      {"leaving_for", o.leaving_for, Duration::Zero(), kMinute * 10},
      {"tombstone_for", o.tombstone_for, Duration::Seconds(1), kDay * 30},
      {"tombstone_quiet", o.tombstone_quiet, Duration::Zero(), o.tombstone_for},
  });
}

absl::Status CheckCounts(const Options& o) {
  constexpr int64_t kGigabyte = 1'000'000'000;
  // The largest datagram and the largest frame must fit into a full bucket.
  constexpr int64_t kDatagram = 1200;
  constexpr int64_t kFrame = 64 * 1024 + 4;
  return CheckAll<int64_t>({
      {"rings", o.rings, 1, 16},
      {"extra_probe_periods", o.extra_probe_periods, 1, 1000},
      {"relays", o.relays, 0, 8},
      {"push_fanout", o.push_fanout, 1, 32},
      {"copies", o.copies, 1, 100},
      {"copies_when_busy", o.copies_when_busy, 1, o.copies},
      {"queue_high", o.queue_high, 1, 1'000'000},
      {"gossip_bytes_per_second", o.gossip_bytes_per_second, kDatagram, kGigabyte},
      {"gossip_burst_bytes", o.gossip_burst_bytes, kDatagram, kGigabyte},
      {"bulk_bytes_per_second", o.bulk_bytes_per_second, kDatagram, kGigabyte},
      {"bulk_burst_bytes", o.bulk_burst_bytes, kFrame, kGigabyte},
      {"streams_max", o.streams_max, 1, 4096},
      {"tombstones_max", o.tombstones_max, 1, 1'000'000},
      {"members_max", o.members_max, 1, 1'000'000},
      {"members_expected", o.members_expected, 0, 1'000'000},
      {"reserved_bytes", o.reserved_bytes, 0, 180},
      {"epoch_jump_max", static_cast<int64_t>(std::min(o.epoch_jump_max, uint64_t{1} << 62)), 1,
       int64_t{1} << 39},
  });
}

}  // namespace

void Options::ScaleLimits() {
  const Options usual;
  tombstones_max = static_cast<int>(Scaled(usual.tombstones_max));
  bulk_bytes_per_second = Scaled(usual.bulk_bytes_per_second);
  bulk_burst_bytes = Scaled(usual.bulk_burst_bytes);
}

Options Options::For(Profile profile) {
  const ProfileRow& row = RowOf(profile);
  Options options;
  options.period = row.period;
  options.tolerance = row.tolerance;
  options.join_retry_max = std::min(options.join_retry_max, row.tolerance * 5 / 2);
  return options;
}

absl::Status Options::Validate() const {
  MUSTER_RETURN_IF_ERROR(CheckTimes(*this));
  return CheckCounts(*this);
}

absl::Status ParseProfile(std::string_view text, Profile* profile) {
  for (const ProfileRow& row : kProfiles) {
    if (text == row.name) {
      *profile = row.profile;
      return absl::OkStatus();
    }
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown profile '", ToAbsl(text), "': must be local, lan or wan"));
}

const char* ProfileName(Profile profile) { return RowOf(profile).name; }

}  // namespace muster::core
