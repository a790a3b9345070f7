#include "src/member/model/ring.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace muster::model {
namespace {

OwnerCandidate PlaceAt(const std::string& name, const std::string& zone,
                       const char* address = "10.0.0.1:80") {
  return OwnerCandidate::Of(name, zone, *Address::Parse(address));
}

// Each name and each zone is one letter.
std::string OwnersAmong(const std::string& key, const std::string& names, const std::string& zones,
                        size_t count) {
  std::vector<OwnerCandidate> places(names.size());
  for (size_t i = 0; i < names.size(); ++i) places[i] = PlaceAt({names[i]}, {zones[i]});
  std::string owners;
  for (const size_t index : FindOwners(key, places, count)) owners += names[index];
  return owners;
}

TEST(RingTest, MatchesTheTestVectorsInTheManual) {
  const std::vector<const char*> addresses = {"10.0.0.1:80", "10.0.0.1:81", "10.0.0.2:80"};
  const std::vector instances = {PlaceAt("a", "", addresses[0]), PlaceAt("a~1f", "", addresses[1]),
                                 PlaceAt("a", "", addresses[2])};
  const std::string vectors[][4] = {{"user:7", "eabcd", "eabdc", "10.0.0.1:81"},
                                    {"user:8", "deabc", "daebc", "10.0.0.2:80"},
                                    {"job", "edbca", "ebdca", "10.0.0.2:80"},
                                    {"\u00e9", "bedca", "bedca", "10.0.0.1:80"}};
  for (const auto& [key, plain, zoned, instance] : vectors) {
    EXPECT_EQ(OwnersAmong(key, "edcba", "xxxxx", 9), plain);
    EXPECT_EQ(OwnersAmong(key, "abcde", "xxxyy", 5), zoned);
    const std::vector<size_t> owners = FindOwners(key, instances, 2);
    ASSERT_EQ(owners.size(), 1u);
    EXPECT_EQ(addresses[owners[0]], instance);
  }
  EXPECT_EQ(OwnersAmong("k", "", "", 2), "");
}

TEST(RingTest, ReplicasAreInDifferentZonesAndOnlyThoseOfAGoneMemberMove) {
  const std::string names = "abcdefgh", zones = "xxxxyyyz";
  for (size_t i = 0; i < 2000; ++i) {
    const size_t count = 1 + i % 5, gone = i % names.size();
    const std::string key = std::to_string(i);
    const std::string after = OwnersAmong(key, std::string(names).erase(gone, 1),
                                          std::string(zones).erase(gone, 1), count);
    std::set<char> used;
    for (const char owner : OwnersAmong(key, names, zones, count)) {
      used.insert(zones[names.find(owner)]);
      EXPECT_TRUE(owner == names[gone] || after.contains(owner)) << key;
    }
    EXPECT_EQ(used.size(), std::min<size_t>(count, 3)) << key;
  }
}

}  // namespace

}  // namespace muster::model
