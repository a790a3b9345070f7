#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "src/api/page/page_files.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/base/strings.h"

// The page for browsers. It has no data of its own: it reads the API like any other client.

namespace muster::api {
namespace {

// The page loads nothing from elsewhere, and no text can become a script or markup.
constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for "
    "'script'";

const char* TypeOf(std::string_view name) {
  if (name.ends_with(".css")) return "text/css";
  return name.ends_with(".js") ? "text/javascript" : "text/html; charset=utf-8";
}

}  // namespace

Outcome ShowPage(Context&, Call& call) {
  const std::string name = call.subject().empty() ? "page.html" : call.subject();
  for (const PageFile& file : kPageFiles) {
    if (file.name != name) continue;
    return Reply{.body = absl::Cord(ToAbsl(file.text)),
                 .content_type = TypeOf(name),
                 .security_policy = kPolicy};
  }
  return MakeError({errors::kUnknownPath,
                    absl::StrCat("the web UI has no file '", call.subject(), "'"),
                    "GET / serves the web UI"});
}

}  // namespace muster::api
