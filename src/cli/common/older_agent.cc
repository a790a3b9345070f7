#include "src/cli/common/older_agent.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/older_errors.h"
#include "src/member/filters/syntax.h"
#include "src/model/service_fields.h"

namespace muster::cli {
namespace {

// A feature of API requests that agents before `version` do not support.
struct VersionedFeature {
  std::string_view path;  // a prefix of the request path
  std::string part;       // a substring of the path or the body
  std::string command;
  std::string version;
  std::string remedy = "install the new version on its host, and run 'sudo muster restart' there";
};

// Returns the features, newest first.
std::vector<VersionedFeature> VersionedFeatures() {
  std::vector<VersionedFeature> all = {
      {"/v1/services/", "/why", "why SERVICE", "1.1.0"},
      {"/v1/services/", "/retire", "deregister --retire", "1.1.0"},
      {"/v1/", "negation=", "... --tag KEY!=VALUE or !KEY", "0.14.0"},
      // The default remedy would apply the new cluster name without the --cluster-data choice.
      {"/v1/restart", "cluster_data=", "restart --cluster-data", "0.13.0",
       "put the old cluster name back, install the new version, and run 'sudo muster restart'; "
       "then change the name again, and repeat this command"},
      {"/v1/maintenance", "", "maintenance --all", "0.12.0"},
      {"/v1/services/", "/maintenance", "maintenance", "0.11.0"},
      {"/v1/sd/", "status=", "feed --status", "0.11.0"},
      {"/v1/owners/", "", "owners", "0.11.0"},
      {"/v1/restart", "restore=", "restart --restore", "0.11.0"},
      {"/v1/queries", "", "query", "0.10.0"},
      {"/v1/status/all", "", "status --all", "0.10.0"},
      {"/v1/user-events/batch", "", "send --lines", "0.10.0"},
      {"/v1/", "near_min=", "... --near", "0.10.0"},
      {"/v1/services/", "address=", "deregister --address", "0.10.0"},
      {"/v1/cursors", "", "cursors", "0.8.0"},
      {"/v1/reload", "", "reload", "0.7.0"},
      {"/v1/services/", "notices=", "run --on-isolation", "0.7.0"},
      {"/v1/keys", "\"replace\"", "keys replace", "0.7.0"},
  };
  // `run` sends the attributes of the service, but not those of its check.
  for (const model::ServiceField& field : model::ServiceFields()) {
    if (field.subject != model::ServiceField::kService || field.since == nullptr) continue;
    const VersionedFeature added = {"/v1/services/", '"' + field.json_key() + "\":",
                                    "run --" + std::string(field.key), field.since};
    const auto peer = std::ranges::find_if(all, [&added](const VersionedFeature& each) {
      return each.path == added.path && each.version == added.version;
    });
    all.insert(peer == all.end() ? all.begin() : peer, added);
  }
  return all;
}

}  // namespace

std::string NegationParameter(const std::vector<std::string>& tags) {
  const auto is_negated = [](const std::string& tag) { return filters::ParseTag(tag).is_negated; };
  return std::ranges::any_of(tags, is_negated) ? "1" : "";
}

Failure ExplainOlderAgent(Failure failure, const std::string& url, const SentRequest& sent) {
  if (!IsUnknownToAgent(failure)) return failure;
  for (const VersionedFeature& each : VersionedFeatures()) {
    const bool has_part = sent.path.contains(each.part) || sent.body.contains(each.part);
    if (!sent.path.starts_with(each.path) || !has_part) continue;
    return {errors::kMemberTooOld,
            absl::StrCat("the agent at ", url, " is too old for 'muster ", each.command, "'"),
            absl::StrCat("this command requires Muster ", each.version,
                         " or later; 'muster status' shows the agent's version"),
            each.remedy};
  }
  return failure;
}

}  // namespace muster::cli
