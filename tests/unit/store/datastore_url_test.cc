#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/postgresql_connection.h"
#include "src/store/datastore/presence_factory.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/datastore/redis_url.h"

namespace muster::store {
namespace {

// No error and no shown text may contain this.
constexpr char kSecret[] = "hunter2";

DatastoreUrl Parsed(const std::string& text) {
  const absl::StatusOr<DatastoreUrl> url = ParseDatastoreUrl(text);
  EXPECT_TRUE(url.ok()) << text << ": " << url.status();
  return url.ok() ? *url : DatastoreUrl();
}

RedisUrl ParsedRedis(const std::string& text) {
  EXPECT_EQ(Parsed(text).kind, "redis");
  EXPECT_EQ(Parsed(text).text, text);
  const absl::StatusOr<RedisUrl> url = RedisUrl::Parse(text);
  EXPECT_TRUE(url.ok()) << text << ": " << url.status();
  if (!url.ok()) return {};
  EXPECT_EQ(Parsed(text).shown, url->Shown());
  return *url;
}

// The fault and the remedy.
std::string Refused(const std::string& text) {
  const absl::StatusOr<DatastoreUrl> url = ParseDatastoreUrl(text);
  EXPECT_EQ(url.status().code(), absl::StatusCode::kInvalidArgument) << text;
  const std::string message(url.status().message());
  EXPECT_TRUE(HasCause(url.status(), errors::kBadDatastoreUrl)) << text;
  EXPECT_NE(Error::Of(url.status()).remedy, "") << text << ": " << message;
  EXPECT_EQ(message.find(kSecret), std::string::npos) << text << ": " << message;
  return message;
}

TEST(DatastoreUrl, None) {
  EXPECT_TRUE(Parsed("none").is_none());
  EXPECT_EQ(Parsed("none"), DatastoreUrl());
  EXPECT_FALSE(Parsed("sqlite:p").is_none());
  EXPECT_TRUE(
      Refused("nonesuch")
          .starts_with("the datastore URL has an unknown scheme; write none, sqlite:PATH, "));
  EXPECT_EQ(Parsed("none").shown, "none");
}

TEST(DatastoreUrl, Sqlite) {
  const DatastoreUrl url = Parsed("sqlite:/var/lib/my files/presence.db");
  EXPECT_EQ(url.kind, "sqlite");
  EXPECT_EQ(url.text, "sqlite:/var/lib/my files/presence.db");
  EXPECT_EQ(url.shown, "sqlite:/var/lib/my files/presence.db");
  EXPECT_EQ(Parsed("sqlite:p.db").text, "sqlite:p.db");
  EXPECT_EQ(Parsed("sqlite:///var/p.db").text, "sqlite:/var/p.db");
  EXPECT_TRUE(Refused("sqlite:a\tb").starts_with("the datastore URL contains a control character"));
  for (const char* bad : {"sqlite:", "sqlite://", "sqlite://host/p.db", "sqlite:/var/lib/",
                          "sqlite::memory:", "sqlite:/a\nb", "sqlite:///"}) {
    Refused(bad);
  }
}

TEST(DatastoreUrl, Redis) {
  RedisUrl url = ParsedRedis("redis://10.0.0.1");
  EXPECT_EQ(url.hosts.at(0).name, "10.0.0.1");
  EXPECT_EQ(url.hosts.at(0).port, 6379);
  EXPECT_EQ(url.database, 0);
  EXPECT_EQ(url.login.user + url.login.password, "");
  EXPECT_EQ(url.Shown(), "redis://10.0.0.1:6379/0");

  url = ParsedRedis("redis://ad%40min:hun%74er2%2f%3A@cache-1.example.com:7000/15");
  EXPECT_EQ(url.login.user, "ad@min");
  EXPECT_EQ(url.login.password, "hunter2/:");
  EXPECT_EQ(url.hosts.at(0).name, "cache-1.example.com");
  EXPECT_EQ(url.hosts.at(0).port, 7000);
  EXPECT_EQ(url.database, 15);
  EXPECT_EQ(url.Shown(), "redis://ad%40min:***@cache-1.example.com:7000/15");

  url = ParsedRedis("redis://:hunter2:x@host/");
  EXPECT_EQ(url.login.user, "");
  EXPECT_EQ(url.login.password, "hunter2:x");
  EXPECT_EQ(url.database, 0);
  EXPECT_EQ(url.Shown(), "redis://:***@host:6379/0");
  EXPECT_EQ(ParsedRedis("redis://hunter2@host").Shown(), "redis://***@host:6379/0");
  EXPECT_EQ(ParsedRedis("redis://user:@host").Shown(), "redis://user:@host:6379/0");
}

TEST(DatastoreUrl, RedisOverIpv6) {
  const RedisUrl url = ParsedRedis("redis://u:hunter2@[2001:db8::1]:7000/1");
  EXPECT_EQ(url.hosts.at(0).name, "2001:db8::1");
  EXPECT_EQ(url.hosts.at(0).port, 7000);
  EXPECT_EQ(url.Shown(), "redis://u:***@[2001:db8::1]:7000/1");
  EXPECT_EQ(ParsedRedis("redis://[::1]").hosts.at(0).port, 6379);
  EXPECT_EQ(ParsedRedis("redis://[fe80::1%eth0]:1").hosts.at(0).name, "fe80::1%eth0");
  EXPECT_NE(Refused("redis://::1").find("brackets"), std::string::npos);
  for (const char* bad :
       {"redis://[::1", "redis://[::1]x", "redis://[::1]6379", "redis://[host]:6379", "redis://[]",
        "redis://[::g]", "redis://[[::1]]", "redis://[127.0.0.1]"}) {
    Refused(bad);
  }
}

TEST(DatastoreUrl, RedisRefused) {
  for (const char* bad : {"redis://",
                          "redis://:6379",
                          "redis://u:hunter2@",
                          "redis://u:hunter2@/0",
                          "redis://host:0",
                          "redis://host:65536",
                          "redis://host:",
                          "redis://host:+1",
                          "redis://host:99999999999999999999",
                          "redis://u:hunter2@host:p",
                          "redis://host/x",
                          "redis://host/-1",
                          "redis://host/0/",
                          "redis://host/99999999999999",
                          "redis://host?db=1",
                          "redis://host#x",
                          "redis://ho st",
                          "redis://h%6fst",
                          "redis://u:%hunter2@host",
                          "redis://u:hunter2%@host",
                          "redis://u:hunter2%0@host",
                          "redis://u:hunter2%00@host",
                          "redis://u:hunter2\n@host",
                          "redis://a..b!/0"}) {
    Refused(bad);
  }
  Refused("redis://" + std::string(256, 'h'));
  Refused("redis://" + std::string(5000, 'h'));
}

TEST(DatastoreUrl, AnUnescapedPasswordIsNeverQuoted) {
  for (const char* bad : {"redis://u:a/hunter2@host",
                          "redis://u:a?hunter2@host",
                          "redis://u:a#hunter2@host",
                          "redis://u:a@hunter2@host",
                          "redis://u:hunter2",
                          "redis://u:/hunter2",
                          "redis://host:6379/hunter2",
                          "postgresql://u:a/hunter2@host",
                          "postgresql://u:hunter2",
                          "postgresql://u:a@hunter2@host",
                          "postgresql://u:a?hunter2@host/db",
                          "postgresql://u:a:hunter2@host/db",
                          "postgresql://host/db?password=a&hunter2",
                          "postgresql://host/db?password=a=hunter2",
                          "postgresql://host/db?password=%hunter2",
                          "postgresql://host/db?password=hunter2@x",
                          "postgresql://host/db?pass%77ord=hunter2",
                          "hunter2",
                          "hunter2://host",
                          "user:hunter2@host",
                          "REDIS://u:hunter2@host",
                          "rediss://host?sslcert=c&sslpassword=a&hunter2",
                          "redis+sentinel://host/m?sentinel_password=a@hunter2",
                          "redis+sentinel://host/m?sentinel_password=a#hunter2",
                          "redis+sentinel://host/m?sentinel_password=%hunter2",
                          "mysql://u:hunter2@host"}) {
    Refused(bad);
  }
}

TEST(DatastoreUrl, RedisWithTls) {
  EXPECT_FALSE(ParsedRedis("redis://cache").has_tls);
  const RedisUrl url = ParsedRedis("rediss://cache");
  EXPECT_TRUE(url.has_tls && url.tls.checks_name());
  EXPECT_EQ(url.Shown(), "rediss://cache:6379/0");
  EXPECT_EQ(Parsed("rediss://u:hunter2@cache:6380/2?sslpassword=hunter2&sslcert=/a.pem").shown,
            "rediss://u:***@cache:6380/2?sslcert=/a.pem&sslpassword=***");
}

TEST(DatastoreUrl, RedisWithSeveralNodes) {
  EXPECT_EQ(ParsedRedis("rediss://u:p@a,b:7000,[::1]").Shown(),
            "rediss://u:***@a:6379,b:7000,[::1]:6379/0");
  EXPECT_EQ(ParsedRedis("redis://a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p").hosts.size(), 16u);
}

TEST(DatastoreUrl, RedisWithSentinels) {
  const RedisUrl url = ParsedRedis(
      "redis+sentinel://u:p@a,b:5000,[::1]/my-main/"
      "2?sentinel_password=hunter2%26+=&sentinel_username=s");
  EXPECT_FALSE(url.has_tls);
  EXPECT_EQ(url.master, "my-main");
  EXPECT_EQ(url.sentinel_login.password, "hunter2&+=");
  EXPECT_EQ(url.Shown(),
            "redis+sentinel://u:***@a:26379,b:5000,[::1]:26379/my-main/"
            "2?sentinel_username=s&sentinel_password=***");
  EXPECT_EQ(ParsedRedis("rediss+sentinel://a/m").Shown(), "rediss+sentinel://a:26379/m/0");
}

TEST(DatastoreUrl, RedisSettingsThatCannotWork) {
  for (const auto& [text, part] :
       {std::pair{"redis://h?sslmode=require", "change redis to rediss"},
        {"rediss://h?sslmode=prefer", "not verify-full, verify-ca or require"},
        {"rediss://h?sslmode=verify-ca", "sslrootcert=FILE"},
        {"rediss://h?sslmode=require&sslrootcert=system", "remove one"},
        {"rediss://h?sslkey=k", "add sslcert=FILE"},
        {"rediss://h?sslcert=", "write sslcert=VALUE once"},
        {"rediss://h?sslcert=a&sslcert=b", "write sslcert=VALUE once"},
        {"rediss://h?ssl_ca_certs=a", "parameter 'ssl_ca_certs'; use sslmode, sslrootcert, "},
        {"rediss://h?sslpassword=a&rest=b", "unknown parameter number 2;"},
        {"rediss://h?lone", "unknown parameter number 1;"},
        {"redis://a b", "write %20"},
        {"host=h dbname=d", "unknown scheme"},
        {"redis://h?sentinel_password=hunter2", "no sentinels"},
        {"redis://a,b/m", "+sentinel://"},
        {"redis://a,", "no host name"},
        {"redis://a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q", "at most 16"},
        {"redis+sentinel://a,b", "no master name"},
        {"redis+sentinel://a,/m", "no host name"},
        {"redis+sentinel://a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q/m", "at most 16"}}) {
    EXPECT_NE(Refused(text).find(part), std::string::npos) << Refused(text);
  }
}

TEST(DatastoreUrl, Postgresql) {
  for (const char* text :
       {"postgresql://", "postgresql:///db", "postgresql://host", "postgres://host:5432/db",
        "postgresql://a:5432,b,[::1]:5433/db?target_session_attrs=any",
        "postgresql://%2Frun%2Fpostgresql/db", "postgresql://u@host/db?sslmode=require"}) {
    const DatastoreUrl url = Parsed(text);
    EXPECT_EQ(url.kind, "postgresql") << text;
    EXPECT_EQ(url.text, text);
    EXPECT_EQ(url.shown, text);
    EXPECT_TRUE(CheckPostgresqlUrl(text).ok()) << text;
    EXPECT_EQ(ShownPostgresqlUrl(text), text);
  }
  for (const char* bad :
       {"postgresql://host:x/db", "postgresql://host:0", "postgresql://[::1", "postgresql://host?x",
        "postgresql://host?=x", "postgresql://host?a=b%"}) {
    Refused(bad);
  }
}

TEST(DatastoreUrl, PostgresqlSecretsAreHidden) {
  EXPECT_EQ(Parsed("postgresql://me:hunter2@host:5432/db").shown,
            "postgresql://me:***@host:5432/db");
  EXPECT_EQ(Parsed("postgres://:hunter2@host").shown, "postgres://:***@host");
  EXPECT_EQ(Parsed("postgresql://me:@[::1]:5/db").shown, "postgresql://me:***@[::1]:5/db");
  EXPECT_EQ(Parsed("postgresql://host/db?password=hunter2").shown,
            "postgresql://host/db?password=***");
  EXPECT_EQ(
      Parsed("postgresql://u:hunter2@h?user=x&sslpassword=hunter2&sslmode=require&password=hunter2")
          .shown,
      "postgresql://u:***@h?user=x&sslpassword=***&sslmode=require&password=***");
  EXPECT_EQ(Parsed("postgresql://h?PASSWORD=hunter2&oauth_client_secret=hunter2").shown,
            "postgresql://h?PASSWORD=***&oauth_client_secret=***");
}

TEST(DatastoreUrl, SecretsUnderTheNamesOfOtherDriversAreHidden) {
  EXPECT_EQ(Parsed("postgresql://h?pwd=hunter2&pass=hunter2&authToken=hunter2&passfile=/f").shown,
            "postgresql://h?pwd=***&pass=***&authToken=***&passfile=/f");
}

TEST(DatastoreUrl, TheFullCheckNamesWhatLibpqRejects) {
  for (const auto& [query, part] :
       {std::pair{"sslmode=require&pgbouncer=true", "parameter 'pgbouncer',"},
        {"pwd=hunter2", "parameter 'pwd',"},
        {"password=a&rest=hunter2", "parameter number 2,"},
        {"sslmode=hunter2", "has an sslmode"},
        {"port=1,2", "hosts and ports"}}) {
    const Error error =
        Error::Of(CheckDatastoreUrl(Parsed(std::string("postgresql://u:hunter2@h/d?") + query)));
    EXPECT_TRUE(error.Is(errors::kBadDatastoreUrl)) << query;
    EXPECT_EQ(error.kind, absl::StatusCode::kInvalidArgument);
    EXPECT_NE(error.fact.find(part), std::string::npos) << error.fact;
    EXPECT_EQ(error.Line().find(kSecret), std::string::npos) << error.Line();
  }
  for (const char* text : {"none", "sqlite:p", "redis://h", "postgresql://h/d?ssl=true"}) {
    EXPECT_TRUE(CheckDatastoreUrl(Parsed(text)).ok()) << text;
  }
}

TEST(DatastoreUrl, NothingElse) {
  for (const char* bad : {"", " ", "None", "redis", "redis:", "redis:/host", "://", "postgresql:",
                          "postgresql:/host", "/var/lib/p.db", "none ", "http://x"}) {
    Refused(bad);
  }
  EXPECT_NE(Refused("").find("sqlite:PATH"), std::string::npos);
  Refused(std::string("redis://a\0b", 11));
}

TEST(DatastoreUrl, ErrorsListAllForms) {
  EXPECT_EQ(Refused(""),
            "the datastore URL is empty; write none, sqlite:PATH, "
            "redis[s]://[user[:password]@]host[:port][/db], redis[s]+sentinel://host,host/master "
            "or postgresql://...");
}

TEST(DatastoreUrl, RelativePathsAreResolvedAsTheCallerSays) {
  const PathResolver resolve = [](const std::string& path) { return "/home/me/" + path; };
  EXPECT_EQ(ParseDatastoreUrl("sqlite:p.db", resolve)->text, "sqlite:/home/me/p.db");
  EXPECT_EQ(ParseDatastoreUrl("sqlite:p.db", resolve)->shown, "sqlite:/home/me/p.db");
  EXPECT_EQ(ParseDatastoreUrl("redis://p.db", resolve)->text, "redis://p.db");
  const DatastoreUrl url =
      ParseDatastoreUrl("rediss://:a%2Fb@h?sslcert=my%20pem&sslrootcert=ca&sslkey=k", resolve)
          .value();
  const std::string end =
      "@h:6379/0?sslrootcert=/home/me/ca&sslcert=/home/me/my%20pem&sslkey=/home/me/k";
  EXPECT_EQ(url.text, "rediss://:a%2Fb" + end);
  EXPECT_EQ(url.shown, "rediss://:***" + end);
  EXPECT_EQ(ParseDatastoreUrl("rediss://h?sslrootcert=system", resolve)->text,
            "rediss://h?sslrootcert=system");
}

}  // namespace
}  // namespace muster::store
