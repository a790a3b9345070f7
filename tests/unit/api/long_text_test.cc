#include "src/api/http/long_text.h"

#include <gtest/gtest.h>

#include <string>

#include "src/api/http/shared_blocks.h"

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

TEST(LongText, ListsShareTheBlocksInWhichTheyAreEqual) {
  SharedBlocks blocks;
  const auto list_from = [&blocks](int first) {
    ItemList items(&blocks);
    for (int i = first; i < 2000; ++i) items.Add(std::to_string(i) + std::string(1000, '0'));
    return items.AsReply().body;
  };
  absl::Cord whole = list_from(0);
  const size_t of_one = blocks.size();
  EXPECT_GT(of_one, 10u);
  absl::Cord again = list_from(0), shorter = list_from(7);
  EXPECT_EQ(again, whole);
  EXPECT_LE(blocks.size(), of_one + 1);
  whole.Clear(), again.Clear(), shorter.Clear();
  EXPECT_EQ(blocks.size(), 0u);
}

// It ends wherever the list does, so it can be much longer than the others.
TEST(LongText, ListsShareTheirLastBlockToo) {
  SharedBlocks blocks;
  const auto list = [&blocks] {
    ItemList items(&blocks);
    items.Add(std::string(1000, '1'));
    return items.AsReply().body;
  };
  const absl::Cord one = list(), other = list();
  EXPECT_EQ(one, "[" + std::string(1000, '1') + "]\n");
  EXPECT_EQ(other, one);
  EXPECT_EQ(blocks.size(), 1u);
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
