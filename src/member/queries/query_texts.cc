#include "src/member/queries/query_texts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "src/base/strings.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/member/model/service_directory.h"

namespace muster::member {
namespace {

struct SummaryMessage {
  static constexpr uint8_t kKind = 1;
  static constexpr uint64_t kUptimeMaxMs = uint64_t{100} * 366 * 24 * 3600 * 1000;

  uint64_t uptime_ms = 0;  // the wire form of `summary.uptime`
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

constexpr size_t kCheckTextBytesMax = model::CheckFailure::kTextBytesMax;

struct CheckQueryMessage {
  static constexpr uint8_t kKind = 2;

  model::CheckQuery query = {};

  template <typename Fields>
  void Visit(Fields& f) {
    f.Text(query.service, kCheckTextBytesMax);
    f.Number(query.port);
    f.Flag(query.may_operate);
  }
};

struct CheckReportFields {
  model::CheckReport report = {};

  template <typename Fields>
  void Visit(Fields& f) {
    std::string ip = report.key.ip.is_set() ? report.key.ip.IpToString() : "";
    f.Number(report.key.port);
    f.Text(ip, kCheckTextBytesMax);
    report.key.ip = model::ParseServiceIp(ip).value_or(Address());
    VisitEnum(f, report.checker);
    f.Text(report.check, kCheckTextBytesMax);
    VisitTime(f, report.checked_at);
    model::CheckFailure& failure = report.failure;
    VisitTime(f, failure.at);
    for (std::string* text : {&failure.reason, &failure.cause, &failure.advice}) {
      f.Text(*text, kCheckTextBytesMax);
    }
    f.Text(failure.output, model::CheckFailure::kOutputBytesMax);
    VisitEnum(f, report.withheld);
  }

  // The range is not checked, so that values from newer versions are accepted.
  template <typename Enum>
  static void VisitEnum(auto& f, Enum& value) {
    auto number = static_cast<uint8_t>(value);
    f.Number(number);
    value = static_cast<Enum>(number);
  }

  static void VisitTime(auto& f, TimePoint& time) {
    bool is_set = time != TimePoint();
    f.Flag(is_set);
    if (is_set) f.Since(time);
  }
};

struct CheckReportsMessage {
  static constexpr uint8_t kKind = 3;

  std::vector<CheckReportFields> reports = {};

  template <typename Fields>
  void Visit(Fields& f) {
    f.List(reports, model::ServiceDirectory::kPerHostMax);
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

[[gnu::cold]] std::string EncodeCheckQuery(const model::CheckQuery& query) {
  CheckQueryMessage message{query};
  std::string data;
  core::Encode(TimePoint(), message, &data);
  return data;
}

[[gnu::cold]] std::optional<model::CheckQuery> DecodeCheckQuery(std::string_view data) {
  CheckQueryMessage message;
  if (!core::Decode(TimePoint(), data, &message)) return std::nullopt;
  return std::move(message.query);
}

[[gnu::cold]] std::string EncodeCheckReports(const std::vector<model::CheckReport>& reports,
                                             TimePoint now) {
  constexpr size_t kOtherFieldsBytesMax = 128;  // an upper bound on a report's remaining fields
  CheckReportsMessage message;
  size_t bytes = 0;
  for (const model::CheckReport& report : reports) {
    const model::CheckFailure& failure = report.failure;
    bytes += kOtherFieldsBytesMax + report.check.size() + failure.reason.size() +
             failure.cause.size() + failure.advice.size() + failure.output.size();
    if (bytes > core::asking::kQueryBytesMax) break;
    message.reports.push_back({report});
  }
  std::string data;
  core::Encode(now, message, &data);
  return data;
}

[[gnu::cold]] std::optional<std::vector<model::CheckReport>> DecodeCheckReports(
    std::string_view data, TimePoint now) {
  CheckReportsMessage message;
  if (!core::Decode(now, data, &message)) return std::nullopt;
  std::vector<model::CheckReport> reports;
  reports.reserve(message.reports.size());
  for (CheckReportFields& each : message.reports) reports.push_back(std::move(each.report));
  return reports;
}

std::string TruncateLabel(std::string_view text) {
  return model::Truncate(text, core::asking::kQueryLabelBytesMax);
}

}  // namespace muster::member
