#include "src/api/http/long_text.h"

#include <gtest/gtest.h>

#include <string>

namespace muster::api {
namespace {

TEST(LongText, AFrameTakesItsItems) {
  const std::string frame = R"({"odd \"rows\":[]":1,"rows":[],"next":"x"})";
  ItemList items;
  EXPECT_EQ(std::string(items.PutInto(frame, "rows")), frame);
  items.Add("{}");
  items.Add("2,3");
  EXPECT_EQ(std::string(items.PutInto(frame, "rows")),
            R"({"odd \"rows\":[]":1,"rows":[{},2,3],"next":"x"})");
}

TEST(LongText, ItemsMayTakeManyBlocks) {
  ItemList items;
  std::string expected = "{\"rows\":[";
  for (int i = 0; i < 300; ++i) {
    const std::string item = "\"" + std::string(static_cast<size_t>(i) * 10, 'x') + "\"";
    items.Add(item);
    expected += (i == 0 ? "" : ",") + item;
  }
  EXPECT_EQ(std::string(items.PutInto("{\"rows\":[]}", "rows")), expected + "]}");
}

TEST(LongText, IsTakenFromTheFrontInBlocksOfAnySize) {
  std::string whole;
  for (int i = 0; i < 5000; ++i) whole += std::to_string(i);
  for (const size_t block : {size_t{1}, size_t{1000}, whole.size() + 1}) {
    absl::Cord text;
    for (size_t at = 0; at < whole.size(); at += 777) text.Append(whole.substr(at, 777));
    std::string taken;
    std::string buffer(block, '\0');
    while (const size_t size = TakeFront(&text, buffer.data(), block)) {
      taken.append(buffer, 0, size);
    }
    EXPECT_EQ(taken, whole) << block;
    EXPECT_TRUE(text.empty());
  }
}

}  // namespace
}  // namespace muster::api
