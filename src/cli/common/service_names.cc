#include "src/cli/common/service_names.h"

#include <algorithm>

#include "src/base/error_codes.h"

namespace muster::cli {

std::string ServicePath(const std::string& service) {
  return std::string(kServicesPath) + "/" + api::Client::EscapePath(service);
}

std::string NameAndPort(const api::ServiceAnswer& instance) {
  const size_t colon = std::min(instance.address.rfind(':'), instance.address.size());
  return instance.service + instance.address.substr(colon);
}

std::string SuggestService(Context& context, const std::string& name) {
  if (name.empty() || name.find_first_of("*?[,") != std::string::npos) return "";
  const std::string path = ServicePath(name.substr(0, name.find(':'))) + "/why?local=1";
  const Result<api::Response> response =
      context.output.WithoutWarnings([&] { return Call(context, "GET", path, {}, kAsideTimeout); });
  if (response.ok() || !response.failure().Is(errors::kNoSuchService)) return "";
  return response.failure().remedy;
}

Failure WithServiceSuggestion(Context& context, const std::string& name, Failure failure) {
  const std::string suggestion = SuggestService(context, name);
  if (!suggestion.empty()) failure.fact += (failure.fact.empty() ? "" : "; ") + suggestion;
  return failure;
}

}  // namespace muster::cli
