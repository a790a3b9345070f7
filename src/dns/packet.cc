#include "src/dns/packet.h"

#include <arpa/nameser.h>

#include <algorithm>
#include <cstring>

#include "absl/strings/ascii.h"
#include "src/base/check.h"

namespace muster::dns {
namespace {

constexpr size_t kHeaderSize = 12;
constexpr size_t kRecordHeadSize = 12;  // for a record whose name is a compression pointer
constexpr size_t kMaxDatagram = 65507;
constexpr size_t kMaxErrorText = 120;  // fits in 512 bytes with the longest question and an SOA
constexpr int kMaxAdditions = 4;       // real queries have at most an OPT record and a signature

constexpr uint16_t kIsAnswer = 0x8000;
constexpr uint16_t kOperation = 0x7800;
constexpr uint16_t kIsAuthoritative = 0x0400;
constexpr uint16_t kIsTruncated = 0x0200;
constexpr uint16_t kRecursionDesired = 0x0100;
constexpr uint16_t kRecursionAvailable = 0x0080;
constexpr uint16_t kCheckingDisabled = 0x0010;
constexpr uint16_t kDnssecOk = 0x8000;  // in the EDNS flags
constexpr uint16_t kExtendedErrorOption = 15;

// libresolv has checked the bounds and the length of the name. Returns false for a compressed name:
// the first name of a message could only point into the header.
bool ReadQuestion(std::span<const uint8_t> bytes, Query* query) {
  size_t at = kHeaderSize;
  size_t size = 0;
  for (size_t length = bytes[at++]; length != 0; length = bytes[at++]) {
    if (length > kMaxLabel) return false;
    if (size != 0) query->text[size++] = '.';
    for (const uint8_t byte : bytes.subspan(at, length)) {
      query->text[size++] = byte == '.' ? '\0' : absl::ascii_tolower(byte);
    }
    at += length;
  }
  query->text_size = size;
  query->question = bytes.subspan(kHeaderSize, at + NS_QFIXEDSZ - kHeaderSize);
  return true;
}

Code ReadEdns(ns_msg* message, Query* query) {
  const int count = ns_msg_count(*message, ns_s_ar);
  if (count > kMaxAdditions) return Code::kFormatError;
  Code code = Code::kNoError;
  for (int i = 0; i < count; ++i) {
    ns_rr record;
    if (ns_parserr(message, ns_s_ar, i, &record) != 0) return Code::kFormatError;
    if (record.type != ns_t_opt) continue;
    const bool is_root = record.name[0] == '\0' || std::strcmp(record.name, ".") == 0;
    if (query->has_edns || !is_root) return Code::kFormatError;
    query->has_edns = true;
    query->udp_size = std::clamp<size_t>(record.rr_class, NS_PACKETSZ, kMaxDatagram);
    query->wants_dnssec = (record.ttl & kDnssecOk) != 0;
    if ((record.ttl >> 16 & 0xff) != 0) code = Code::kBadVersion;
  }
  return code;
}

Code ReadBody(std::span<const uint8_t> bytes, Query* query) {
  ns_msg message;
  if (bytes.size() > kMaxQuery ||
      ns_initparse(bytes.data(), static_cast<int>(bytes.size()), &message) != 0) {
    return Code::kFormatError;
  }
  const Code of_edns = ReadEdns(&message, query);
  ns_rr question;
  if (ns_msg_count(message, ns_s_qd) != 1 || ns_parserr(&message, ns_s_qd, 0, &question) != 0 ||
      !ReadQuestion(bytes, query)) {
    return Code::kFormatError;
  }
  query->type = static_cast<Type>(question.type);
  if (of_edns != Code::kNoError) return of_edns;
  const bool is_internet = question.rr_class == ns_c_in || question.rr_class == ns_c_any;
  const bool is_transfer = query->type == Type::kWholeZone || query->type == Type::kChangesOfZone;
  return is_internet && !is_transfer ? Code::kNoError : Code::kRefused;
}

// Truncates to kMaxErrorText bytes, without splitting a UTF-8 character.
std::string_view Shortened(std::string_view text) {
  size_t size = std::min(text.size(), kMaxErrorText);
  while (size > 0 && size < text.size() && (text[size] & 0xc0) == 0x80) --size;
  return text.substr(0, size);
}

std::span<const uint8_t> IpOf(const Address& address) {
  return std::span(address.bytes()).last(address.is_v4() ? 4 : 16);
}

}  // namespace

std::optional<Query> Query::Parse(std::span<const uint8_t> bytes) {
  if (bytes.size() < kHeaderSize) return std::nullopt;
  Query query;
  query.id = static_cast<uint16_t>(bytes[0] << 8 | bytes[1]);
  query.flags = static_cast<uint16_t>(bytes[2] << 8 | bytes[3]);
  if ((query.flags & kIsAnswer) != 0) return std::nullopt;
  query.error = ReadBody(bytes, &query);
  if ((query.flags & kOperation) != 0) query.error = Code::kUnknownOperation;
  return query;
}

Answer::Answer(const Query& query, Transport transport, const ExtendedError& error,
               std::string_view domain, uint32_t ttl, uint8_t* out)
    : query_(query),
      domain_(domain),
      ttl_(ttl),
      out_(out),
      error_{error.kind, Shortened(error.text)},
      size_(kHeaderSize),
      asked_domain_at_(kHeaderSize + query.text_size - domain.size()) {
  if (query.has_edns) {
    edns_size_ = 11 + (error_.kind == ExtendedError::kNone ? 0 : 6 + error_.text.size());
  }
  limit_ = (transport == Transport::kUdp ? query.udp_size : kMaxMessage) - edns_size_;
  Put(query.question.data(), query.question.size());
}

size_t Answer::SizeOfLabels(const Host& host) {
  const size_t first = host.labels.empty() ? 2 * IpOf(host.address).size() : host.labels.size();
  return 1 + first + 5;  // "node" or "addr"
}

size_t Answer::SizeOfService(const Host& target) const {
  return kRecordHeadSize + 6 + SizeOfLabels(target) + domain_.size() + 2;
}

void Answer::AddAddress(const Address& address) {
  PutPointer(kHeaderSize);
  PutIp(kAnswers, address);
}

size_t Answer::AddService(const Host& target) {
  PutPointer(kHeaderSize);
  PutHead(kAnswers, Type::kSrv, SizeOfService(target) - kRecordHeadSize);
  Put16({1, target.weight, target.address.port()});  // priority 1, as in Consul
  const size_t name_at = size_;
  PutLabelsOf(target);
  if (target_domain_at_ == 0) target_domain_at_ = size_;
  PutLabels(domain_);  // RFC 2782 forbids a pointer here
  Put("", 1);
  return name_at;
}

void Answer::AddNameServer(const Address& server) {
  const Host host = {{}, server};
  PutPointer(asked_domain_at_);
  PutHead(kAnswers, Type::kNs, SizeOfLabels(host) + 2);
  PutLabelsOf(host);
  PutPointer(asked_domain_at_);
}

void Answer::AddSoa(const Address& server, bool is_answer) {
  constexpr std::string_view kMailbox = "hostmaster";
  const Host host = {{}, server};
  PutPointer(asked_domain_at_);
  PutHead(is_answer ? kAnswers : kAuthorities, Type::kSoa,
          SizeOfLabels(host) + 2 + 1 + kMailbox.size() + 2 + 20);
  PutLabelsOf(host);
  PutPointer(asked_domain_at_);
  PutLabels(kMailbox);
  PutPointer(asked_domain_at_);
  // Only the last number has an effect: how long a missing name is cached. The others are for
  // secondary servers.
  for (const uint32_t value : {1U, 3600U, 600U, 86400U, ttl_}) Put32(value);
}

void Answer::AddAddressOfTarget(const Host& target, size_t name_at) {
  if (name_at == 0) PutLabelsOf(target);
  PutPointer(name_at == 0 ? target_domain_at_ : name_at);
  PutIp(kAdditions, target.address);
}

size_t Answer::Finish(Code code, bool is_truncated) {
  limit_ += edns_size_;
  if (query_.has_edns) PutEdns(code);
  size_t flags = kIsAnswer | (static_cast<size_t>(code) & 0xf) | (is_truncated ? kIsTruncated : 0) |
                 (query_.flags & (kOperation | kRecursionDesired | kCheckingDisabled));
  // Set RA, because dnsmasq caches only responses that have it. Recursion would add nothing.
  if (!domain_.empty()) flags |= kRecursionAvailable;
  if (code == Code::kNoError || code == Code::kNoSuchName) flags |= kIsAuthoritative;
  const size_t size = size_;
  size_ = 0;
  Put16({query_.id, flags, query_.question.empty() ? 0U : 1U, counts_[kAnswers],
         counts_[kAuthorities], counts_[kAdditions]});
  return size;
}

void Answer::Put(const void* bytes, size_t size) {
  MUSTER_CHECK(size <= room());
  if (size != 0) std::memcpy(out_ + size_, bytes, size);
  size_ += size;
}

void Answer::Put16(std::initializer_list<size_t> values) {
  MUSTER_CHECK(2 * values.size() <= room());
  for (const size_t value : values) {
    out_[size_++] = static_cast<uint8_t>(value >> 8);
    out_[size_++] = static_cast<uint8_t>(value);
  }
}

void Answer::PutLabels(std::string_view text) {
  MUSTER_CHECK(1 + text.size() <= room());
  uint8_t* length = out_ + size_;
  uint8_t* next = length + 1;
  *length = 0;
  for (const char c : text) {
    if (c == '.') {
      length = next++;
      *length = 0;
    } else {
      *next++ = static_cast<uint8_t>(absl::ascii_tolower(static_cast<unsigned char>(c)));
      ++*length;
    }
  }
  size_ += 1 + text.size();
}

void Answer::PutLabelsOf(const Host& host) {
  if (!host.labels.empty()) {
    PutLabels(host.labels);
    return PutLabels("node");
  }
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::array<char, 32> hex;
  size_t size = 0;
  for (const uint8_t byte : IpOf(host.address)) {
    hex[size++] = kDigits[byte >> 4];
    hex[size++] = kDigits[byte & 0xf];
  }
  PutLabels({hex.data(), size});
  PutLabels("addr");
}

void Answer::PutHead(Section section, Type type, size_t data_size) {
  ++counts_[section];
  Put16({static_cast<size_t>(type), ns_c_in, ttl_ >> 16, ttl_ & 0xffff, data_size});
}

void Answer::PutIp(Section section, const Address& address) {
  const std::span<const uint8_t> ip = IpOf(address);
  PutHead(section, ip.size() == 4 ? Type::kA : Type::kAaaa, ip.size());
  Put(ip.data(), ip.size());
}

void Answer::PutEdns(Code code) {
  ++counts_[kAdditions];
  Put("", 1);
  Put16({static_cast<size_t>(Type::kOpt), kMaxQuery, static_cast<size_t>(code) >> 4 << 8,
         query_.wants_dnssec ? kDnssecOk : 0U, edns_size_ - 11});
  if (error_.kind == ExtendedError::kNone) return;
  Put16({kExtendedErrorOption, 2 + error_.text.size(), error_.kind});
  Put(error_.text.data(), error_.text.size());
}

}  // namespace muster::dns
