#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/time.h"
#include "src/store/datastore/threaded_store.h"

namespace muster::store {

// The TLS parameters of a Redis URL. The URL uses the parameter names of PostgreSQL's libpq, such
// as `sslmode`, with the meanings that they have there.
struct TlsSettings {
  std::string mode;          // sslmode: "verify-full" (also if empty), "verify-ca" or "require"
  std::string authorities;   // sslrootcert: the CA file; empty or "system" for the system's CAs
  std::string certificate;   // sslcert: the client certificate file, or empty
  std::string key;           // sslkey: the private key file; if empty, `certificate` has the key
  std::string key_password;  // sslpassword: the passphrase of an encrypted private key

  bool checks_name() const { return mode.empty() || mode == "verify-full"; }
  bool has_own_authorities() const { return !authorities.empty() && authorities != "system"; }

  friend bool operator==(const TlsSettings&, const TlsSettings&) = default;
};

// A TLS 1.2 or 1.3 client on a connected, non-blocking socket, for connections to Redis. Its
// methods wait for the socket through StoreThread::Await(), and pass on that function's errors,
// such as a timeout. After any error, the caller must destroy the session.
class TlsSession {
 public:
  // Loads GnuTLS, reads the files of `settings`, and does the handshake with `host`. Returns
  // kFailedPrecondition if a file or a certificate is wrong. The socket must outlive the session.
  static absl::StatusOr<std::unique_ptr<TlsSession>> Start(StoreThread* thread, int socket,
                                                           const std::string& host,
                                                           const TlsSettings& settings,
                                                           TimePoint until);
  virtual ~TlsSession() = default;

  virtual absl::Status Send(std::string_view bytes, TimePoint until) = 0;
  // Waits for data until the deadline `until`. On success, returns at least one decrypted byte.
  virtual absl::StatusOr<std::string> Receive(TimePoint until) = 0;
};

}  // namespace muster::store
