#include "src/agent/start/preparation.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <array>
#include <cstdio>
#include <string>
#include <vector>

#include "tests/testing/certificates.h"
#include "tests/testing/error_parts.h"
#include "tests/testing/temp_folder.h"

namespace muster::agent {
namespace {

class HttpFilesTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(MakeTestCertificate(folder_.path(), "good", "127.0.0.1"));
    ASSERT_TRUE(MakeTestCertificate(folder_.path(), "other", "127.0.0.1"));
  }
  // Expects a usage error with what failed, the fact and the remedy.
  static void ExpectRefusal(const absl::Status& status, const std::string& part) {
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << part;
    const std::string text = PartsOf(status);
    EXPECT_NE(text.find(part), std::string::npos) << text;
    const size_t second = text.find('\n');
    ASSERT_NE(second, std::string::npos) << text;
    const size_t third = text.find('\n', second + 1);
    ASSERT_NE(third, std::string::npos) << text;
    EXPECT_GT(text.size(), third + 1) << "no remedy: " << text;
  }

  const TempFolder folder_;
};

TEST_F(HttpFilesTest, TheFilesAreRead) {
  HttpSettings settings;
  EXPECT_TRUE(ReadHttpAccess(settings)->tokens.empty());
  EXPECT_EQ(ReadHttpAccess(settings)->certificate, nullptr);
  settings.tokens_file = folder_.Write("tokens", "use u-0123456789abcdef\n");
  settings.certificate_file = folder_ / "good.crt";
  settings.key_file = folder_ / "good.key";
  settings.hosts = {"web-1"};
  const absl::StatusOr<api::HttpAccess> access = ReadHttpAccess(settings);
  ASSERT_TRUE(access.ok()) << access.status();
  EXPECT_EQ(access->hosts, settings.hosts);
  EXPECT_EQ(access->tokens.RightOf("u-0123456789abcdef"), api::Right::kUse);
  EXPECT_NE(access->certificate, nullptr);
}

TEST_F(HttpFilesTest, WrongFilesAreRefusedWithoutBeingShown) {
  const auto refuse_tokens = [](const std::string& path, const std::string& part) {
    HttpSettings settings;
    settings.tokens_file = path;
    const absl::Status status = ReadHttpAccess(settings).status();
    ExpectRefusal(status, part);
    EXPECT_NE(status.message().find("--http-tokens " + path), absl::string_view::npos) << status;
    EXPECT_EQ(status.message().find("hunter2"), absl::string_view::npos) << status;
  };
  const std::string good = "read hunter2-hunter2-hunter2\n";
  refuse_tokens(folder_.Write("open", good, 0644), "every user of this host can read");
  refuse_tokens(folder_.Write("writable", good, 0602),
                "every user of this host can read or change");
  refuse_tokens(folder_.Write("bad", good + "hunter2"), "line 2");
  refuse_tokens(folder_.Write("huge", std::string(65 * 1024, '\n')), "at most 65536 bytes");
  refuse_tokens(folder_ / "huge", "check that this is the correct file, or shorten it");
  refuse_tokens(folder_ / "none", "No such file");
  refuse_tokens(folder_.path(), "");

  const std::string good_key = folder_ / "good.key";
  for (const auto& [certificate, key, part] : std::vector<std::array<std::string, 3>>{
           {folder_ / "none", good_key, "No such file"},
           {folder_.Write("empty", ""), good_key, "no certificate"},
           {folder_ / "good.crt", folder_ / "none", "No such file"},
           {folder_ / "good.crt", folder_.Write("empty", ""), "cannot be used"},
           {folder_ / "good.crt", folder_ / "other.key", "does not match"},
           {folder_ / "good.crt", folder_.Write("open.key", "key", 0644),
            "every user of this host"}}) {
    HttpSettings settings;
    settings.certificate_file = certificate;
    settings.key_file = key;
    ExpectRefusal(ReadHttpAccess(settings).status(), part);
  }
}

class DatastoreSourceTest : public testing::Test {
 protected:
  void Write(const std::string& text) { folder_.Write("store.url", text); }
  std::string Refusal() {
    const absl::StatusOr<store::DatastoreUrl> url = ReadDatastoreFile(path_);
    EXPECT_EQ(url.status().code(), absl::StatusCode::kInvalidArgument);
    EXPECT_NE(url.status().ToString().find(path_), std::string::npos) << url.status();
    return url.status().ToString();
  }
  const TempFolder folder_;
  const std::string path_ = folder_ / "store.url";
};

TEST_F(DatastoreSourceTest, WhiteSpaceAroundTheUrlMeansNothing) {
  Write("  redis://:hunter2@10.0.0.9/3\n\n");
  const absl::StatusOr<store::DatastoreUrl> url = ReadDatastoreFile(path_);
  ASSERT_TRUE(url.ok()) << url.status();
  EXPECT_EQ(url->kind, "redis");
  EXPECT_EQ(url->text, "redis://:hunter2@10.0.0.9/3");
  EXPECT_EQ(url->shown, "redis://:***@10.0.0.9:6379/3");
}

TEST_F(DatastoreSourceTest, WhatIsNoUrlIsRefusedWithoutBeingShown) {
  for (const char* text :
       {"", "hunter2", "redis://u:hunter2@", "none none", "mysql://hunter2@h/"}) {
    Write(text);
    EXPECT_EQ(Refusal().find("hunter2"), std::string::npos) << text;
  }
  Write(std::string(4097, 'x'));
  EXPECT_NE(Refusal(), "");
  std::remove(path_.c_str());
  EXPECT_NE(Refusal(), "");
}

TEST_F(DatastoreSourceTest, AFileThatCannotBeReadIsRefused) {
  const absl::StatusOr<store::DatastoreUrl> folder = ReadDatastoreFile(folder_.path());
  EXPECT_EQ(folder.status().code(), absl::StatusCode::kInvalidArgument);
  // A pipe is refused too: reading it could block.
  ASSERT_EQ(mkfifo(path_.c_str(), 0600), 0);
  EXPECT_NE(Refusal().find("it must be a regular file"), std::string::npos);
}

TEST_F(DatastoreSourceTest, TheFileIsReadAnewEachTime) {
  Settings settings;
  settings.datastore_file = path_;
  Write("redis://:old@10.0.0.9");
  ASSERT_TRUE(FindDatastore(settings).ok());
  const store::UrlSource source = DatastoreSource(settings);
  ASSERT_TRUE(source);
  Write("redis://:new@10.0.0.9");
  const absl::StatusOr<store::DatastoreUrl> url = source();
  ASSERT_TRUE(url.ok()) << url.status();
  EXPECT_EQ(url->text, "redis://:new@10.0.0.9");
  std::remove(path_.c_str());
  EXPECT_EQ(source().status().code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(source().status().ToString().find('\n'), std::string::npos);
}

TEST_F(DatastoreSourceTest, WithoutAFileTheUrlHoldsForEver) {
  Settings settings;
  const std::string place = "sqlite:/srv/presence.db";
  settings.datastore = {.kind = "sqlite", .text = place, .shown = place};
  const absl::StatusOr<store::DatastoreUrl> url = FindDatastore(settings);
  ASSERT_TRUE(url.ok());
  EXPECT_EQ(*url, settings.datastore);
  EXPECT_FALSE(DatastoreSource(settings));
}

}  // namespace
}  // namespace muster::agent
