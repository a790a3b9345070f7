#pragma once

#include <functional>
#include <memory>
#include <string>

#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/check_target.h"
#include "src/runtime/checks/response_drain.h"

// The blocking steps of an HTTPS health check. Call these functions only on a TlsExchange thread.

namespace muster::runtime {

// The unparsed CA certificates against which an HTTPS health check verifies the server.
struct TrustSource {
  std::string version;  // the cache key, so that the same certificates are parsed only once
  // The certificates as PEM text. It is empty if the check uses the system's CAs, skips
  // verification, or has already parsed this version of its CA file.
  std::string pem;
};

// CA certificates as parsed by GnuTLS. Checks with the same TrustSource::version share them.
struct Trust;

// Stores the health check's CA certificates in `source`. `known` is null, or the certificates that
// were parsed earlier; if the CA file has not changed since, only `source->version` is set. This
// can block on disk I/O, but never calls GnuTLS.
CheckResult FindTrustSource(const CheckTarget& target, const Trust* known, TrustSource* source);

// Loads GnuTLS, and sets `*trust` to the parsed certificates of `source`, cached if possible.
CheckResult LoadTrust(const CheckTarget& target, const TrustSource& source,
                      std::shared_ptr<const Trust>* trust);

// Performs the TLS handshake with `host`, calls `established`, sends `request`, and returns the
// HTTP status or the failure. It has no timeout; call shutdown() on the socket to interrupt it.
// After a status, `response` has what is needed to read the rest, which any one thread may do.
CheckResult RequestOverTls(int socket, const CheckTarget& target, const WebHost& host,
                           std::shared_ptr<const Trust> trust, const std::string& request,
                           const std::function<void()>& established, OpenResponse* response);

}  // namespace muster::runtime
