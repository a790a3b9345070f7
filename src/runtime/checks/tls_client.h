#pragma once

#include <functional>
#include <memory>
#include <string>

#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/check_target.h"

// The blocking part of an HTTPS check. Call it only on a thread of TlsExchange.

namespace muster::runtime {

// The CA certificates of a check.
struct TrustSource {
  std::string version;  // the cache key, so that the same certificates are parsed only once
  std::string pem;      // empty if the check uses the system's CAs or skips verification
};

// CA certificates as parsed by GnuTLS. Checks with the same TrustSource::version share them.
struct Trust;

// Fills `source`. Skips reading the CA file if `known` has its version; `known` can be null. It can
// hang on a file, but calls nothing of GnuTLS.
CheckResult FindTrustSource(const CheckTarget& target, const Trust* known, TrustSource* source);

// Loads GnuTLS, and sets `*trust` to the parsed certificates of `source`, cached if possible.
CheckResult LoadTrust(const CheckTarget& target, const TrustSource& source,
                      std::shared_ptr<const Trust>* trust);

// Does the handshake with `host`, calls `established`, sends the request, and gives the result of
// HttpAnswer. Only a shutdown() of the socket ends its waiting. `close_notify` gets the TLS
// record that ends the session, which the caller sends after the rest of the response.
CheckResult RequestOverTls(int socket, const CheckTarget& target, const WebHost& host,
                           const Trust& trust, const std::string& request,
                           const std::function<void()>& established, std::string* close_notify);

}  // namespace muster::runtime
