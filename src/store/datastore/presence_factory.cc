#include "src/store/datastore/presence_factory.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/store/datastore/postgresql_store.h"
#include "src/store/datastore/redis_store.h"
#include "src/store/datastore/sqlite_store.h"
#include "src/store/datastore/threaded_store.h"
#include "src/store/datastore/url_text.h"

namespace muster::store {
namespace {

// `--datastore none`: the agent opens no store.
constexpr BackEnd kNoBackEnd = {
    .kind = "none",
    .form = "none",
    .claims = [](std::string_view text) { return text == "none"; },
    .parse = [](std::string_view /*text*/, const PathResolver& /*resolve*/)
        -> absl::StatusOr<DatastoreUrl> { return DatastoreUrl(); },
    .make_client = nullptr,
};

// All kinds of datastores, in the order in which errors list them.
constexpr const BackEnd* kBackEnds[] = {
    &kNoBackEnd,
    &kSqliteBackEnd,
    &kRedisBackEnd,
    &kPostgresqlBackEnd,
};

constexpr size_t kUrlBytesMax = 4096;

// Returns "write none, sqlite:PATH or redis://...".
std::string Forms() {
  std::string text = "write ";
  for (size_t i = 0; i < std::size(kBackEnds); ++i) {
    if (i != 0) text += i + 1 == std::size(kBackEnds) ? " or " : ", ";
    text += kBackEnds[i]->form;
  }
  return text;
}

const BackEnd* WhichClaims(std::string_view text) {
  for (const BackEnd* back_end : kBackEnds) {
    if (back_end->claims(text)) return back_end;
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<DatastoreUrl> ParseDatastoreUrl(std::string_view text, const PathResolver& resolve) {
  if (text.empty()) return InvalidUrl("the datastore URL is empty", Forms());
  if (text.size() > kUrlBytesMax) {
    return InvalidUrl(absl::StrCat("the datastore URL is longer than ", kUrlBytesMax, " bytes"),
                      Forms());
  }
  const BackEnd* const back_end = WhichClaims(text);
  if (std::ranges::any_of(text,
                          [](char c) { return static_cast<uint8_t>(c) < 0x20 || c == 0x7f; })) {
    return InvalidUrl("the datastore URL contains a control character",
                      "remove the line break, tab or other invisible character");
  }
  if (back_end == nullptr) return InvalidUrl("the datastore URL has an unknown scheme", Forms());
  if (!back_end->may_hold_blanks && text.find(' ') != std::string_view::npos) {
    return InvalidUrl("the datastore URL contains a space", "remove it, or write %20 for it");
  }
  return back_end->parse(text, resolve);
}

absl::Status CheckDatastoreUrl(const DatastoreUrl& url) {
  const BackEnd* const back_end = WhichClaims(url.text);
  return back_end->check == nullptr ? absl::OkStatus() : back_end->check(url);
}

std::unique_ptr<PresenceStore> OpenPresenceStore(const DatastoreUrl& url, UrlSource fresh,
                                                 PresenceOptions options) {
  MUSTER_CHECK(!url.is_none());
  return OpenThreadedStore(*WhichClaims(url.text), url, std::move(fresh), std::move(options));
}

}  // namespace muster::store
