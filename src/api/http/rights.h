#pragma once

#include <optional>
#include <string_view>

#include "src/api/access/tokens.h"
#include "src/api/http/exchange.h"

namespace muster::api {

// Returns an error if the caller does not have this right. On the unix socket, the agent's user and
// root have all rights, and other users with access can read and use. Over TCP, `access` decides.
// Health checks need no right.
std::optional<Reply> CheckPermission(const Request& request, Right needed,
                                     const HttpAccess& access);

// True if `host` is "localhost", an IP address or empty; a port may follow. This stops DNS
// rebinding: a web page can point its own domain at this host, but then the browser sends that
// domain as Host.
bool IsTrustedHost(std::string_view host);

}  // namespace muster::api
