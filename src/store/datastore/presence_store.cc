#include "src/store/datastore/presence_store.h"

#include <xxhash.h>

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "proto/presence.pb.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/store/datastore/url_text.h"

namespace muster::store {
namespace {

constexpr uint32_t kRecordVersion = 1;
// The same limits as for members. A host that exceeds them cannot join anyway.
constexpr size_t kNameBytesMax = 128;
constexpr size_t kClusterBytesMax = 128;
constexpr size_t kAgentBytesMax = 32;
constexpr size_t kSealBytesMax = 64;
constexpr int kTagsMax = 32;
constexpr size_t kTagBytesMax = 512;  // keys and values together

bool IsKeyByte(char c) { return IsHostByte(c) || c == '/'; }
bool IsPrintable(char c) { return c >= 0x20 && c <= 0x7e; }
// Values may be UTF-8, but without control characters, because terminals would obey them.
bool IsValueByte(char c) { return static_cast<uint8_t>(c) >= 0x20 && c != 0x7f; }

absl::Status DamagedRecord(std::string_view why) { return absl::DataLossError(ToAbsl(why)); }

uint64_t SealRecord(uint32_t version, std::string_view record) {
  std::string bytes;
  bytes.reserve(sizeof version + record.size());
  for (int shift = 0; shift < 32; shift += 8) bytes.push_back(static_cast<char>(version >> shift));
  bytes.append(record);
  return XXH3_64bits(bytes.data(), bytes.size());
}

// Returns an unset address unless the input is a port and the address of a single host.
Address UsableAddress(const std::string& ip, uint32_t port) {
  std::array<uint8_t, 16> bytes{};
  if (ip.size() != bytes.size() || port == 0 || port > 0xffff) return Address();
  std::copy(ip.begin(), ip.end(), bytes.begin());
  const Address address = Address::V6(bytes, static_cast<uint16_t>(port));
  if (address.is_unspecified()) return Address();
  const bool is_group = address.is_v4() ? address.v4() >> 28 == 0xe || address.v4() == 0xffffffff
                                        : address.bytes()[0] == 0xff;
  return is_group ? Address() : address;
}

absl::Status ReadTags(const proto::PresenceRecord& from, PresenceRecord* to) {
  if (from.tags_size() > kTagsMax) return DamagedRecord("it has too many tags");
  size_t bytes = 0;
  for (const proto::PresenceTag& tag : from.tags()) {
    bytes += tag.key().size() + tag.value().size();
    if (bytes > kTagBytesMax) return DamagedRecord("its tags are too long");
    if (tag.key().empty() || !std::ranges::all_of(tag.key(), IsKeyByte)) {
      return DamagedRecord("a tag's key has a character that is not allowed");
    }
    if (!std::ranges::all_of(tag.value(), IsValueByte))
      return DamagedRecord("a tag contains a control character");
    to->tags.emplace_back(tag.key(), tag.value());
  }
  return absl::OkStatus();
}

absl::Status ReadTexts(const proto::PresenceRecord& from, PresenceRecord* to) {
  if (from.cluster().empty() || from.cluster().size() > kClusterBytesMax ||
      !std::ranges::all_of(from.cluster(), IsPrintable)) {
    return DamagedRecord("its cluster name is not valid");
  }
  if (from.name().empty() || from.name().size() > kNameBytesMax ||
      !std::ranges::all_of(from.name(), IsHostByte)) {
    return DamagedRecord("its host name is not valid");
  }
  if (from.agent().size() > kAgentBytesMax || !std::ranges::all_of(from.agent(), IsPrintable)) {
    return DamagedRecord("its agent version is too long or not printable");
  }
  to->cluster = from.cluster();
  to->name = from.name();
  to->agent = from.agent();
  return absl::OkStatus();
}

// Without the seal.
proto::PresenceRecord BodyOf(const PresenceRecord& record) {
  proto::PresenceRecord body;
  body.set_cluster(record.cluster);
  body.set_id_hi(record.id.hi);
  body.set_id_lo(record.id.lo);
  body.set_name(record.name);
  const std::array<uint8_t, 16>& ip = record.address.bytes();
  body.set_ip(ip.data(), ip.size());
  body.set_port(record.address.port());
  body.set_incarnation(record.incarnation.raw());
  for (const auto& [key, value] : record.tags) {
    proto::PresenceTag* tag = body.add_tags();
    tag->set_key(key);
    tag->set_value(value);
  }
  body.set_agent(record.agent);
  body.set_created_us(record.created_us);
  body.set_refreshed_us(record.refreshed_us);
  body.set_expires_us(record.expires_us);
  return body;
}

}  // namespace

std::string SealedText(const PresenceRecord& record) { return BodyOf(record).SerializeAsString(); }

std::string EncodePresence(const PresenceRecord& record) {
  proto::PresenceRecord body = BodyOf(record);
  body.set_seal(record.seal);
  proto::PresenceEnvelope envelope;
  envelope.set_version(kRecordVersion);
  body.SerializeToString(envelope.mutable_record());
  envelope.set_checksum(SealRecord(kRecordVersion, envelope.record()));
  return envelope.SerializeAsString();
}

absl::StatusOr<PresenceRecord> DecodePresence(std::string_view bytes) {
  if (bytes.size() > kPresenceBytesMax) return DamagedRecord("it is too long");
  proto::PresenceEnvelope envelope;
  if (!envelope.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return DamagedRecord("it is not a presence record");
  }
  if (envelope.version() != kRecordVersion) {
    return DamagedRecord(
        absl::StrCat("it has version ", envelope.version(), ", not ", kRecordVersion));
  }
  if (envelope.checksum() != SealRecord(kRecordVersion, envelope.record())) {
    return DamagedRecord("its checksum does not match its content");
  }
  proto::PresenceRecord body;
  if (!body.ParseFromString(envelope.record())) return DamagedRecord("its content is not a record");
  PresenceRecord record;
  MUSTER_RETURN_IF_ERROR(ReadTexts(body, &record));
  record.id = {body.id_hi(), body.id_lo()};
  if (!record.id.is_whole()) return DamagedRecord("it has no host id");
  record.address = UsableAddress(body.ip(), body.port());
  if (!record.address.is_set()) return DamagedRecord("it has no usable address");
  MUSTER_RETURN_IF_ERROR(ReadTags(body, &record));
  record.incarnation = Incarnation::FromRaw(body.incarnation());
  record.created_us = body.created_us();
  record.refreshed_us = body.refreshed_us();
  record.expires_us = body.expires_us();
  if (body.seal().size() > kSealBytesMax)
    return DamagedRecord("its authentication tag is too long");
  record.seal = body.seal();
  return record;
}

const char* PresenceStateName(PresenceStatus::State state) {
  switch (state) {
    case PresenceStatus::State::kOff:
      return "off";
    case PresenceStatus::State::kStarting:
      return "starting";
    case PresenceStatus::State::kOk:
      return "ok";
    case PresenceStatus::State::kFailing:
      return "failing";
  }
  return "unknown";
}

}  // namespace muster::store
