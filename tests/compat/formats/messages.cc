// Samples of the messages that members exchange.

#include "src/core/events/messages.h"

#include <sodium.h>

#include <cstring>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/core/asking/asking.h"
#include "src/core/asking/query_messages.h"
#include "src/core/events/bundles.h"
#include "src/core/events/patches.h"
#include "src/core/guests/fields.h"
#include "src/member/keys/key_messages.h"
#include "src/member/queries/inquiry_messages.h"
#include "src/member/queries/origin_messages.h"
#include "src/member/queries/query_texts.h"
#include "src/member/services/service_set.h"
#include "src/seal/datagram_sealer.h"
#include "src/seal/stream_sealer.h"
#include "src/wire/codec.h"
#include "tests/compat/formats/samples.h"

namespace muster::compat {
namespace {

constexpr TimePoint kThen = TimePoint::FromMicros(60'000'000);
constexpr TimePoint kNow = TimePoint::FromMicros(90'000'000);

// `read` returns an optional value.
template <typename Value, typename Write, typename Read>
Message Sample(const Value& value, Write write, Read read) {
  std::string written = write(value);
  const auto rewrite = [write = std::move(write), read = std::move(read)](std::string_view bytes) {
    const auto understood = read(bytes);
    return understood ? write(*understood) : std::string();
  };
  return {std::move(written), rewrite};
}

// ---- Seals ----

// A host whose random bytes all equal its number, so that its encrypted output is reproducible.
struct Host {
  explicit Host(char number)
      : key(seal::HostKey::FromSeed(seal::Secret(std::string(seal::kKeyBytes, number)))) {
    static char filling;
    static randombytes_implementation fixed = randombytes_sysrandom_implementation;
    filling = number;
    fixed.buf = [](void* bytes, size_t size) { std::memset(bytes, filling, size); };
    randombytes_set_implementation(&fixed);
    keys.Add(*seal::ClusterKey::FromText(kKeyText)).IgnoreError();
  }
  seal::DatagramSealer Datagrams(const HostId& id) const {
    return {{&keys, &key, seal::Encryption::kOn},
            {std::string(kCluster), id, 3, 4},
            &seal::StrongCipher()};
  }
  seal::StreamSealer Stream(seal::StreamSealer::Side side, seal::Encryption mode) const {
    return {side, {&keys, &key, mode}};
  }

  seal::HostKey key;
  seal::KeyRing keys;
};

Message SealedDatagram(const std::string& plain, bool varies_nonces = false) {
  const Address peer = Address::V4(0x0a000002, 7946);
  const auto write = [=](const std::string& bytes) {
    const Host host(1);
    seal::DatagramSealer sealer = host.Datagrams(Id(1));
    sealer.VaryNonces(varies_nonces);
    return std::string(sealer.Seal(peer, Id(2).hi, bytes).bytes);
  };
  const auto read = [=](std::string_view bytes) {
    const std::string opened(Host(2).Datagrams(Id(2)).Open(peer, bytes).datagram);
    return opened.empty() ? std::nullopt : std::optional(opened);
  };
  return Sample(plain, write, read);
}

// All that the opener of a stream sends: its hello, its proof, and one frame.
Message WholeStream(const std::string& frame, seal::Encryption mode) {
  using Sealer = seal::StreamSealer;
  const auto write = [=](const std::string& bytes) {
    const std::string hello = Host(2).Stream(Sealer::Side::kAccepter, mode).TakeOutput();
    const Host host(1);
    Sealer opener = host.Stream(Sealer::Side::kOpener, mode);
    opener.Write(bytes);
    opener.Append(hello);
    std::string_view body;
    opener.Next(&body);
    opener.Finish();
    return opener.TakeOutput();
  };
  const auto read = [=](std::string_view bytes) -> std::optional<std::string> {
    const Host host(2);
    Sealer accepter = host.Stream(Sealer::Side::kAccepter, mode);
    accepter.Append(bytes);
    std::string_view body;
    if (accepter.Next(&body) != Sealer::Result::kAgreed) return std::nullopt;
    if (accepter.Next(&body) != Sealer::Result::kFrame) return std::nullopt;
    return frame.substr(0, 4).append(body);
  };
  return Sample(frame, write, read);
}

// ---- Datagrams and frames. They have all fields; the codec takes those of the type. ----

wire::Packet FullPacket(int type) {
  wire::Packet packet;
  packet.type = static_cast<wire::PacketType>(type);
  packet.sender = Id(1), packet.epoch = 3, packet.sequence = 4, packet.health = 5;
  packet.view = {6, 7}, packet.tombstones = {8, 9}, packet.digests = {10, 11};
  packet.target = Id(2), packet.target_prefix = Id(2).hi, packet.ring = 2;
  packet.target_address = Address::V4(0x0a000002, 7946);
  packet.answers = 12, packet.pace_ms = 13, packet.wanted = {Id(3), Id(4)};
  packet.vote = wire::Vote::kLossy, packet.answered_ms = 14;
  packet.part = 1, packet.body = "body";
  return packet;
}

wire::StreamMessage FullFrame(int type) {
  wire::StreamMessage frame;
  frame.type = static_cast<wire::StreamType>(type);
  frame.sender = Id(1), frame.epoch = 3, frame.boot = 5, frame.view = {6, 7};
  frame.cluster = kCluster, frame.target = Id(2), frame.wanted = {Id(3), Id(4)};
  frame.verdict = wire::JoinVerdict::kNameTaken, frame.epoch_known = 8;
  frame.seen_as = Address::V4(0x0a000002, 40'000);
  frame.other_name = "n5", frame.other_id = Id(5);
  frame.other_address = Address::V4(0x0a000005, 7946);
  frame.tombstones = frame.reads_common = true, frame.last = type % 2 == 0;
  frame.common = {7946, 4000, "0.1.0"};
  frame.salt = 9, frame.range_bits = 1, frame.ranges = {10}, frame.range_sizes = {2};
  frame.hashes = {11, 12}, frame.incarnations = {Incarnation::Of(13, 14), Incarnation::Of(15, 16)};
  if (frame.type == wire::StreamType::kSyncSplit)
    frame.hashes.resize(wire::limits::kLeavesPerRange);
  frame.part = 1, frame.body = "body";
  if (frame.type == wire::StreamType::kJoin) frame.target = HostId();  // has a sample of its own
  frame.updates = {Member(1)};
  return frame;
}

Message Datagram(const wire::Packet& sample) {
  const auto write = [](const wire::Packet& packet) {
    std::string bytes;
    wire::Codec(kCluster).EncodePacket(packet, "", &bytes);
    return bytes;
  };
  const auto read = [](std::string_view bytes) {
    wire::Packet packet;
    const wire::Reject reject = wire::Codec(kCluster).DecodePacket(bytes, &packet);
    return reject == wire::Reject::kNone ? std::optional(packet) : std::nullopt;
  };
  return Sample(sample, write, read);
}

Message Frame(const wire::StreamMessage& sample) {
  const auto write = [](const wire::StreamMessage& frame) {
    std::string bytes;
    wire::Codec(kCluster).EncodeFrame(frame, "", &bytes);
    return bytes;
  };
  const auto read = [](std::string_view bytes) {
    wire::StreamMessage frame;
    const wire::Reject reject = wire::Codec(kCluster).DecodeFrame(bytes.substr(4), &frame);
    return reject == wire::Reject::kNone ? std::optional(frame) : std::nullopt;
  };
  return Sample(sample, write, read);
}

void AddWire(Messages& messages) {
  for (int type = 1; type < wire::kPacketTypes; ++type) {
    const std::string name = absl::StrCat("datagram/", type);
    messages[name] = Datagram(FullPacket(type));
    messages[name + "/sealed"] = SealedDatagram(messages[name].bytes);
  }
  for (int type = 1; type <= static_cast<int>(wire::StreamType::kPacket); ++type) {
    const std::string name = absl::StrCat("frame/", type);
    messages[name] = Frame(FullFrame(type));
    messages[name + "/sealed"] = WholeStream(messages[name].bytes, seal::Encryption::kOn);
  }
  messages["plain_stream"] = WholeStream(messages["frame/1"].bytes, seal::Encryption::kOff);

  wire::Packet gossip = FullPacket(static_cast<int>(wire::PacketType::kGossip));
  gossip.updates = {Member(1), Member(2)};
  for (uint32_t reason = 0; reason <= static_cast<uint32_t>(wire::Reason::kNotBack); ++reason) {
    wire::Update& update = gossip.updates.emplace_back(Member(3 + reason));
    update.attributes.reset();
    if (reason % 2 == 1) update.id = update.id.Half();
    update.state = static_cast<wire::State>(reason % 7);
    update.reason = static_cast<wire::Reason>(reason);
    update.by = 1, update.elapsed_ms = 2, update.age_s = 3, update.away_ms = 4;
  }
  messages["datagram/updates"] = Datagram(gossip);
}

// ---- What travels inside them ----

template <typename Body>
Message OfGuest(const Body& sample) {
  const auto write = [](const Body& body) {
    std::string bytes;
    core::Encode(kNow, body, &bytes);
    return bytes;
  };
  const auto read = [](std::string_view bytes) {
    Body body;
    return core::Decode(kNow, bytes, &body) ? std::optional(body) : std::nullopt;
  };
  return Sample(sample, write, read);
}

// The content of an event, in the form that OfGuest takes.
struct Content : UserEvent {
  static constexpr uint8_t kKind = 0;
  template <typename Fields>
  void Visit(Fields& fields) {
    core::events::VisitContent(fields, *this);
  }
};

void AddGuests(Messages& messages) {
  namespace events = core::events;
  messages["events/fragment"] =
      OfGuest(events::Fragment{Id(1), {3, 1}, {2, 9}, kThen, 5, {6, 7}, true, 4, 0, "body"});
  messages["events/have"] = OfGuest(events::Have{Id(1), {3, 4}, 5, {6, 7}});
  messages["events/answer"] = OfGuest(events::Answer{5, false, {6, 7}});
  messages["events/marks"] = OfGuest(events::MarkList{5, {{Id(1), true, {3, 4}, kThen}}});
  messages["events/ask"] = OfGuest(events::Ask{5, {6, 7}});
  messages["events/pull"] = OfGuest(events::Pull{Id(1), true, {3, 4}, 5, 6, kThen});
  messages["events/none"] = OfGuest(events::None{Id(1), {3, 4}, kThen});
  Content content;
  content.version = 5, content.name = "config", content.key = "dark", content.payload = "on";
  messages["events/content"] = OfGuest(content);
  messages["asking/question"] = OfGuest(core::asking::Question{5, "body"});
  messages["asking/answer"] = OfGuest(core::asking::Answer{5, "body"});
}

// What version 2 of the formats has added.
void AddSecond(Messages& messages) {
  wire::Packet ping = FullPacket(static_cast<int>(wire::PacketType::kPing));
  ping.for_run = 15, ping.from_run = 16;
  ping.updates = {Member(1)};
  wire::Update& update = ping.updates[0];
  update.state = wire::State::kFailed, update.reason = wire::Reason::kOther, update.detail = 17;
  if (update.attributes) update.attributes->more = "more";
  messages["second/ping"] = Datagram(ping);
  wire::StreamMessage join = FullFrame(static_cast<int>(wire::StreamType::kJoin));
  join.target = Id(2);
  messages["second/join"] = Frame(join);
  wire::StreamMessage refusal = FullFrame(static_cast<int>(wire::StreamType::kJoinAnswer));
  refusal.verdict = wire::JoinVerdict::kOther, refusal.version = "0.5.0", refusal.text = "why";
  messages["second/refusal"] = Frame(refusal);
  messages["second/varied_nonce"] = SealedDatagram(Datagram(ping).bytes, true);
  wire::StreamMessage ack = FullFrame(static_cast<int>(wire::StreamType::kAck));
  ack.running_ms = 86'400'000;
  messages["fourth/ack"] = Frame(ack);
}

void AddAgent(Messages& messages) {
  const auto text = [](const auto& value) { return member::ToText(value); };
  using Change = member::KeyChange;
  messages["keys/list"] = Sample(Change(), text, member::ParseKeyChange);
  messages["keys/add"] =
      Sample(Change::Add(*seal::ClusterKey::FromText(kKeyText)), text, member::ParseKeyChange);
  messages["keys/use"] = Sample(Change{Change::Kind::kUse, 5}, text, member::ParseKeyChange);
  messages["keys/remove"] = Sample(Change{Change::Kind::kRemove, 5}, text, member::ParseKeyChange);
  messages["keys/state"] = Sample(member::KeyState{seal::Encryption::kOn, {5, 6}, 6, "disk full"},
                                  text, member::ParseKeyState);
  messages["origin/question"] =
      Sample(member::OriginQuestion{{"old", Id(1)}, true}, text, member::ParseOriginQuestion);
  messages["origin/answer"] = Sample(
      member::OriginAnswer{member::OriginStage::kShared, Id(1), true, false, true, true, Id(2)},
      text, member::ParseOriginAnswer);
  messages["reach/question"] = Sample(member::Inquiry(), text, member::ParseInquiry);
  messages["reach/answer"] =
      Sample(member::ReachAnswer{true, false, 5}, text, member::ParseReachAnswer);
  messages["why/question"] =
      Sample(member::Inquiry{member::Inquiry::Kind::kEvidence, Id(1)}, text, member::ParseInquiry);

  core::Evidence evidence;
  evidence.subject = Id(1), evidence.is_accuser = true, evidence.pings = 5, evidence.streams = 6;
  evidence.end = core::Evidence::End::kFailed, evidence.tcp = core::Evidence::Tcp::kRefused;
  evidence.began = kThen, evidence.last_try = evidence.ended = kThen + Duration::Seconds(4);
  evidence.votes = {1, 2, 3, 4}, evidence.relays = {{Id(2), true}}, evidence.reached_by = {Id(3)};
  messages["why/answer"] = Sample(
      std::vector{evidence}, [](const auto& all) { return member::EvidenceText(all, Id(1), kNow); },
      [](std::string_view bytes) { return member::ParseEvidence(bytes, Id(1), kNow); });

  const member::ServiceSet services = {
      {"api", 9000, model::ServiceStatus::kUp, "", kThen, {{"v", "2"}}},
      {"db", 5432, model::ServiceStatus::kDraining, "", kThen, {}},
      {"web", 8080, model::ServiceStatus::kDown, "exit code 1", kThen, {}}};
  messages["services"] = Sample(
      services, [](const auto& set) { return member::EncodeServices(set, kNow); },
      [](std::string_view bytes) { return member::DecodeServices(bytes, kNow); });
  member::ServiceSet addressed = services;
  addressed[0].ip = Address::V4(0x0a010002, 0);
  addressed[2].ip = Address::Parse("fd00::2")->WithPort(0);
  messages["fourth/own_addresses"] = Sample(
      addressed, [](const auto& set) { return member::EncodeServices(set, kNow); },
      [](std::string_view bytes) { return member::DecodeServices(bytes, kNow); });
  addressed[2].weight = 256;
  messages["fifth/weights"] = Sample(
      addressed, [](const auto& set) { return member::EncodeServices(set, kNow); },
      [](std::string_view bytes) { return member::DecodeServices(bytes, kNow); });
  addressed[2].listing = model::Listing::kStays;
  messages["seventh/failing_instance"] = Sample(
      addressed, [](const auto& set) { return member::EncodeServices(set, kNow); },
      [](std::string_view bytes) { return member::DecodeServices(bytes, kNow); });
}

// What version 3 of the formats has added.
void AddThird(Messages& messages) {
  messages["third/patch"] = OfGuest(core::events::Patch{5, 6, "change"});
  // The last fragment of a large value, and the answer of a member that has no lane for it.
  messages["third/large_fragment"] = OfGuest(core::events::Fragment{
      Id(1), {3, 2}, {3, 1}, kThen, 5, {6, 7}, true, 1'020'004, 1'200, "body"});
  messages["third/busy"] =
      OfGuest(core::events::Answer{5, false, {core::events::Answer::kBusy, 0}});

  // A patch as a whole: the change of a set, and the hash of the set that it leads to.
  constexpr TimePoint kBefore = kThen + Duration::Seconds(1);
  const member::Service db = {"db", 5432, model::ServiceStatus::kUp, "", kThen, {{"role", "main"}}};
  const member::ServiceSet old = {{"api", 9000, model::ServiceStatus::kUp, "", kThen, {}},
                                  db,
                                  {"web", 8080, model::ServiceStatus::kUp, "", kThen, {}}};
  const member::ServiceSet services = {
      db, {"web", 8080, model::ServiceStatus::kDown, "exit code 1", kBefore, {{"v", "2"}}}};
  UserEvent value;
  value.version = 5, value.payload = member::EncodeServices(old, kBefore);
  const auto write = [=](const member::ServiceSet& set) {
    UserEvent next;
    next.version = 6, next.payload = member::EncodeServices(set, kNow);
    const auto patch =
        core::events::MakePatch(member::ApplyServiceChange, value, next,
                                member::EncodeServiceChange(old, kBefore, set, kNow));
    MUSTER_CHECK(patch != nullptr);
    return patch->payload;
  };
  const auto read = [=](std::string_view bytes) {
    UserEvent patch;
    patch.payload = bytes;
    const UserEventRef next = core::events::ApplyPatch(member::ApplyServiceChange, value, patch);
    return member::DecodeServices(next == nullptr ? "" : next->payload, kNow);
  };
  messages["third/services_patch"] = Sample(services, write, read);
}

// The match reports of the initial synchronization.
void AddMatchReports(Messages& messages) {
  namespace events = core::events;
  const events::Mark mark = {Id(1), true, {3, 2}, kThen};
  messages["reports/ask"] = OfGuest(events::Ask{5, {6, 7}, {true, 8}});
  messages["reports/tree_ask"] = OfGuest(events::TreeAsk{{}, {1, 2, 3}, {true, 8}});
  messages["reports/marks"] = OfGuest(events::MarkList{0, {mark}, false, {11, 5}});
  messages["reports/tree_answer"] = OfGuest(events::TreeAnswer{{}, 7, 9, {mark}, false, {11, 5}});
}

// What version 11 of the formats has added: the phase and the crashes of an instance.
void AddLifecycles(Messages& messages) {
  using model::Phase;
  const auto write = [](const auto& set) { return member::EncodeServices(set, kNow); };
  const auto read = [](std::string_view bytes) { return member::DecodeServices(bytes, kNow); };
  member::ServiceSet services = {{"web", 1, model::ServiceStatus::kUp, "", kThen, {}}};
  services[0].condition.crashes = model::Condition::kCrashesMax;
  const auto add_down = [&services](model::Listing listing, const model::Condition& condition) {
    const auto port = static_cast<uint16_t>(services.size() + 1);
    services.push_back({"web", port, model::ServiceStatus::kDown, "why", kThen, {}});
    services.back().listing = listing;
    services.back().condition = condition;
  };
  for (const Phase phase : {Phase::kStarting, Phase::kStopped, Phase::kBroken}) {
    add_down(model::Listing::kStays, {.phase = phase});
  }
  add_down(model::Listing::kStays, {.phase = Phase::kBroken, .is_overdue = true});
  add_down(model::Listing::kStays, {.phase = Phase::kStopped, .is_overdue = true});
  add_down(model::Listing::kStays,
           {.phase = Phase::kBroken, .crashes = 3, .has_inferred_crashes = true});
  messages["lifecycle/listing_bytes"] = Sample(services, write, read);
  add_down(model::Listing::kExpires, {.phase = Phase::kStopped});
  add_down(model::Listing::kExpires, {.phase = Phase::kBroken});
  messages["lifecycle/ended_instances"] = Sample(services, write, read);
}

// What level 6 has added for events.
void AddSixth(Messages& messages) {
  namespace events = core::events;
  const events::Mark mark = {Id(1), true, {3, 2}, kThen};
  messages["sixth/complete_marks"] = OfGuest(events::MarkList{0, {mark}, true});
  messages["sixth/complete_tree_answer"] = OfGuest(events::TreeAnswer{{}, 7, 9, {mark}, true});
}

// What version 5 has added for events.
void AddFifth(Messages& messages) {
  namespace events = core::events;
  const events::Prefix prefix = events::Prefix().Child(5);
  messages["fifth/tree_ask"] = OfGuest(events::TreeAsk{prefix, {1, 2, 3}});
  messages["fifth/tree_answer"] =
      OfGuest(events::TreeAnswer{prefix, 7, 9, {{Id(1), true, {3, 2}, kThen}}});
  messages["fifth/page_ask"] = OfGuest(events::PageAsk{7});
  messages["fifth/page"] = OfGuest(events::Page{7, true, {{Id(1), {3, 2}, {3, 1}, kThen, "body"}}});
}

// What version 4 of the formats has added for events.
void AddFourth(Messages& messages) {
  namespace events = core::events;
  const events::Fragment fragment{Id(1), {3, 2}, {2, 9}, kThen,  5,   {6, 7},
                                  true,  4,      0,      "body", true};
  const events::Have have{Id(1), {3, 4}, 5, {6, 7}, true};
  messages["fourth/fragment_for_zone"] = OfGuest(fragment);
  messages["fourth/have_for_zone"] = OfGuest(have);
  messages["fourth/bundle_fragment"] = OfGuest(events::BundleFragment{fragment});
  messages["fourth/bundle_have"] = OfGuest(events::BundleHave{have});
  messages["fourth/poll"] =
      OfGuest(events::MarkList{events::MarkList::kPoll, {{Id(1), false, {3, 4}, kThen}}});
  messages["fourth/position"] = OfGuest(events::Position{{3, 4}});

  const UserEvent first{Id(1), {3, 1}, {2, 9}, kThen, 0, "a", "", "one", ""};
  const UserEvent last{Id(1), {3, 2}, {3, 1}, kNow, 5, "b", "key", "two", ""};
  const std::vector<UserEventRef> run = {std::make_shared<UserEvent>(first),
                                         std::make_shared<UserEvent>(last)};
  const auto read = [frame = *events::Bundle(run)](std::string_view bytes) {
    UserEvent bundle = frame;
    bundle.unread = bytes;
    const std::vector<UserEventRef> all = events::Unbundle(bundle);
    return all.empty() ? std::nullopt : std::optional(all);
  };
  messages["fourth/bundle"] = Sample(
      run, [](const auto& all) { return events::Bundle(all)->unread; }, read);
}

// What version 4 of the formats has added for queries.
void AddQueries(Messages& messages) {
  namespace asking = core::asking;
  const asking::QueryRef ref{5, 6, 7};
  const asking::FragmentedPayload::Pieces missing{{8, 9}};
  const std::string piece(asking::FragmentedPayload::kPieceBytes, 'x');
  messages["query/request"] = OfGuest(asking::Request{ref, 10, 5'000, {4, 7, "namepayload"}});
  messages["query/fetch"] = OfGuest(asking::Fetch{ref, missing});
  messages["query/running"] = OfGuest(asking::Progress{ref, asking::Progress::kRunning});
  messages["query/receiving"] =
      OfGuest(asking::Progress{ref, asking::Progress::kReceiving, missing});
  messages["query/busy"] = OfGuest(asking::Progress{ref, asking::Progress::kBusy});
  messages["query/other_run"] = OfGuest(asking::Progress{ref, asking::Progress::kOtherRun});
  messages["query/long_reply"] = OfGuest(asking::Reply{ref, 1, 3, {6, 65'536, piece}});
  messages["query/query_piece"] = OfGuest(asking::QueryPiece{ref, 2, "rest"});
  messages["query/answer_piece"] = OfGuest(asking::AnswerPiece{ref, 2, "rest"});
  const model::MemberSummary summary{Duration::Millis(300), "away", 1, 2, 4, 3,
                                     uint64_t{1} << 40,     6};
  messages["query/summary"] = Sample(summary, member::EncodeSummary, member::DecodeSummary);
  messages["query/check"] = Sample(model::CheckQuery{"web", 8080, true}, member::EncodeCheckQuery,
                                   member::DecodeCheckQuery);
  const std::vector<model::CheckReport> reports = {
      {{"", 8080, Address::V4(0x0a000007, 0)},
       model::CheckReport::Checker::kAgent,
       "http:/health",
       kThen,
       {kThen, "HTTP status 503", "cause", "advice", "output"}},
      {.key = {"", 8081},
       .checker = model::CheckReport::Checker::kHolder,
       .withheld = model::CheckReport::Withheld::kNeedsOperate}};
  messages["query/check_reports"] = Sample(
      reports, [](const auto& each) { return member::EncodeCheckReports(each, kNow); },
      [](std::string_view bytes) { return member::DecodeCheckReports(bytes, kNow); });
}

}  // namespace

Messages AllMessages() {
  Messages messages;
  AddWire(messages);
  AddGuests(messages);
  AddAgent(messages);
  AddSecond(messages);
  AddThird(messages);
  AddFourth(messages);
  AddFifth(messages);
  AddSixth(messages);
  AddQueries(messages);
  AddMatchReports(messages);
  AddLifecycles(messages);
  return messages;
}

}  // namespace muster::compat
