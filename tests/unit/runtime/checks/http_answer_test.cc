#include "src/runtime/checks/http_answer.h"

#include <gtest/gtest.h>

#include <string>

namespace muster::runtime {
namespace {

TEST(StartOfBody, SkipsTheHeaders) {
  EXPECT_EQ(StartOfBody("HTTP/1.1 503 No\r\nServer: x\r\n\r\ndb down\n"), "db down");
  EXPECT_EQ(StartOfBody("HTTP/1.0 503 No\n\ndb down"), "db down");
  EXPECT_EQ(StartOfBody("HTTP/1.1 503 No\r\nSet-Cookie: secret"), "");
}

TEST(StartOfBody, JoinsChunksEvenIfTheLastIsIncomplete) {
  const std::string head = "HTTP/1.1 503 No\r\ntransfer-ENCODING: Chunked\r\n\r\n";
  EXPECT_EQ(StartOfBody(head + "3;x=y\r\ndb \r\n4\r\ndown\r\n0\r\nTrailer: z\r\n\r\n"), "db down");
  EXPECT_EQ(StartOfBody(head + "3\r\ndb \r\nffffffffffffffff\r\ndo"), "db do");
}

TEST(StartOfBody, KeepsOneKibibyte) {
  EXPECT_EQ(StartOfBody("HTTP/1.1 503\r\n\r\n" + std::string(5000, 'x')), std::string(1024, 'x'));
}

}  // namespace
}  // namespace muster::runtime
