#include "src/agent/events/origin_survey.h"

#include <algorithm>

namespace muster::agent {
namespace {

using ownership::Contact;

constexpr Duration kReplyPatience = Duration::Seconds(2);
// Shorter than the polling interval, so that polls do not overlap.
constexpr Duration kPollPatience = Duration::Millis(500);

}  // namespace

member::Origin OriginSurvey::origin() const {
  return {change_.cluster, HostId::FromHex(change_.origin).value_or(member_.identity().record.id()),
          change_.via};
}

bool OriginSurvey::IsSameOrigin(const HostId& id) const {
  return id == origin().host || id == member_.identity().record.id() ||
         std::ranges::binary_search(change_.former, id.ToHex());
}

Contact::Known OriginSurvey::KnownAs(const HostId& id) const {
  if (std::ranges::binary_search(change_.awaited, id.ToHex())) return Contact::Known::kFormerPeer;
  return std::ranges::binary_search(change_.mates, id.ToHex()) ? Contact::Known::kAccepted
                                                               : Contact::Known::kStranger;
}

Contact OriginSurvey::ContactOf(const HostId& id, const std::string* reply) const {
  Contact contact{.id = id};
  if (reply == nullptr) return contact;
  // A reply that does not parse comes from an older version, which does not know the request.
  const std::optional<member::OriginAnswer> answer = member::ParseOriginAnswer(*reply);
  contact.reply = answer ? Contact::Reply::kAnswer : Contact::Reply::kOlderVersion;
  if (answer) contact.answer = *answer;
  contact.is_origin_known = answer && IsSameOrigin(answer->origin);
  return contact;
}

std::optional<std::vector<Contact>> OriginSurvey::Collect(core::events::Confinement* confinement) {
  if (is_asking_) return std::nullopt;
  const core::Node& node = member_.driver().node();
  std::vector<Contact> contacts;
  std::vector<HostId> unasked;
  for (const core::MemberView& other : node.members().all()) {
    const bool is_away = other.state == wire::State::kAway;
    if (other.id() == node.id() || (!other.is_up() && !is_away)) continue;
    const auto found = replies_.find(other.id());
    if (found == replies_.end()) {
      // A member that is away may be switched off, so it must not delay the first decision.
      if (!is_away || change_.is_shared) unasked.push_back(other.id());
    } else if (!is_away || found->second.reply != Contact::Reply::kNone) {
      Contact& contact = contacts.emplace_back(found->second);
      contact.known = KnownAs(contact.id);
      contact.is_origin_known = IsSameOrigin(contact.answer.origin);
    }
  }
  if (!unasked.empty()) {
    Ask(unasked, false);
    return std::nullopt;
  }
  for (Contact& contact : contacts) {
    if (contact.reply != Contact::Reply::kOlderVersion) continue;
    if (contact.known != Contact::Known::kStranger || change_.is_invited) continue;
    std::optional<bool> has_values;
    member_.driver()
        .Command([&] { has_values = confinement->HasOtherValues(contact.id); })
        .IgnoreError();
    if (!has_values) contact.reply = Contact::Reply::kNone;
    contact.answer.has_data = has_values.value_or(true);
    if (!contact.answer.has_data && node.members().size() == 2)
      contact.answer.first_peer = node.id();
  }
  return contacts;
}

void OriginSurvey::Ask(const std::vector<HostId>& members, bool is_invitation) {
  is_asking_ = true;
  const auto done = [this, members,
                     asked_in = generation_](const member::Questions::Answers& answers) {
    if (asked_in != generation_) return;
    is_asking_ = false;
    if (answers.status.ok()) {
      for (const HostId& id : members) replies_[id] = ContactOf(id, nullptr);
    }
    for (const auto& answer : answers.all)
      replies_[answer.from] = ContactOf(answer.from, &answer.text);
    on_replies_();
  };
  member_.data_origin().Ask(members, {origin(), is_invitation}, kReplyPatience, done);
}

void OriginSurvey::ForgetUnaccepted() {
  std::erase_if(replies_, [this](const auto& each) {
    return KnownAs(each.first) != Contact::Known::kAccepted;
  });
}

void OriginSurvey::Poll() {
  if (is_polling_ || replies_.empty()) return;
  const auto next = replies_.upper_bound(polled_);
  polled_ = (next == replies_.end() ? replies_.begin() : next)->first;
  is_polling_ = true;
  const auto done = [this, asked_in = generation_](const member::Questions::Answers& answers) {
    is_polling_ = false;
    if (asked_in != generation_ || answers.all.empty()) return;
    const Contact contact = ContactOf(answers.all[0].from, &answers.all[0].text);
    if (!ownership::ShowsCompletion(contact)) return;
    replies_[contact.id] = contact;
    on_replies_();
  };
  member_.data_origin().Ask({polled_}, {origin(), false}, kPollPatience, done);
}

void OriginSurvey::Reset() {
  replies_.clear();
  ++generation_;
  is_asking_ = false;
}

}  // namespace muster::agent
