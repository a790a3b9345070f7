// Samples of the computations that must give the same result on all members.

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/core/events/forks.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/match_report.h"
#include "src/core/events/retained.h"
#include "src/core/freshness/freshness.h"
#include "src/core/members/member_table.h"
#include "src/core/probing/rings.h"
#include "src/core/syncing/sync.h"
#include "src/member/model/rendezvous.h"
#include "src/seal/cluster_key.h"
#include "src/seal/host_key.h"
#include "src/wire/attributes.h"
#include "src/wire/codec.h"
#include "tests/compat/formats/samples.h"

namespace muster::compat {
namespace {

constexpr uint32_t kMembers = 60;

void AddRings(const core::MemberTable& table, Results& results) {
  core::Rings rings(Id(1), 5);
  rings.Rebuild(table);
  for (const core::Rings::Target& target : rings.targets()) {
    results[absl::StrCat("rings/target/", target.ring)] = target.id.ToHex();
  }
  for (const HostId& id : rings.ObserversOf(Id(2), table)) {
    absl::StrAppend(&results["rings/observers"], id.ToHexPrefix(8), ",");
  }
}

void AddRanges(const core::MemberTable& table, bool tombstones, Results& results) {
  const core::Ranges ranges = {
      .salt = 77, .bits = 1, .tombstones = tombstones, .max_age = Duration::Seconds(60)};
  const std::string name = tombstones ? "ranges/tombstones/" : "ranges/live/";
  const std::vector<uint32_t> leaves = core::LeafSums(ranges, TimePoint(), table);
  results[name + "leaves"] = absl::StrJoin(leaves, ",");
  results[name + "sums"] = absl::StrJoin(core::RangeSums(leaves), ",");
  const std::vector<bool> all(ranges.leaves(), true);
  for (const core::LeafPrint& each : core::PrintsIn(ranges, TimePoint(), table, all)) {
    absl::StrAppend(&results[name + "prints"], each.print, ",");
  }
}

void AddTable(Results& results) {
  core::RecordPool pool;
  core::MemberTable table(&pool, kMembers, kMembers);
  for (uint32_t number = 1; number <= kMembers; ++number) {
    wire::Update update = Member(number);
    if (number > kMembers / 2) update.state = static_cast<wire::State>(number % 7);
    table.Apply(TimePoint(), update);
  }
  const auto text = [](wire::ViewCell cell) { return absl::StrCat(cell.hash, "/", cell.count); };
  results["cell/live"] = text(table.view_cell());
  results["cell/tombstones"] = text(table.tombstone_cell());
  const core::events::MatchReport report = core::events::EncodeMatches(
      table, Id(2), {true, Id(3).hi}, [](const HostId& id) { return id.hi % 3 == 0; });
  results["match_report"] = absl::StrCat(report.checksum, "/", report.members);
  AddRings(table, results);
  for (const bool tombstones : {false, true}) AddRanges(table, tombstones, results);
}

void AddOwners(Results& results) {
  for (const char* key : {"a", "nightly-backup", "user:7", "user:8"}) {
    for (const uint16_t port : {0, 8080}) {
      model::Rendezvous choice(key);
      for (uint32_t number = 1; number <= kMembers; ++number) choice.Add({Id(number), port});
      results[absl::StrCat("owner/", key, "/", port)] = choice.owner()->member.ToHex();
    }
    model::Rendezvous among_containers(key);
    for (uint32_t number = 1; number <= kMembers; ++number)
      among_containers.Add({Id(1), 80, Address::V4(0x0a010000 + number, 0)});
    results[absl::StrCat("owner/", key, "/containers")] = among_containers.owner()->ip.IpToString();
  }
}

void AddMarks(Results& results) {
  core::events::MarkTable marks;
  for (uint32_t number = 1; number <= kMembers; ++number) {
    marks.Set({Id(number), number % 2 == 0, {3, number}, TimePoint()});
  }
  results["marks/digest"] = absl::StrCat(marks.digest());
  results["marks/sums"] = absl::StrJoin(marks.Sums().sums, ",");
  results["retained/subject"] = core::events::Retained::SubjectOf("config", "dark").ToHex();
  results["marks/fork"] = core::events::SubjectOf({Id(1).hi, 179'000'000'000}).ToHex();
  UserEvent event;
  event.sender = Id(1), event.sequence = {3, 4}, event.version = 5;
  results["retained/rank"] = event.rank().ToString();
}

void AddKeys(Results& results) {
  const seal::ClusterKey key = *seal::ClusterKey::FromText(kKeyText);
  results["key/id"] = seal::KeyIdText(key.id());
  results["key/packets"] = key.packets().ToText();
  results["key/streams"] = key.streams().ToText();
  results["key/rows"] = key.rows().ToText();
  results["host_id"] = seal::HostKey::FromSeed(*seal::Secret::FromText(kKeyText)).id().ToHex();
}

}  // namespace

wire::Update Member(uint32_t number) {
  wire::Update update;
  update.id = Id(number);
  update.incarnation = Incarnation::Of(3, number);
  wire::Attributes& attributes = update.attributes.emplace();
  attributes.name = absl::StrCat("n", number);
  attributes.address = number % 2 == 1 ? Address::V4(0x0a000000 + number, 7946)
                                       : Address::V6({0xfd, static_cast<uint8_t>(number)}, 7947);
  attributes.tags = {{"role", "web"}, {"zone", "a"}};
  attributes.boot = 1'790'000'000'000'000;
  attributes.tolerance_ms = 4000;
  attributes.agent = "0.1.0";
  attributes.notes = number % 4;
  attributes.restart_grace_ms = number % 4 * 1000;
  update.attributes_hash = wire::AttributesHash(attributes);
  return update;
}

Results AllResults() {
  Results results;
  results["cluster_tag"] = absl::StrCat(wire::ClusterTag(kCluster));
  for (uint32_t number = 1; number <= 4; ++number) {
    results[absl::StrCat("attributes_hash/", number)] =
        absl::StrCat(Member(number).attributes_hash);
  }
  results["run"] = absl::StrCat(core::RunOf(Id(1), 5));
  AddTable(results);
  AddOwners(results);
  AddMarks(results);
  AddKeys(results);
  return results;
}

}  // namespace muster::compat
