#include "src/api/schema/services.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/api/context/call.h"
#include "src/api/context/edition.h"
#include "src/api/context/pieces.h"
#include "src/api/http/long_text.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/offer/usable.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/near_choice.h"
#include "src/base/hash.h"
#include "src/base/lookup_map.h"
#include "src/base/status_macros.h"

// The services of the cluster, for users and for Prometheus.

namespace muster::api {
namespace {

// The version of a response with `keep_last`. That state can end without a new version, so a reader
// with this index never blocks; while the state may last, it gets a response after a short delay.
constexpr uint64_t kProvisionalVersion = 1;
constexpr Duration kProvisionalDelay = Duration::Millis(500);
// A response up to this size is cached as one buffer, which the server can send without a copy.
constexpr size_t kFlatBytesMax = size_t{8} * 1024;

bool IsSelected(const Backend& backend, const ServiceFilter& filter,
                const ServiceInstance& server) {
  const SharedServices listed = backend.services()->of(server.member);
  return listed != nullptr && std::ranges::any_of(listed->Unpack(), [&](const auto& each) {
           return each.key() == server.key() && filter.Matches(each) &&
                  (each.status == ServiceStatus::kUp || each.status == ServiceStatus::kDraining);
         });
}

// `is_one_list`: they stand among the others, where none may be twice.
std::vector<ServiceAnswer> KeptServersOf(const Backend& backend, const ServiceFilter& filter,
                                         bool is_one_list) {
  std::vector<ServiceAnswer> kept;
  for (const KeptServer& server : backend.services()->kept()) {
    if (is_one_list && IsSelected(backend, filter, server.instance)) continue;
    if (filter.Matches(server.instance)) kept.push_back(ServiceShape(backend, server));
  }
  return kept;
}

// After an error, Prometheus keeps the targets that it has.
Reply KeepTargets(const std::string& warning) {
  return MakeError(
      {errors::kListInDoubt, warning, "GET /v1/services returns the list even if it may be stale"});
}

// How a list of services is written.
struct ServiceFormat {
  const char* name;
  Json (*shape)(ServiceAnswer);
  Reply (*reply)(const ServicesAnswer& frame, ItemList& items);
  bool lists_kept;           // among the others, so they count for "near first"
  bool lists_once = false;   // see TargetSurvey
  bool only_usable = false;  // see UsableSurvey
  bool lists_lost = false;   // also the instances that have been lost for over ten minutes
};

// What an answer says besides the services.
ServicesAnswer FrameOf(const Backend& backend, const ServiceFilter& filter,
                       const ServiceFormat& format) {
  ServicesAnswer frame;
  const standing::Facts facts = backend.facts();
  if (std::string warning = ListDoubt(facts, standing::List::kServices).ToText();
      !warning.empty()) {
    frame.warning = std::move(warning);
  }
  if (format.only_usable) frame.local_zone = ZoneOfMember(backend, backend.self());
  if (IsWhole(facts, standing::List::kServices)) {
    std::vector<ServiceAnswer> kept = KeptServersOf(backend, filter, format.lists_kept);
    if (frame.warning || !kept.empty()) frame.kept = std::move(kept);
  } else if (format.only_usable) {
    frame.keep_last = true;
  }
  return frame;
}

Reply ReplyForUsers(const ServicesAnswer& frame, ItemList& items) {
  return items.AsReply(frame, &ServicesAnswer::services);
}

Reply ReplyWithUsable(const ServicesAnswer& frame, ItemList& items) {
  ServicesAnswer answer = frame;
  answer.kept.reset();
  if (frame.kept) {
    for (const ServiceAnswer& server : *frame.kept) items.Add(DumpJson(ToJson(server)));
  }
  if (items.empty() && frame.warning) answer.keep_last = true;
  if (answer.keep_last) answer.version = kProvisionalVersion;
  Reply reply = ReplyForUsers(answer, items);
  reply.version = std::to_string(answer.version);
  return reply;
}

Json ShapeWithStatus(ServiceAnswer service) {
  const std::string status = service.status;
  Json target = PrometheusShape(std::move(service));
  target["labels"]["__meta_muster_status"] = status;
  return target;
}

template <Json (*Shape)(ServiceAnswer)>
Reply ReplyForPrometheus(const ServicesAnswer& frame, ItemList& items) {
  if (frame.kept) {
    for (const ServiceAnswer& server : *frame.kept) items.Add(DumpJson(Shape(server)));
  }
  return items.empty() && frame.warning ? KeepTargets(*frame.warning) : items.AsReply();
}

constexpr ServiceFormat kForUsers = {"services", ToJson<ServiceAnswer>, ReplyForUsers, false};
constexpr ServiceFormat kWithLost = {
    "lost", ToJson<ServiceAnswer>, ReplyForUsers, false, false, false, true};
constexpr ServiceFormat kOnlyUsable = {
    "usable", ToJson<ServiceAnswer>, ReplyWithUsable, true, false, true};
constexpr ServiceFormat kForPrometheus = {"prometheus", PrometheusShape,
                                          ReplyForPrometheus<PrometheusShape>, true};
constexpr ServiceFormat kWithStatus = {
    "prometheus", ShapeWithStatus, ReplyForPrometheus<ShapeWithStatus>, true, true, false, true};

// Finds out which services stay near, before a list is written. A step looks at one service.
class NearSurvey {
 public:
  NearSurvey(const Backend& backend, size_t minimum)
      : backend_(backend), walk_(backend), near_(ZoneOfMember(backend, backend.self()), minimum) {}

  // False: all services have been seen.
  bool Step(const ServiceFilter& filter) {
    const ServiceInstance* const service = walk_.Next();
    if (service != nullptr && filter.MatchesButForStatus(*service)) {
      near_.Add(service->name, ZoneOfMember(backend_, service->member),
                service->status == ServiceStatus::kUp);
    }
    return service != nullptr;
  }
  // Writes the choice into the frame. Returns a digest of it, which is never 0.
  uint64_t Conclude(bool counts_kept, ServicesAnswer* frame) {
    if (frame->kept) {
      for (const ServiceAnswer& server : *frame->kept)
        near_.Add(server.service, server.zone.value_or(""), counts_kept);
      std::erase_if(*frame->kept, [this](const ServiceAnswer& server) {
        return !near_.Admits(server.service, server.zone.value_or(""));
      });
    }
    frame->near = NearAnswer{near_.own_zone(), near_.everywhere()};
    Digest digest;
    digest.Add(DumpJson(ToJson(*frame->near)));
    return digest.value() | 1;
  }
  bool Admits(const ServiceInstance& service) const {
    return near_.Admits(service.name, ZoneOfMember(backend_, service.member));
  }

 private:
  const Backend& backend_;
  ServiceWalk walk_;
  NearServices near_;
};

// Finds the instances that Prometheus must not get: those of members that have left, and all but
// one of those with the same service name and address, as after the replacement of a host. An
// instance also displaces others if its status is not selected.
class TargetSurvey {
 public:
  explicit TargetSurvey(const Backend& backend) : backend_(backend) {}

  // Looks at one service. False: all have been seen. `near` can be null.
  bool Step(const std::vector<SharedServices>& sets, const ServiceFilter& filter,
            const NearSurvey* near) {
    if (next_.set == sets.size()) return false;
    const Place place = next_;
    sets[place.set]->Unpack(place.index, &service_);
    if (++next_.index == sets[place.set]->size()) next_ = {place.set + 1, 0};
    if (!filter.MatchesButForStatus(service_) || (near != nullptr && !near->Admits(service_)))
      return true;
    const std::optional<core::MemberView> member = backend_.Find(service_.member);
    if (!member || member->has_left() ||
        !Claim(service_.name, service_.At(member->attributes().address).ToString(),
               {RankOf(service_.status, member->state), service_.since, place})) {
      hidden_[place.set].push_back(place.index);
    }
    return true;
  }
  // Removes the kept servers that are displaced. Returns a digest of that choice.
  uint64_t Conclude(ServicesAnswer* frame) {
    Digest digest;
    if (!frame->kept) return digest.value();
    std::erase_if(*frame->kept, [&](const ServiceAnswer& server) {
      const bool stays = Claim(server.service, server.address, {Rank::kKept, TimePoint(), {}});
      digest.Add(static_cast<uint64_t>(stays));
      return !stays;
    });
    return digest.value();
  }
  // The positions in this set that are left out.
  std::span<const uint32_t> HiddenIn(size_t set) const {
    const std::vector<uint32_t>* const hidden = hidden_.Find(static_cast<uint32_t>(set));
    return hidden == nullptr ? std::span<const uint32_t>() : *hidden;
  }

 private:
  enum class Rank : uint8_t { kNone, kMemberDown, kDown, kKept, kDraining, kUp };
  struct Place {
    uint32_t set;
    uint32_t index;
  };
  struct Holder {
    Rank rank;
    TimePoint since;
    Place place;  // not for a kept server, which comes last and is never displaced
  };

  static Rank RankOf(ServiceStatus status, wire::State member) {
    if (status == ServiceStatus::kUp) return Rank::kUp;
    if (status == ServiceStatus::kDraining) return Rank::kDraining;
    return wire::IsUp(member) ? Rank::kDown : Rank::kMemberDown;
  }
  // False if the target has a holder that is at least as good. Else hides its former holder.
  bool Claim(const std::string& name, const std::string& address, const Holder& rival) {
    Digest target;
    target.Add(name);
    target.Add(address);
    Holder& holder = holders_[target.value() % holders_.size()][target.value()];
    if (std::tie(rival.rank, rival.since) <= std::tie(holder.rank, holder.since)) return false;
    if (holder.rank != Rank::kNone) hidden_[holder.place.set].push_back(holder.place.index);
    holder = rival;
    return true;
  }

  const Backend& backend_;
  // By a digest of the target. A single map would block the loop when it grows.
  std::array<LookupMap<uint64_t, Holder>, 256> holders_;
  LookupMap<uint32_t, std::vector<uint32_t>> hidden_;  // by set
  Place next_ = {};
  ServiceInstance service_;
};

// Finds the best usability among the instances of each service, before a list is written.
class UsableSurvey {
 public:
  // `pieces` are those of the last edition, which show the members that have no match.
  UsableSurvey(const Backend& backend, std::shared_ptr<const Pieces> pieces)
      : backend_(backend), pieces_(std::move(pieces)) {}

  // Looks at one instance. False: all have been seen.
  bool Step(const std::vector<SharedServices>& sets, const ServiceFilter& filter) {
    if (set_ == sets.size()) return false;
    const SharedServices& services = sets[set_];
    if (next_ == services->size() ||
        pieces_->Find(reinterpret_cast<uintptr_t>(services.get())) != nullptr) {
      ++set_;
      next_ = 0;
      return true;
    }
    services->Unpack(next_++, &service_);
    if (filter.Matches(service_) && backend_.IndexOf(service_.member) >= 0)
      Count(service_.name, UsabilityOf(service_.status, false));
    return true;
  }
  // Returns a digest of the choice, which is never 0.
  uint64_t Conclude(const ServicesAnswer& frame) {
    if (frame.kept) {
      for (const ServiceAnswer& server : *frame.kept)
        Count(server.service, UsabilityOf(ServiceStatus::kDown, true));
    }
    Digest digest;
    for (const auto& [name, best] : best_) {
      if (best == Usability::kFallback) digest.Add(name);
    }
    return digest.value() | 1;
  }
  bool Admits(const ServiceInstance& service) const {
    const auto best = best_.find(absl::AsciiStrToLower(service.name));
    return best != best_.end() && best->second == UsabilityOf(service.status, false);
  }

 private:
  void Count(const std::string& name, Usability usability) {
    if (usability == Usability::kNone) return;
    Usability& best = best_[absl::AsciiStrToLower(name)];
    best = std::max(best, usability);
  }

  const Backend& backend_;
  std::shared_ptr<const Pieces> pieces_;
  std::map<std::string, Usability> best_;
  size_t set_ = 0;
  size_t next_ = 0;  // in that set
  ServiceInstance service_;
};

// Writes one edition of a list. The services of a member are one piece. A step takes over a piece,
// or looks at one service.
struct ServiceListWork {
  bool operator()(Edition& edition) {
    if (usable != nullptr && usable_choice == 0) {
      if (!usable->Step(sets, filter)) usable_choice = usable->Conclude(frame);
      return false;
    }
    if (near != nullptr && near_choice == 0) {
      if (!near->Step(filter)) near_choice = near->Conclude(format.lists_kept, &frame);
      return false;
    }
    if (targets != nullptr && !has_targets) {
      has_targets = !targets->Step(sets, filter, near.get());
      if (has_targets) frame_news = HashCombine(frame_news, targets->Conclude(&frame));
      return false;
    }
    if (set < sets.size()) {
      if (Write(sets[set])) ++set;
      return false;
    }
    const Piece all = writer.Finish();
    ItemList items;
    items.AddShared(all.text);
    edition.news = HashCombine(frame_news ^ near_choice, all.news);
    edition.Finish(format.reply(frame, items), edition.news);
    if (edition.reply.body.size() <= kFlatBytesMax) edition.reply.body.Flatten();
    return true;
  }

  // True at the end of these services.
  bool Write(const SharedServices& services) {
    const auto address = reinterpret_cast<uintptr_t>(services.get());
    const auto hidden = targets == nullptr ? std::span<const uint32_t>() : targets->HiddenIn(set);
    if (next == 0) {
      // A piece without a match has the address as its key, because its member does not matter.
      if (writer.Reuse(address)) return true;
      const int64_t index = backend.IndexOf(services->member());
      if (index < 0) return true;  // without its member, a program has no address
      Digest source;
      source.Add(address);
      source.Add(backend.DisplayName(static_cast<size_t>(index)));
      source.Add(backend.view(static_cast<size_t>(index)).attributes().address);
      source.Add(ZoneOfMember(backend, services->member()));
      source.Add(near_choice);
      source.Add(usable_choice);
      for (const uint64_t position : hidden) source.Add(position);
      source.Add(static_cast<uint64_t>(clock));
      key = source.value();
      if (writer.Reuse(key)) return true;
    }
    const bool is_hidden = std::ranges::count(hidden, next) > 0;
    services->Unpack(next++, &service);
    const bool matches = filter.Matches(service);
    has_match |= matches;
    if (matches && !is_hidden && backend.IndexOf(service.member) >= 0 &&
        (near == nullptr || near->Admits(service)) &&
        (usable == nullptr || usable->Admits(service))) {
      const std::string json = DumpJson(format.shape(ServiceShape(backend, service)));
      Digest digest;
      digest.Add(json);
      writer.Add(json, digest.value(), 0);
    }
    if (next < services->size()) return false;
    writer.Close(std::exchange(has_match, false) ? key : address, services);
    next = 0;
    return true;
  }

  const Backend& backend;
  const ServiceFormat& format;
  ServiceFilter filter;
  PieceWriter writer;
  std::vector<SharedServices> sets;
  ServicesAnswer frame;
  uint64_t frame_news;
  int64_t clock;                          // changes when somebody sets the clock
  std::shared_ptr<NearSurvey> near;       // null: all zones count alike
  std::shared_ptr<TargetSurvey> targets;  // null: all instances are listed
  std::shared_ptr<UsableSurvey> usable;   // null: every status is listed
  uint64_t usable_choice = 0;             // like `near_choice`
  uint64_t near_choice = 0;               // a digest; 0: it is not made yet
  bool has_targets = false;               // their survey is complete
  size_t set = 0;
  size_t next = 0;   // in that set
  uint64_t key = 0;  // of its piece
  bool has_match = false;
  ServiceInstance service = {};  // the present one
};

class ServiceListEditor : public Editor {
 public:
  // `is_whole`: the reader has asked for all, so each version is news.
  ServiceListEditor(const Backend& backend, const ServiceFormat& format, ServiceFilter filter,
                    bool is_whole)
      : backend_(backend), format_(format), filter_(std::move(filter)), is_whole_(is_whole) {}

  std::shared_ptr<Edition> Current(const Request*) override {
    const uint64_t version = ServicesVersion(backend_);
    const int64_t clock = backend_.ToUnixMicros(TimePoint());
    ServicesAnswer frame = FrameOf(backend_, filter_, format_);
    Digest source;
    // This runs for every request, so it avoids JSON for the usual frame, which has at most a zone.
    if (frame.warning || frame.kept || frame.keep_last) source.Add(DumpJson(ToJson(frame)));
    if (frame.local_zone) source.Add(*frame.local_zone);
    source.Add(version);
    source.Add(backend_.version());  // for names and addresses
    source.Add(static_cast<uint64_t>(clock));
    if (last_ != nullptr && source_ == source.value()) return last_;
    source_ = source.value();
    Digest news;
    news.Add(DumpJson(ToJson(frame)));
    news.Add(is_whole_ ? version : 0);
    frame.version = version;
    last_ = std::make_shared<Edition>();
    last_->version = version;
    std::shared_ptr<NearSurvey> near;
    if (filter_.near_min() > 0) near = std::make_shared<NearSurvey>(backend_, filter_.near_min());
    const auto targets = format_.lists_once ? std::make_shared<TargetSurvey>(backend_) : nullptr;
    const auto usable =
        format_.only_usable ? std::make_shared<UsableSurvey>(backend_, kept_) : nullptr;
    const ServiceDirectory& services = *backend_.services();
    last_->work = ServiceListWork{backend_,
                                  format_,
                                  filter_,
                                  PieceWriter(kept_),
                                  format_.lists_lost ? services.all_with_lost() : services.all(),
                                  std::move(frame),
                                  news.value(),
                                  clock,
                                  std::move(near),
                                  targets,
                                  usable};
    return last_;
  }
  size_t bytes() const override { return KeptBytes(*kept_, last_.get()); }

 private:
  const Backend& backend_;
  const ServiceFormat& format_;
  ServiceFilter filter_;
  bool is_whole_;
  std::shared_ptr<Pieces> kept_ = std::make_shared<Pieces>();
  std::shared_ptr<Edition> last_;
  uint64_t source_ = 0;  // a digest of what `last_` is made of
};

// Returns the response cache entry for a request, or the error in its filter.
absl::StatusOr<std::shared_ptr<Topic>> FindTopic(Context& context, const RequestTarget& target,
                                                 const ServiceFormat& format) {
  const std::string selection = SelectionOf(target.query);
  const auto key = [&](const std::string& member) {
    return absl::StrCat(format.name, "/", member, "?", selection);
  };
  // Compiling a filter's patterns is expensive, and an existing entry already has them. A filter
  // with `member` is never found here, because a member's name can stand for another id later.
  if (std::shared_ptr<Topic> topic = context.topics.FindExisting(key(""))) return topic;
  // With `usable`, clients take the name from the host of a URL, so its case is ignored, as in DNS.
  MUSTER_ASSIGN_OR_RETURN(ServiceFilter filter,
                          ServiceFilter::Parse(context.backend, target.query, format.only_usable));
  if (&format == &kForPrometheus) filter.LeaveOutDown();
  const std::string member = filter.member() ? filter.member()->ToHex() : "";
  return context.topics.Find(key(member), Subject::kServices, [&] {
    return std::make_unique<ServiceListEditor>(context.backend, format, filter, selection.empty());
  });
}

Outcome ReadUsable(Context& context, Call& call, const std::shared_ptr<Topic>& topic) {
  if (call.target().Find("status") != nullptr) {
    return MakeError({errors::kBadParameter, "'usable' cannot be combined with 'status'",
                      "remove one of the two parameters"});
  }
  const auto read = [&call, topic] { return call.Read(topic); };
  const std::string* const index = call.target().Find("index");
  if (index == nullptr || *index != std::to_string(kProvisionalVersion)) return read();
  constexpr standing::List kList = standing::List::kServices;
  if (IsWhole(context.backend.facts(), kList) && context.backend.warning(kList).empty())
    return read();
  call.SetDeadline(kProvisionalDelay, [&call, read]() -> Outcome {
    call.QueueRead(read);
    return kLater;
  });
  return kLater;
}

Reply FilterError(const absl::Status& status) {
  return absl::IsInvalidArgument(status) ? MakeError(status) : MemberError(status);
}

}  // namespace

Outcome ListServices(Context& context, Call& call) {
  const absl::StatusOr<bool> usable = call.target().Flag("usable");
  if (!usable.ok()) return MakeError(usable.status());
  const absl::StatusOr<bool> lost = call.target().Flag("lost");
  if (!lost.ok()) return MakeError(lost.status());
  const ServiceFormat& format = *usable ? kOnlyUsable : *lost ? kWithLost : kForUsers;
  const auto topic = FindTopic(context, call.target(), format);
  if (!topic.ok()) return FilterError(topic.status());
  return *usable ? ReadUsable(context, call, *topic) : call.Read(*topic);
}

Outcome ListPrometheusTargets(Context& context, Call& call) {
  const Backend& backend = context.backend;
  if (!IsWhole(backend.facts(), standing::List::kServices))
    return KeepTargets(backend.warning(standing::List::kServices));
  const bool has_status = call.target().Find("status") != nullptr;
  const auto topic = FindTopic(context, call.target(), has_status ? kWithStatus : kForPrometheus);
  if (!topic.ok()) return FilterError(topic.status());
  return call.Read(*topic);
}

}  // namespace muster::api
