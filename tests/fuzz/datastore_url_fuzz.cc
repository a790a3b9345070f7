// The value of --datastore. Its secrets must be hidden in what is shown, and in errors. The parsers
// of the back ends say what the secrets are.

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/check.h"
#include "src/store/datastore/postgresql_connection.h"
#include "src/store/datastore/presence_factory.h"
#include "src/store/datastore/redis_url.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::store {
namespace {

constexpr char kHidden[] = "***";
// The password in the corpus.
constexpr char kSecret[] = "hunter2";

// What is shown has the same parts, except for the passwords.
void CheckRedis(const DatastoreUrl& url) {
  absl::StatusOr<RedisUrl> real = RedisUrl::Parse(url.text);
  MUSTER_CHECK(real.ok() && RedisUrl::Parse(real->Text()) == real);
  MUSTER_CHECK(real->has_tls == url.text.starts_with("rediss"));
  for (std::string* secret :
       {&real->login.password, &real->sentinel_login.password, &real->tls.key_password}) {
    if (!secret->empty()) *secret = kHidden;
  }
  MUSTER_CHECK(RedisUrl::Parse(url.shown) == real);
}

// Takes the secrets out of the settings, and returns their values.
std::vector<std::string> TakeSecrets(PostgresqlTarget* target) {
  std::vector<std::string> secrets;
  std::erase_if(target->settings, [&](const std::pair<std::string, std::string>& setting) {
    const bool is_secret = setting.first == "password" || setting.first == "sslpassword";
    if (is_secret) secrets.push_back(setting.second);
    return is_secret;
  });
  return secrets;
}

void CheckPostgresql(const DatastoreUrl& url) {
  absl::StatusOr<PostgresqlTarget> real = PostgresqlTarget::Parse(url.text);
  if (!real.ok()) return;  // found when the agent connects
  absl::StatusOr<PostgresqlTarget> shown = PostgresqlTarget::Parse(url.shown);
  MUSTER_CHECK(shown.ok() && shown->hosts.size() == real->hosts.size());
  for (size_t i = 0; i < real->hosts.size(); ++i) {
    MUSTER_CHECK(shown->hosts[i].Shown() == real->hosts[i].Shown());
  }
  const size_t secrets = TakeSecrets(&*real).size();
  const std::vector<std::string> hidden = TakeSecrets(&*shown);
  MUSTER_CHECK(hidden.size() >= secrets);
  for (const std::string& value : hidden) MUSTER_CHECK(value == kHidden);
  MUSTER_CHECK(shown->settings == real->settings);
}

void Try(std::string_view text) {
  const absl::StatusOr<DatastoreUrl> url = ParseDatastoreUrl(text);
  if (!url.ok()) {
    MUSTER_CHECK(absl::IsInvalidArgument(url.status()));
    MUSTER_CHECK(url.status().message().find(kSecret) == absl::string_view::npos);
    return;
  }
  const absl::StatusOr<DatastoreUrl> again = ParseDatastoreUrl(url->text);
  MUSTER_CHECK(again.ok() && *again == *url);
  if (url->kind == "redis") CheckRedis(*url);
  if (url->kind == "postgresql") CheckPostgresql(*url);
}

}  // namespace
}  // namespace muster::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::store::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
