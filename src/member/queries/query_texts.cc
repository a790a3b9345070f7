#include "src/member/queries/query_texts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "src/base/strings.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"

namespace muster::member {
namespace {

struct SummaryMessage {
  static constexpr uint8_t kKind = 1;
  static constexpr uint64_t kUptimeMaxMs = uint64_t{100} * 366 * 24 * 3600 * 1000;

  uint64_t uptime_ms = 0;  // stands for `summary.uptime`
  model::MemberSummary summary = {};

  template <typename Fields>
  void Visit(Fields& f) {
    f.Number(uptime_ms);
    f.Text(summary.not_ready, core::asking::kQueryLabelBytesMax);
    f.Number(summary.health);
    f.Number(summary.members_up);
    f.Number(summary.services);
    f.Number(summary.services_up);
    f.Number(summary.bytes_out);
    f.Number(summary.bytes_in);
    f.Check(uptime_ms <= kUptimeMaxMs && IsUtf8(summary.not_ready));
  }
};

}  // namespace

std::string EncodeSummary(const model::MemberSummary& summary) {
  SummaryMessage message{static_cast<uint64_t>(std::max<int64_t>(summary.uptime.millis(), 0)),
                         summary};
  message.summary.not_ready = TruncateLabel(summary.not_ready);
  std::string data;
  core::Encode(TimePoint(), message, &data);
  return data;
}

std::optional<model::MemberSummary> DecodeSummary(std::string_view data) {
  SummaryMessage message;
  if (!core::Decode(TimePoint(), data, &message)) return std::nullopt;
  message.summary.uptime = Duration::Millis(static_cast<int64_t>(message.uptime_ms));
  return message.summary;
}

std::string TruncateLabel(std::string_view text) {
  size_t size = 0;
  while (size < text.size()) {
    const size_t next = size + std::max<size_t>(DecodeUtf8(text.substr(size)).length, 1);
    if (next > core::asking::kQueryLabelBytesMax) break;
    size = next;
  }
  return std::string(text.substr(0, size));
}

}  // namespace muster::member
