#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "src/base/strings.h"

namespace muster {
namespace {

TEST(Utf8, EveryLengthOfCharacter) {
  for (const char* text : {"", "plain", "\x7f", "\xc2\x80", "\xe2\x82\xac", "\xf0\x9f\x90\x98"}) {
    EXPECT_TRUE(IsUtf8(text)) << text;
  }
  EXPECT_TRUE(IsUtf8(std::string(1, '\0')));
  EXPECT_EQ(DecodeUtf8("\xe2\x82\xac!").value, 0x20acu);
  EXPECT_EQ(DecodeUtf8("\xe2\x82\xac!").length, 3u);
}

TEST(Utf8, WhatIsNotValid) {
  for (const char* text : {"\x80", "a\xff", "\xc3", "\xc3(", "\xc0\xaf", "\xe2\x82", "\xe0\x80\x80",
                           "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xf8\x88\x80\x80\x80"}) {
    EXPECT_FALSE(IsUtf8(text)) << testing::PrintToString(text);
  }
}

TEST(Utf8, ACharacterIsCheckedAtAnyPosition) {
  for (size_t before = 0; before <= 24; ++before) {
    for (size_t after = 0; after <= 9; ++after) {
      const std::string start(before, 'a'), end(after, 'z');
      EXPECT_TRUE(IsUtf8(absl::StrCat(start, "\xe2\x82\xac", end))) << before;
      EXPECT_FALSE(IsUtf8(absl::StrCat(start, "\xe2\x82", end))) << before;
    }
  }
}

}  // namespace
}  // namespace muster
