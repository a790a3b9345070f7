#include "src/model/json_text.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace muster::model {
namespace {

struct EveryFieldType {
  IfSet<int64_t> weight;
  std::optional<bool> flag;
  TextOrNull address;
  StringMap tags;
  std::vector<std::vector<std::string>> lists;
  MUSTER_JSON_FIELDS(weight, flag, address, tags, lists)
};

TEST(AppendJson, WritesTheSameTextAsTheJsonLibrary) {
  const EveryFieldType filled = {-3, false, "{", {{"a\"", "\xff"}, {"", "{"}}, {{}, {"[", "\n"}}};
  for (EveryFieldType value : {EveryFieldType(), filled}) {
    std::string text;
    AppendJson(value, &text);
    EXPECT_EQ(text, DumpJson(ToJson(value)));
  }
}

}  // namespace
}  // namespace muster::model
