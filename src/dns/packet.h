#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string_view>

#include "src/base/address.h"

// Parses and serializes DNS messages (RFC 1035, and RFC 6891 for EDNS) without allocating memory.

namespace muster::dns {

inline constexpr size_t kMaxLabel = 63;
inline constexpr size_t kMaxName = 253;  // the longest DNS name as text, without a trailing dot
inline constexpr size_t kMaxQuery = 2048;
inline constexpr size_t kMaxMessage = 65535;

enum class Transport : uint8_t { kUdp, kTcp };

enum class Type : uint16_t {
  kA = 1,
  kNs = 2,
  kSoa = 6,
  kAaaa = 28,
  kSrv = 33,
  kOpt = 41,
  kChangesOfZone = 251,  // an incremental zone transfer (IXFR)
  kWholeZone = 252,      // a full zone transfer (AXFR)
  kAny = 255,
};

enum class Code : uint8_t {
  kNoError = 0,
  kFormatError = 1,
  kServerFailure = 2,
  kNoSuchName = 3,
  kUnknownOperation = 4,
  kRefused = 5,
  kBadVersion = 16,
};

// An Extended DNS Error (RFC 8914). It is sent only to clients that use EDNS.
struct ExtendedError {
  enum Kind : uint8_t { kNone = 0, kStale = 3, kNotReady = 14, kNotAuthoritative = 20 };
  Kind kind = kNone;
  std::string_view text = {};
};

struct Query {
  // Parses a DNS query. Returns nullopt if the message must be ignored, because it is a response or
  // is shorter than a DNS header. Other problems set `error`. The result points into `bytes`.
  static std::optional<Query> Parse(std::span<const uint8_t> bytes);

  // Returns the queried name in lower case, with dots between labels. A literal dot inside a label
  // is replaced by a NUL byte, so that it cannot be mistaken for a separator.
  std::string_view name() const { return {text.data(), text_size}; }

  Code error = Code::kNoError;  // the response code for a malformed or unsupported query
  uint16_t id = 0;
  uint16_t flags = 0;
  std::span<const uint8_t> question;  // the raw question section; empty if it is malformed
  Type type = Type::kA;
  bool has_edns = false;
  bool wants_dnssec = false;
  size_t udp_size = 512;  // the size of the largest UDP response that the client accepts
  std::array<char, kMaxName + 1> text;
  size_t text_size = 0;
};

// A host that a DNS record points to. Its name is `labels` followed by ".node.DOMAIN". If `labels`
// is empty, the name is the IP address in hexadecimal, followed by ".addr.DOMAIN".
struct Host {
  std::string_view labels;
  Address address;
  uint16_t weight = 1;  // the weight of the SRV record that points to this host
};

// Serializes one DNS response into the caller's buffer. The caller must add records in section
// order (answer, authority, additional), ensure that each fits into room(), and then call Finish().
// An otherwise empty response always has room for one SOA and one NS record.
class Answer {
 public:
  // `out` must hold kMaxMessage bytes, and `domain` must be a suffix of the query's name.
  Answer(const Query& query, Transport transport, const ExtendedError& error,
         std::string_view domain, uint32_t ttl, uint8_t* out);

  size_t room() const { return limit_ - size_; }
  // Returns whether a name written `more` bytes after the current end of the response could be the
  // target of a DNS compression pointer, whose offset has only 14 bits.
  bool CanPointAhead(size_t more) const { return size_ + more < 0x4000; }

  static size_t SizeOfAddress(const Address& address) { return address.is_v4() ? 16 : 28; }
  size_t SizeOfService(const Host& target) const;
  // Returns the encoded size of the host's name without the domain. An address record grows by this
  // much if it cannot use a compression pointer to the name in the SRV record.
  static size_t SizeOfLabels(const Host& host);

  // AddAddress(), AddService() and AddNameServer() each add a record to the answer section.
  void AddAddress(const Address& address);
  // Adds an SRV record, and returns the offset of the target's name for AddAddressOfTarget().
  size_t AddService(const Host& target);
  void AddNameServer(const Address& server);
  // Adds the SOA to the answer section if `is_answer` is true, or else to the authority section.
  void AddSoa(const Address& server, bool is_answer);
  // Adds the A or AAAA record of an SRV target to the additional section. Pass the result of
  // AddService() as `name_at` to refer to the name with a compression pointer, or 0 to repeat the
  // name.
  void AddAddressOfTarget(const Host& target, size_t name_at);

  // Completes the response, and returns its size in bytes.
  size_t Finish(Code code, bool is_truncated = false);

 private:
  enum Section : uint8_t { kAnswers, kAuthorities, kAdditions };

  void Put(const void* bytes, size_t size);
  void Put16(std::initializer_list<size_t> values);
  void Put32(uint32_t value) { Put16({value >> 16, value & 0xffff}); }
  void PutPointer(size_t to) { Put16({0xc000 | to}); }
  void PutLabels(std::string_view text);
  void PutLabelsOf(const Host& host);
  // Writes a record's type, class, TTL and data length.
  void PutHead(Section section, Type type, size_t data_size);
  void PutIp(Section section, const Address& address);
  void PutEdns(Code code);

  const Query& query_;
  const std::string_view domain_;
  const uint32_t ttl_;
  uint8_t* const out_;
  ExtendedError error_;
  size_t edns_size_ = 0;
  size_t limit_ = 0;
  size_t size_ = 0;
  // The offsets in the response at which the domain appears, as targets for compression pointers:
  // in the question section, and in the first SRV record (0 until that record is written).
  size_t asked_domain_at_ = 0;
  size_t target_domain_at_ = 0;
  std::array<uint16_t, 3> counts_ = {};
};

}  // namespace muster::dns
