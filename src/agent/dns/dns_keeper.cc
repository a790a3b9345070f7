#include "src/agent/dns/dns_keeper.h"

#include <string>
#include <utility>

#include "src/api/offer/near.h"
#include "src/api/offer/shapes.h"
#include "src/base/status_macros.h"
#include "src/member/standing/lists.h"
#include "src/wire/message.h"

namespace muster::agent {
namespace {

// The interval of a scan for changes that cause no event and no new version of the member list,
// such as a list that is no longer stale.
constexpr uint64_t kReviewMs = 100;

dns::Settings WithSeed(dns::Settings settings, const HostId& self) {
  settings.seed = self.hi ^ self.lo;
  return settings;
}

}  // namespace

DnsKeeper::DnsKeeper(dns::Settings settings, Sources sources)
    : settings_(WithSeed(std::move(settings), sources.backend->self())),
      sources_(sources),
      table_(sources.driver->was_member()),
      server_(sources.driver->loop(), settings_, &table_),
      doctor_(sources.driver->loop()) {}

absl::Status DnsKeeper::Start(dns::Server::Sockets taken_over) {
  MUSTER_RETURN_IF_ERROR(server_.Open(taken_over));
  settings_.address = server_.address();
  for (const wire::Update* former : sources_.backend->awaited().members) {
    table_.SetMember(former->id, former->attributes->name, former->attributes->address,
                     NameTable::Presence::kAwaited, api::ZoneOf(former->attributes->tags));
    awaited_.push_back(former->id);
  }
  UpdateAll();
  sources_.services->Watch(
      {[this](const auto& before, const auto& after) { table_.ChangeServices(before, after); },
       [this](const auto& server, bool is_listed) { table_.SetKept(server, is_listed); }});
  each_turn_.Open(this, uv_prepare_init, sources_.driver->loop());
  uv_prepare_start(each_turn_.get(),
                   [](uv_prepare_t* handle) { static_cast<DnsKeeper*>(handle->data)->Refresh(); });
  uv_unref(each_turn_.base());
  UpdateListFreshness(true);
  return absl::OkStatus();
}

void DnsKeeper::Close() {
  if (each_turn_.is_open()) sources_.services->Watch({});
  each_turn_.Close();
  doctor_.Close();
  server_.Close();
}

void DnsKeeper::OnEvent(const core::Event& event) {
  if (event.member.is_zero()) return;
  if (event.type == core::EventType::kMemberReaped) table_.RemoveMember(event.member);
  Update(event.member);
}

bool DnsKeeper::Update(const HostId& id) {
  const core::Node& node = sources_.driver->node();
  if (const core::MemberView& self = node.members().self(); id == self.id()) {
    table_.SetSelf(self.attributes().address, api::ZoneOf(self.attributes().tags));
  }
  const int64_t index = node.members().IndexOf(id);
  const core::MemberView* const shown =
      index < 0 ? nullptr : node.shown(static_cast<size_t>(index));
  if (shown == nullptr && node.Knows(id)) return false;
  if (shown == nullptr || shown->has_left()) {
    table_.RemoveMember(id);
  } else {
    table_.SetMember(
        shown->id(), shown->attributes().name, shown->attributes().address,
        shown->is_tombstone() ? NameTable::Presence::kFailed : NameTable::Presence::kLive,
        api::ZoneOf(shown->attributes().tags));
  }
  return true;
}

void DnsKeeper::UpdateAll() {
  for (const core::MemberView& member : sources_.driver->node().members().all()) {
    Update(member.id());
  }
}

void DnsKeeper::Refresh() {
  if (sources_.driver->has_untold_events()) return UpdateListFreshness(false);
  const core::Node& node = sources_.driver->node();
  const uint64_t version = node.showing().version;
  const bool has_changed = std::exchange(version_, version) != version;
  // No event announces a member that had already failed when this agent learned of it.
  if (has_changed && node.shown_count(wire::State::kFailed) != table_.failed_members()) {
    for (const core::MemberView& member : node.members().all()) {
      if (member.is_tombstone()) Update(member.id());
    }
  }
  const uint64_t now_ms = uv_now(sources_.driver->loop());
  const bool is_review_due = now_ms - reviewed_ms_ >= kReviewMs;
  if (is_review_due) {
    reviewed_ms_ = now_ms;
    std::erase_if(awaited_, [this](const HostId& id) { return Update(id); });
  }
  UpdateListFreshness(has_changed || is_review_due);
  table_.Settle();
}

void DnsKeeper::UpdateListFreshness(bool has_changed) {
  if (is_doubtful_ && is_complete_ && !has_changed) return;
  const standing::Facts facts = sources_.backend->facts();
  const bool is_complete = IsWhole(facts, standing::List::kServices);
  const bool was_complete = std::exchange(is_complete_, is_complete);
  if (is_doubtful_ && !has_changed && is_complete == was_complete) return;
  std::string warning = ListDoubt(facts, standing::List::kServices).finding;
  is_doubtful_ = !warning.empty();
  table_.SetListFreshness({is_complete, std::move(warning)});
}

api::Dns::State DnsKeeper::state() const {
  const dns::Counters& counters = server_.counters();
  return {settings_.address,
          settings_.domains,
          settings_.ttl,
          {{"found", counters.found},
           {"missing", counters.missing},
           {"stale", counters.stale},
           {"refused", counters.refused},
           {"failed", counters.failed}},
          counters.truncated,
          server_.tcp_connections()};
}

void DnsKeeper::Examine(Examined done) {
  const wire::Attributes& own = sources_.driver->node().members().self().attributes();
  DnsCheckInput patient{settings_, own.name, own.address};
  for (const std::string& domain : settings_.domains) {
    // Report the domain with the most invalid names. A longer domain leaves less room for a name.
    std::vector<std::string> names = table_.InvalidDnsNames(domain);
    if (names.size() > patient.not_carried.size()) patient.not_carried = std::move(names);
  }
  patient.merged = table_.CollidingDnsNames();
  doctor_.Examine(std::move(patient), std::move(done));
}

absl::Status TryDnsAddress(uv_loop_t* loop, const dns::Settings& wanted, const Address& running) {
  if (!wanted.address.is_set() || wanted.address == running) return absl::OkStatus();
  NameTable names(false);
  return dns::Server(loop, wanted, &names).Open({});
}

}  // namespace muster::agent
