#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

struct gnutls_certificate_credentials_st;

namespace muster::api {

// When a certificate is valid, in seconds of Unix time.
struct Validity {
  int64_t begins = 0;
  int64_t expires = 0;  // 0: there is no certificate

  // "is not valid yet, ...", "has expired, ..." or "expires in 3d, ...". Empty while at least 14
  // days are left, or a third of the whole time.
  std::string Fault(int64_t now) const;
};

// A server's certificate and its key, for TLS connections.
class Certificate {
 public:
  // Both texts are PEM. `chain` begins with the server's own certificate.
  // kFailedPrecondition: this host has no GnuTLS, which the first call loads.
  static absl::StatusOr<std::shared_ptr<const Certificate>> Parse(const std::string& chain,
                                                                  const std::string& key);
  Certificate(const Certificate&) = delete;
  Certificate& operator=(const Certificate&) = delete;
  ~Certificate();

  const Validity& validity() const { return validity_; }
  // Call it before the handshake of this gnutls_session_t. The certificate must outlive the
  // session.
  void UseFor(void* session) const;

 private:
  Certificate() = default;
  gnutls_certificate_credentials_st* credentials_ = nullptr;
  Validity validity_;
};

// Like send(), for a gnutls_session_t. After EAGAIN, the next call must have the same bytes.
ssize_t SendOverTls(void* session, std::string_view bytes);

}  // namespace muster::api
