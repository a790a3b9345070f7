#include "src/agent/events/ownership_rule.h"

#include <algorithm>
#include <set>
#include <utility>

namespace muster::agent::ownership {
namespace {

using member::OriginStage;
using Action = Verdict::Action;
using Known = Contact::Known;
using Reply = Contact::Reply;

enum class Kind : uint8_t {
  kRelated,  // the member belongs to the local host's old cluster
  kForeign,  // it belongs to another cluster
  kUnknown,  // undecided until a later reply
  kPlain,    // it reports no origin, so it is either a new host or a member of another cluster
};

// `origins` holds the origin IDs reported by contacts from the holder's old cluster. They can
// differ from the holder's own, because members do not all remember the same former peers.
Kind KindOf(const Holder& holder, const Contact& contact, const std::set<HostId>& origins) {
  const member::OriginAnswer& answer = contact.answer;
  if (contact.reply == Reply::kNone) {
    return contact.known == Known::kStranger ? Kind::kUnknown : Kind::kRelated;
  }
  if (HasSameOrigin(contact) || (answer.is_same_name && origins.contains(answer.origin))) {
    return answer.stage == OriginStage::kArchived ? Kind::kForeign : Kind::kRelated;
  }
  if (contact.known == Known::kAccepted) return Kind::kRelated;
  // Wait for an undecided host. If it has moved here alone, it will archive its data, and must not
  // make a running cluster do so.
  if (answer.stage == OriginStage::kPending && holder.is_shared) return Kind::kUnknown;
  if (answer.stage == OriginStage::kPending || answer.stage == OriginStage::kShared) {
    return Kind::kForeign;
  }
  // Older versions and the library cannot report an origin. An invited host cannot tell which of
  // them are former peers, so it trusts the host that invited it.
  const bool may_be_peer = contact.known == Known::kFormerPeer || holder.is_invited;
  return !answer.has_journal && may_be_peer ? Kind::kRelated : Kind::kPlain;
}

// Returns whether `contact` is a new host, rather than a member of another cluster. `related` holds
// the holder and the contacts already classified as related or new.
bool IsNew(const Holder& holder, const Contact& contact, const std::set<HostId>& related,
           const std::set<HostId>& former_peers) {
  const bool has_company = holder.is_shared || related.size() > 1;
  if (!contact.answer.has_data && (has_company || contact.known == Known::kFormerPeer)) return true;
  // If two lone hosts of different clusters connect and the other has archived first, archive too.
  if (contact.answer.stage == OriginStage::kArchived && !has_company) return false;
  if (contact.known == Known::kFormerPeer) {
    // Also accept a former peer if its first peer under the new name was another former peer.
    if (former_peers.contains(contact.answer.first_peer)) return true;
  } else if (contact.answer.had_values) {
    return false;
  }
  return related.contains(contact.answer.first_peer);
}

}  // namespace

Verdict Decide(const Holder& holder, std::span<const Contact> contacts) {
  std::set<HostId> origins, former_peers;
  for (const Contact& contact : contacts) {
    if (HasSameOrigin(contact)) origins.insert(contact.answer.origin);
    if (contact.known == Known::kFormerPeer) former_peers.insert(contact.id);
  }
  std::set<HostId> related = {holder.id};
  std::vector<const Contact*> plain;
  bool must_wait = contacts.empty();
  for (const Contact& contact : contacts) {
    const Kind kind = KindOf(holder, contact, origins);
    if (kind == Kind::kForeign) return {Action::kArchive, {contact.id}};
    if (kind == Kind::kRelated) related.insert(contact.id);
    if (kind == Kind::kPlain) plain.push_back(&contact);
    must_wait = must_wait || kind == Kind::kUnknown;
  }
  if (must_wait) return {Action::kWait};
  if (std::ranges::any_of(contacts, ShowsCompletion)) return {Action::kComplete};

  std::vector<HostId> invited;
  const auto accept = [&](const Contact* contact) {
    if (!IsNew(holder, *contact, related, former_peers)) return false;
    related.insert(contact->id);
    if (contact->reply == Reply::kAnswer) invited.push_back(contact->id);
    return true;
  };
  // Repeat until no more hosts are accepted, because a new host can have joined through another
  // one.
  while (std::erase_if(plain, accept) > 0) {
  }
  if (!plain.empty()) return {Action::kArchive, {plain[0]->id}};
  return {invited.empty() ? Action::kShare : Action::kInvite, std::move(invited)};
}

bool HasSameOrigin(const Contact& contact) {
  const member::OriginAnswer& answer = contact.answer;
  return answer.stage != OriginStage::kNone && answer.is_same_name &&
         (contact.is_origin_known || answer.knows_origin);
}

bool ShowsCompletion(const Contact& contact) {
  return HasSameOrigin(contact) && contact.answer.stage == OriginStage::kRenamed;
}

bool HasLoneHost(const HostId& holder, std::span<const Contact> contacts) {
  std::set<HostId> old_cluster = {holder};
  for (const Contact& contact : contacts) {
    if (contact.known == Known::kFormerPeer) old_cluster.insert(contact.id);
  }
  return std::ranges::any_of(contacts, [&old_cluster](const Contact& contact) {
    return contact.known == Known::kStranger && contact.answer.stage == OriginStage::kNone &&
           contact.answer.had_values && old_cluster.contains(contact.answer.first_peer);
  });
}

bool NeedsReview(const Archive& archive) {
  return archive.has_values &&
         (archive.was_shared || archive.was_last || archive.has_lone_host || !archive.is_replaced);
}

}  // namespace muster::agent::ownership
