#pragma once

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <resolv.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/check.h"
#include "src/dns/names.h"

// A table of names, and a client's side of the messages. It shares no code with src/dns.

namespace muster::dns::testing {

using Bytes = std::vector<uint8_t>;
using Texts = std::vector<std::string>;

class Table : public Names {
 public:
  using Map = std::map<std::string, std::vector<Instance>, std::less<>>;

  // Instances on 10.1.0.0 and above, whose members have no name.
  static std::vector<Instance> Many(uint32_t count) {
    std::vector<Instance> many;
    many.reserve(count);
    for (uint32_t i = 0; i < count; ++i) many.push_back({"", Address::V4(0x0a010000 + i, 80)});
    return many;
  }

  Found FindService(std::string_view name, std::string_view tag, Reach reach) override {
    last_reach = reach;
    Found found = Find(services, name);
    if (tag.empty()) return found;
    found.instances = {};
    found.is_suffix = false;
    for (const auto& [value, map] : tagged) {
      if (value == tag) found.instances = Find(map, name).instances;
      found.is_suffix |= IsBelow(value, tag) && map.contains(name);
    }
    return found;
  }
  Found FindMember(std::string_view name) override { return Find(members, name); }

  State state = State::kSure;
  std::string why;
  Map services;
  std::map<std::string, Map, std::less<>> tagged;  // by tag
  Map members;
  Reach last_reach;

 private:
  static bool IsBelow(std::string_view name, std::string_view end) {
    return name.size() > end.size() && name.ends_with(end) &&
           name[name.size() - end.size() - 1] == '.';
  }
  Found Find(const Map& map, std::string_view name) const {
    Found found = {.state = state, .why = why};
    for (const auto& [other, instances] : map) {
      if (other == name) found.instances = instances;
      found.is_known |= other == name;
      found.is_suffix |= IsBelow(other, name);
    }
    return found;
  }
};

inline void Append16(Bytes* bytes, std::initializer_list<size_t> values) {
  for (const size_t value : values) {
    bytes->push_back(static_cast<uint8_t>(value >> 8));
    bytes->push_back(static_cast<uint8_t>(value));
  }
}

// `name` can have the escapes of zone files. An `edns_size` of 0 means no EDNS.
inline Bytes QueryFor(const std::string& name, size_t type, size_t edns_size = 0, size_t id = 7) {
  Bytes bytes;
  Append16(&bytes, {id, 0x0100, 1, 0, 0, edns_size == 0 ? 0U : 1U});
  std::array<uint8_t, NS_MAXCDNAME> packed = {};
  const int size = dn_comp(name.c_str(), packed.data(), packed.size(), nullptr, nullptr);
  MUSTER_CHECK(size > 0);
  bytes.insert(bytes.end(), packed.begin(), packed.begin() + size);
  Append16(&bytes, {type, ns_c_in});
  if (edns_size == 0) return bytes;
  bytes.push_back(0);
  Append16(&bytes, {ns_t_opt, edns_size, 0, 0, 0});
  return bytes;
}

struct Record {
  std::string name;
  uint32_t ttl = 0;
  // A and AAAA: "10.0.0.1"; SRV: "80 TARGET"; NS: "NS NAME"; SOA: "SOA SERVER MINIMUM".
  std::string data;
};

// An answer, as libresolv reads it. The process ends if any part of it is malformed.
struct Reply {
  explicit Reply(std::span<const uint8_t> message) : bytes(message.begin(), message.end()) {
    ns_msg parsed;
    MUSTER_CHECK(ns_initparse(bytes.data(), static_cast<int>(bytes.size()), &parsed) == 0);
    id = ns_msg_id(parsed);
    flags = ns_get16(&bytes[2]);
    MUSTER_CHECK((flags & 0x8000) != 0);
    code = flags & 0xf;
    is_cut = (flags & 0x0200) != 0;
    for (const ns_sect section : {ns_s_qd, ns_s_an, ns_s_ns, ns_s_ar}) {
      for (int i = 0; i < ns_msg_count(parsed, section); ++i) {
        ns_rr record;
        MUSTER_CHECK(ns_parserr(&parsed, section, i, &record) == 0);
        if (section == ns_s_qd) continue;
        if (record.type == ns_t_opt) {
          ReadEdns(record);
          continue;
        }
        auto& list = section == ns_s_an ? answers : section == ns_s_ns ? authorities : additions;
        list.push_back({record.name, record.ttl, DataOf(record)});
      }
    }
  }

  Texts InOrder() const {
    Texts texts;
    for (const Record& record : answers) texts.push_back(record.data);
    return texts;
  }
  Texts Sorted() const {
    Texts texts = InOrder();
    std::sort(texts.begin(), texts.end());
    return texts;
  }
  // "NAME ADDRESS", sorted.
  Texts Additions() const {
    Texts texts;
    for (const Record& record : additions) texts.push_back(record.name + " " + record.data);
    std::sort(texts.begin(), texts.end());
    return texts;
  }

  Bytes bytes;
  unsigned id = 0;
  unsigned flags = 0;
  unsigned code = 0;  // with the bits of EDNS
  bool is_cut = false;
  bool has_edns = false;
  unsigned edns_flags = 0;
  std::string extended_error;  // "CODE TEXT"
  std::vector<Record> answers;
  std::vector<Record> authorities;
  std::vector<Record> additions;

 private:
  void ReadEdns(const ns_rr& record) {
    has_edns = true;
    code |= record.ttl >> 24 << 4;
    edns_flags = record.ttl & 0xffffff;
    if (record.rdlength == 0) return;
    MUSTER_CHECK(ns_get16(record.rdata) == 15 && ns_get16(record.rdata + 2) + 4 == record.rdlength);
    extended_error = std::to_string(ns_get16(record.rdata + 4)) + " " +
                     std::string(record.rdata + 6, record.rdata + record.rdlength);
  }

  std::string TakeName(const uint8_t** at) const {
    std::array<char, NS_MAXDNAME> name;
    const int size =
        dn_expand(bytes.data(), bytes.data() + bytes.size(), *at, name.data(), name.size());
    MUSTER_CHECK(size > 0);
    *at += size;
    return name.data();
  }

  std::string DataOf(const ns_rr& record) const {
    const uint8_t* at = record.rdata;
    std::string text;
    if (record.type == ns_t_srv) {
      at += 6;
      const std::string target = TakeName(&at);
      MUSTER_CHECK(record.rdlength == 6 + target.size() + 2);  // not compressed
      text = std::to_string(ns_get16(record.rdata + 4)) + " " + target;
    } else if (record.type == ns_t_ns) {
      text = "NS " + TakeName(&at);
    } else if (record.type == ns_t_soa) {
      text = "SOA " + TakeName(&at);
      TakeName(&at);
      text += " " + std::to_string(ns_get32(at + 16));
      at += 20;
    } else {
      MUSTER_CHECK(record.type == ns_t_a || record.type == ns_t_aaaa);
      std::array<char, INET6_ADDRSTRLEN> ip;
      text = inet_ntop(record.type == ns_t_a ? AF_INET : AF_INET6, at, ip.data(), ip.size());
      at += record.type == ns_t_a ? 4 : 16;
    }
    MUSTER_CHECK(at == record.rdata + record.rdlength);
    return text;
  }
};

}  // namespace muster::dns::testing
