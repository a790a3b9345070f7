// What agents ask each other for `muster why`, `muster doctor` and `muster status --all`, and what
// they answer. A text that is accepted must come back as it was.

#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/member/queries/inquiry_messages.h"
#include "src/member/queries/query_texts.h"
#include "tests/fuzz/fuzz_target.h"

int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using muster::core::Evidence;
  namespace member = muster::member;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const muster::HostId subject = {1, 2};
  const muster::TimePoint now = muster::TimePoint::FromMicros(int64_t{1} << 60);
  if (const auto inquiry = member::ParseInquiry(text)) {
    const auto twice = member::ParseInquiry(ToText(*inquiry));
    MUSTER_CHECK(twice && twice->kind == inquiry->kind && twice->subject == inquiry->subject);
  }
  if (const auto reach = member::ParseReachAnswer(text)) MUSTER_CHECK(ToText(*reach) == text);
  if (const auto all = member::ParseEvidence(text, subject, now)) {
    for (const Evidence& evidence : *all) {
      MUSTER_CHECK(evidence.relays.size() <= Evidence::kRelaysMax);
      MUSTER_CHECK(evidence.reached_by.size() <= Evidence::kReachedByMax);
      const std::string again = member::EvidenceText({evidence}, subject, now);
      const auto twice = member::ParseEvidence(again, subject, now);
      MUSTER_CHECK(twice && twice->size() == 1);
      MUSTER_CHECK(member::EvidenceText(*twice, subject, now) == again);
    }
  }
  if (const auto summary = member::DecodeSummary(text)) {
    const std::string again = member::EncodeSummary(*summary);
    const auto twice = member::DecodeSummary(again);
    MUSTER_CHECK(twice && twice->uptime == summary->uptime);
    MUSTER_CHECK(twice->not_ready == summary->not_ready && member::EncodeSummary(*twice) == again);
  }
  if (const auto query = member::DecodeCheckQuery(text)) {
    const auto twice = member::DecodeCheckQuery(member::EncodeCheckQuery(*query));
    MUSTER_CHECK(twice && twice->service == query->service && twice->port == query->port);
  }
  if (const auto reports = member::DecodeCheckReports(text, now)) {
    const std::string again = member::EncodeCheckReports(*reports, now);
    const auto twice = member::DecodeCheckReports(again, now);
    MUSTER_CHECK(twice && member::EncodeCheckReports(*twice, now) == again);
  }
  return 0;
}
