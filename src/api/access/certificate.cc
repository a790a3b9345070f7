#include "src/api/access/certificate.h"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include <algorithm>
#include <cerrno>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/base/time.h"

namespace muster::api {
namespace {

gnutls_datum_t DatumOf(const std::string& text) {
  auto* const bytes = reinterpret_cast<const unsigned char*>(text.data());
  return {const_cast<unsigned char*>(bytes), static_cast<unsigned int>(text.size())};
}

// Of the first certificate of the chain. False if there is none.
bool ReadValidity(const gnutls_datum_t& chain, Validity* validity) {
  gnutls_x509_crt_t certificate = nullptr;
  if (gnutls_x509_crt_init(&certificate) != GNUTLS_E_SUCCESS) return false;
  const bool is_read =
      gnutls_x509_crt_import(certificate, &chain, GNUTLS_X509_FMT_PEM) == GNUTLS_E_SUCCESS;
  if (is_read) {
    *validity = {gnutls_x509_crt_get_activation_time(certificate),
                 gnutls_x509_crt_get_expiration_time(certificate)};
  }
  gnutls_x509_crt_deinit(certificate);
  return is_read;
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Certificate>> Certificate::Parse(const std::string& chain,
                                                                      const std::string& key) {
  if (gnutls_check_version(nullptr) == nullptr) {
    return Error(errors::kTlsLibraryMissing, "libgnutls.so.30 is not installed on this host",
                 "install the package libgnutls30");
  }
  const gnutls_datum_t chain_datum = DatumOf(chain);
  const gnutls_datum_t key_datum = DatumOf(key);
  std::shared_ptr<Certificate> certificate(new Certificate());
  if (!ReadValidity(chain_datum, &certificate->validity_)) {
    return Error(errors::kBadCertificate, "the --tls-cert file contains no certificate",
                 "use a PEM file that begins with the agent's own certificate");
  }
  int result = gnutls_certificate_allocate_credentials(&certificate->credentials_);
  if (result == GNUTLS_E_SUCCESS) {
    result = gnutls_certificate_set_x509_key_mem(certificate->credentials_, &chain_datum,
                                                 &key_datum, GNUTLS_X509_FMT_PEM);
  }
  if (result == GNUTLS_E_CERTIFICATE_KEY_MISMATCH) {
    return Error(errors::kBadCertificate, "the private key does not match the certificate",
                 "set --tls-key to the private key of this certificate");
  }
  if (result < 0) {
    return Error(
        errors::kBadCertificate,
        absl::StrCat("the certificate or its key cannot be used: ", gnutls_strerror(result)),
        "use PEM format for both, and a private key without a password");
  }
  return certificate;
}

Certificate::~Certificate() {
  if (credentials_ != nullptr) gnutls_certificate_free_credentials(credentials_);
}

void Certificate::UseFor(void* session) const {
  gnutls_credentials_set(static_cast<gnutls_session_t>(session), GNUTLS_CRD_CERTIFICATE,
                         credentials_);
}

namespace {

constexpr int64_t kNoticeSeconds = int64_t{14} * 86'400;

}  // namespace

std::string Validity::Fault(int64_t now) const {
  if (expires == 0) return "";
  if (begins > now) return "is not valid yet, so clients reject it";
  const int64_t left = expires - now;
  if (left <= 0) return "has expired, so clients reject it";
  if (left >= std::min(kNoticeSeconds, (expires - begins) / 3)) return "";
  return "expires in " + FormatDuration(Duration::Seconds(left)) +
         ", after which clients will reject it";
}

ssize_t SendOverTls(void* session, std::string_view bytes) {
  const ssize_t sent =
      gnutls_record_send(static_cast<gnutls_session_t>(session), bytes.data(), bytes.size());
  if (sent >= 0) return sent;
  errno = sent == GNUTLS_E_AGAIN || sent == GNUTLS_E_INTERRUPTED ? EAGAIN : EPIPE;
  return -1;
}

}  // namespace muster::api
