// An abstract model of the rule that ends the initial synchronization
// (src/core/events/CATCH_UP.md). It explores every order of comparisons and restarts, on every
// connected network of four hosts. Only host 0 starts with the value.
// tests/sim/blocked_links_test.cc tests the implementation.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "gtest/gtest.h"

namespace muster::sync_model {
namespace {

constexpr size_t kHosts = 4;
constexpr uint32_t kAllHosts = (1U << kHosts) - 1;
constexpr uint32_t Bit(size_t host) { return 1U << host; }

enum class Rule : uint8_t {
  kDirectMatches,    // a host must compare its data with every other host
  kSkipUnreachable,  // it must do so only with the hosts that it can reach
  kRelayedMatches,   // after a comparison, it also counts the matches of its peer
  kRelayedEarly,     // the same, but already before it has fetched the peer's data
};

// The set of neighbors of each host.
using Network = std::array<uint32_t, kHosts>;
constexpr Network kChain = {0b0010, 0b0101, 0b1010, 0b0100};
constexpr Network kTwoTiers = {0b0110, 0b1001, 0b1001, 0b0110};

struct Host {
  uint32_t matched = 0;  // includes the host itself
  bool has_value = false;
  bool is_complete = false;
};
using State = std::array<Host, kHosts>;

class Model {
 public:
  Model(Rule rule, const Network& network) : rule_(rule), network_(network) {}

  // Returns whether each host that claims to be synchronized has the value, in all reachable
  // states.
  bool IsSafe() const {
    std::vector<bool> seen(size_t{1} << (kHosts * kBitsPerHost));
    std::vector<State> open;
    const auto visit = [&](const State& state) {
      const size_t key = KeyOf(state);
      if (!seen[key]) open.push_back(state);
      seen[key] = true;
    };
    for (visit(Initial()); !open.empty();) {
      const State state = open.back();
      open.pop_back();
      for (size_t host = 0; host < kHosts; ++host) {
        if (IsWhole(state, host) && !state[host].has_value) return false;
        visit(Complete(state, host));
        visit(Restart(state, host));
        for (size_t peer = 0; peer < kHosts; ++peer) {
          if ((network_[host] & Bit(peer)) == 0) continue;
          visit(Compare(state, host, peer));
          if (rule_ == Rule::kRelayedEarly) visit(CountMatchesOf(state, host, peer));
        }
      }
    }
    return true;
  }

  // Returns whether all hosts become synchronized. Without restarts, no step undoes or prevents
  // another, so all fair orders end in the same state, and one order is enough.
  bool IsLive() const {
    State state = Initial();
    for (size_t before = 0; before != KeyOf(state);) {
      before = KeyOf(state);
      for (size_t host = 0; host < kHosts; ++host) {
        state = Complete(state, host);
        for (size_t peer = 0; peer < kHosts; ++peer) {
          if ((network_[host] & Bit(peer)) != 0) state = Compare(state, host, peer);
        }
      }
    }
    return std::ranges::all_of(state, &Host::is_complete);
  }

 private:
  static constexpr size_t kBitsPerHost = kHosts + 2;

  static State Initial() {
    State state;
    for (size_t host = 0; host < kHosts; ++host) state[host] = {Bit(host), host == 0, false};
    return state;
  }
  static size_t KeyOf(const State& state) {
    size_t key = 0;
    for (const Host& host : state) {
      key = key << kBitsPerHost | host.matched << 2 | (host.has_value ? 2U : 0U) |
            (host.is_complete ? 1U : 0U);
    }
    return key;
  }

  bool IsWhole(const State& state, size_t host) const {
    const uint32_t needed = rule_ == Rule::kSkipUnreachable ? network_[host] : kAllHosts;
    return (state[host].matched & needed) == needed;
  }

  State Complete(State state, size_t host) const {
    if (IsWhole(state, host)) state[host] = {kAllHosts, state[host].has_value, true};
    return state;
  }
  // The value is on disk, but the matches are not.
  static State Restart(State state, size_t host) {
    state[host] = {Bit(host), state[host].has_value, false};
    return state;
  }
  static State CountMatchesOf(State state, size_t host, size_t peer) {
    state[host].matched |= state[peer].matched;
    return state;
  }
  State Compare(State state, size_t host, size_t peer) const {
    state[host].has_value = state[host].has_value || state[peer].has_value;
    state[host].matched |= Bit(peer);
    if (state[peer].is_complete) state[host] = {kAllHosts, state[host].has_value, true};
    return rule_ >= Rule::kRelayedMatches ? CountMatchesOf(state, host, peer) : state;
  }

  Rule rule_;
  Network network_;
};

std::vector<Network> ConnectedNetworks() {
  std::vector<Network> networks;
  for (uint32_t links = 0; links < Bit(kHosts * (kHosts - 1) / 2); ++links) {
    Network network = {};
    size_t link = 0;
    for (size_t a = 0; a < kHosts; ++a) {
      for (size_t b = 0; b < a; ++b) {
        if ((links & Bit(link++)) == 0) continue;
        network[a] |= Bit(b);
        network[b] |= Bit(a);
      }
    }
    uint32_t reached = Bit(0);
    for (size_t step = 0; step < kHosts * kHosts; ++step) {
      if ((reached & Bit(step % kHosts)) != 0) reached |= network[step % kHosts];
    }
    if (reached == kAllHosts) networks.push_back(network);
  }
  return networks;
}

TEST(InitialSyncModel, RelayedMatchesAreSafeAndLiveOnEveryConnectedNetwork) {
  const std::vector<Network> networks = ConnectedNetworks();
  ASSERT_EQ(networks.size(), 38U);
  for (const Network& network : networks) {
    const Model model(Rule::kRelayedMatches, network);
    EXPECT_TRUE(model.IsSafe()) << testing::PrintToString(network);
    EXPECT_TRUE(model.IsLive()) << testing::PrintToString(network);
  }
}

TEST(InitialSyncModel, DirectMatchesNeverCompleteIfEachHostLacksALink) {
  EXPECT_FALSE(Model(Rule::kDirectMatches, kTwoTiers).IsLive());
  EXPECT_FALSE(Model(Rule::kDirectMatches, kChain).IsLive());
}

TEST(InitialSyncModel, SkippingUnreachableHostsConfirmsAnIncompleteSet) {
  EXPECT_FALSE(Model(Rule::kSkipUnreachable, kChain).IsSafe());
}

TEST(InitialSyncModel, RelayedMatchesMustWaitForThePeersData) {
  EXPECT_FALSE(Model(Rule::kRelayedEarly, kChain).IsSafe());
}

}  // namespace
}  // namespace muster::sync_model
