#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/time.h"
#include "src/store/datastore/threaded_store.h"

namespace muster::store {

// The TLS parameters of a URL. They have the names and the meaning that libpq gives them.
struct TlsSettings {
  std::string mode;          // sslmode: "verify-full" (also if empty), "verify-ca" or "require"
  std::string authorities;   // sslrootcert; empty or "system" selects the system's CAs
  std::string certificate;   // sslcert; empty without a client certificate
  std::string key;           // sslkey; if empty, the private key is in the certificate file
  std::string key_password;  // sslpassword

  bool checks_name() const { return mode.empty() || mode == "verify-full"; }
  bool has_own_authorities() const { return !authorities.empty() && authorities != "system"; }

  friend bool operator==(const TlsSettings&, const TlsSettings&) = default;
};

// The client's side of TLS 1.2 or 1.3 on a connected, non-blocking socket. Calls wait only in
// StoreThread::Await, and return its errors. After any error, destroy the session.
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
