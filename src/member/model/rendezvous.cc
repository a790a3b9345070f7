#include "src/member/model/rendezvous.h"

#include <tuple>

#include "src/base/hash.h"

namespace muster::model {

// Never change how the numbers are drawn: agents of different releases must name the same owner.

Rendezvous::Rendezvous(std::string_view key) {
  Digest digest;
  digest.Add(key);
  key_ = digest.value();
}

void Rendezvous::Add(const Candidate& candidate) {
  uint64_t drawn = HashCombine(candidate.member.Hash(key_), candidate.port);
  if (candidate.ip.is_set()) {
    Digest ip;
    ip.Add(candidate.ip);
    drawn = HashCombine(drawn, ip.value());
  }
  // Two candidates with the same number are ordered by their ids.
  if (owner_ && std::tie(drawn, candidate) <= std::tie(highest_, *owner_)) return;
  highest_ = drawn;
  owner_ = candidate;
}

}  // namespace muster::model
