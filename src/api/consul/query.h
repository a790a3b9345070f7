#pragma once

#include <string>
#include <variant>

#include "src/api/consul/rejections.h"
#include "src/api/consul/routes.h"
#include "src/api/context/call.h"
#include "src/api/http/exchange.h"

namespace muster::api::consul {

// A request that the catalog serves.
struct CatalogQuery {
  Selection selection;
  Wait wait;
};

// Checks the caller's permission, the route and the parameters, in this order. Like Consul, it
// ignores unknown parameters.
std::variant<CatalogQuery, Rejection> ParseQuery(const Request& request, const Context& context,
                                                 const std::string& datacenter);

}  // namespace muster::api::consul
