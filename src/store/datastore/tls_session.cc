#include "src/store/datastore/tls_session.h"

#include <arpa/inet.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <malloc.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/base/system_error.h"
#include "src/on_demand/tls_rules.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/network_errors.h"

namespace muster::store {
namespace {

constexpr size_t kTlsRecordBytesMax = 16'384;
// GnuTLS reads a whole file into memory. The CA certificates of a system have 0.2 MiB.
constexpr off_t kTlsFileBytesMax = 16 << 20;

// GnuTLS does not say why it cannot read a file, and it would wait for ever on a pipe.
absl::Status CheckTlsFile(const char* parameter, const std::string& path) {
  const std::string file = absl::StrCat("the ", parameter, " file");
  struct stat facts = {};
  Error error;
  if (stat(path.c_str(), &facts) != 0 || access(path.c_str(), R_OK) != 0) {
    error = muster::FileError(errno, path);
    error.fact = absl::StrCat("cannot read ", file, ": ", absl::AsciiStrToLower(error.fact));
  } else if (!S_ISREG(facts.st_mode)) {
    error = {errors::kBadPath, absl::StrCat("cannot read ", file, ": not a regular file"),
             "specify a PEM file"};
  } else if (facts.st_size > kTlsFileBytesMax) {
    error = {errors::kFileTooLarge,
             absl::StrCat(file, " has ", facts.st_size, " bytes, and the limit is ",
                          kTlsFileBytesMax >> 20, " MiB"),
             "specify a PEM file with only what the server needs"};
  }
  return error.ok() ? absl::OkStatus() : error.WithKind(absl::StatusCode::kFailedPrecondition);
}

// `faults` has bits of gnutls_certificate_status_t.
Error CertificateError(unsigned faults, const std::string& host) {
  const auto error = [](const std::string& fault, const char* remedy) {
    return Error(errors::kServerCertificate, fault, remedy);
  };
  if ((faults & GNUTLS_CERT_SIGNER_NOT_FOUND) != 0) {
    return error("the server's certificate is from an unknown CA",
                 "specify its CA certificate in the URL: sslrootcert=FILE; the server must send "
                 "any intermediate certificates");
  }
  if ((faults & GNUTLS_CERT_EXPIRED) != 0) {
    return error("the server's certificate has expired",
                 "renew it or its CA certificate, or correct the clock of this host");
  }
  if ((faults & GNUTLS_CERT_NOT_ACTIVATED) != 0) {
    return error("the server's certificate is not valid yet",
                 "correct the clock of this host, or of the host that issued it");
  }
  if ((faults & GNUTLS_CERT_UNEXPECTED_OWNER) != 0) {
    return error("the server's certificate is not valid for " + host,
                 "use a host name that the certificate contains, or skip this check: add "
                 "sslmode=verify-ca to a URL that has sslrootcert=FILE");
  }
  if ((faults & GNUTLS_CERT_PURPOSE_MISMATCH) != 0) {
    return error("the server's certificate is not valid for server authentication",
                 "reissue it with the extended key usage serverAuth");
  }
  if ((faults & GNUTLS_CERT_MISSING_OCSP_STATUS) != 0) return error(kStapleFault, kStapleRemedy);
  return error(
      "the server's certificate has an invalid or weak signature, or an issuer that is not a CA",
      "reissue it");
}

// `result` is from loading the client certificate and its key.
const char* ClientCertificateRemedy(int result, const TlsSettings& settings) {
  if (result == GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
    return "specify the key of this certificate with sslkey";
  if (result == GNUTLS_E_DECRYPTION_FAILED) {
    return settings.key_password.empty() ? "an encrypted key needs sslpassword in the URL"
                                         : "correct sslpassword in the URL";
  }
  return "specify it with sslcert and its key with sslkey, both in PEM format; an encrypted key "
         "needs sslpassword";
}

// Converts a GnuTLS message for use inside a sentence, without its final period.
std::string TlsWords(const char* text) {
  std::string words = text == nullptr ? "unknown alert" : text;
  if (words.ends_with('.')) words.pop_back();
  return words;
}

class GnuTlsSession final : public TlsSession {
 public:
  GnuTlsSession(StoreThread* thread, int socket, const std::string& host)
      : thread_(thread), socket_(socket), host_(host.substr(0, host.find('%'))) {
    if (host_.ends_with('.')) host_.pop_back();
  }
  GnuTlsSession(const GnuTlsSession&) = delete;
  GnuTlsSession& operator=(const GnuTlsSession&) = delete;
  ~GnuTlsSession() override {
    if (has_received_) gnutls_bye(session_, GNUTLS_SHUT_WR);  // does not wait
    if (session_ != nullptr) gnutls_deinit(session_);
    if (credentials_ != nullptr) gnutls_certificate_free_credentials(credentials_);
  }

  absl::Status Prepare(const TlsSettings& settings);
  absl::Status Handshake(TimePoint until);
  absl::Status Send(std::string_view bytes, TimePoint until) override;
  absl::StatusOr<std::string> Receive(TimePoint until) override;

 private:
  absl::Status Trust(const TlsSettings& settings);
  absl::Status Identify(const TlsSettings& settings);
  absl::Status Failure(ssize_t error) const;

  // Repeats `step` until it no longer waits for the socket. Returns its result, which is negative
  // for an error of GnuTLS.
  template <typename Step>
  absl::StatusOr<ssize_t> Finish(TimePoint until, Step step) {
    while (true) {
      const ssize_t result = step();
      if (result != GNUTLS_E_AGAIN && result != GNUTLS_E_INTERRUPTED &&
          result != GNUTLS_E_WARNING_ALERT_RECEIVED) {
        return result;
      }
      const short events = gnutls_record_get_direction(session_) == 0 ? POLLIN : POLLOUT;
      MUSTER_RETURN_IF_ERROR(thread_->Await(socket_, events, until));
    }
  }

  StoreThread* const thread_;
  const int socket_;
  std::string host_;  // without a scope or a final dot
  std::array<gnutls_typed_vdata_st, 2>
      wanted_{};  // what the server's certificate must match; GnuTLS keeps a pointer to it
  gnutls_certificate_credentials_t credentials_ = nullptr;
  gnutls_session_t session_ = nullptr;
  bool has_certificate_ = false;
  bool is_established_ = false;
  bool has_received_ = false;
};

absl::Status GnuTlsSession::Prepare(const TlsSettings& settings) {
  if (gnutls_check_version(nullptr) == nullptr) {
    return LibraryMissingError("libgnutls.so.30", "libgnutls30");
  }
  constexpr unsigned kFlags =
      GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_FORCE_CLIENT_CERT;
  if (gnutls_certificate_allocate_credentials(&credentials_) < 0 ||
      gnutls_init(&session_, kFlags) < 0 ||
      gnutls_set_default_priority_append(session_, "-VERS-TLS1.0:-VERS-TLS1.1", nullptr, 0) < 0) {
    return Error(errors::kSystemError, "cannot set up GnuTLS", "check /etc/gnutls/config")
        .WithKind(absl::StatusCode::kFailedPrecondition);
  }
  MUSTER_RETURN_IF_ERROR(Trust(settings));
  MUSTER_RETURN_IF_ERROR(Identify(settings));
  gnutls_credentials_set(session_, GNUTLS_CRD_CERTIFICATE, credentials_);
  gnutls_transport_set_int2(session_, socket_, socket_);
  // SNI takes names, not addresses.
  in_addr ip = {};
  if (!host_.contains(':') && inet_pton(AF_INET, host_.c_str(), &ip) != 1) {
    gnutls_server_name_set(session_, GNUTLS_NAME_DNS, host_.data(), host_.size());
  }
  return absl::OkStatus();
}

absl::Status GnuTlsSession::Trust(const TlsSettings& settings) {
  if (settings.has_own_authorities()) {
    MUSTER_RETURN_IF_ERROR(CheckTlsFile("sslrootcert", settings.authorities));
    if (gnutls_certificate_set_x509_trust_file(credentials_, settings.authorities.c_str(),
                                               GNUTLS_X509_FMT_PEM) <= 0) {
      return Error(
          errors::kServerCertificate, "the sslrootcert file has no certificate",
          "specify a PEM file; convert a DER file with: openssl x509 -inform der -in FILE");
    }
  } else if (settings.mode == "require") {
    IgnoreKeyUsage(session_);
    return absl::OkStatus();
  } else if (gnutls_certificate_set_x509_system_trust(credentials_) <= 0) {
    return Error(
        errors::kServerCertificate, "this host has no CA certificates",
        "install the package ca-certificates, or specify one in the URL: sslrootcert=FILE");
  }
  const auto bytes = [](const char* text) {
    return reinterpret_cast<unsigned char*>(const_cast<char*>(text));
  };
  wanted_ = {{{GNUTLS_DT_KEY_PURPOSE_OID, bytes(GNUTLS_KP_TLS_WWW_SERVER), 0},
              {GNUTLS_DT_DNS_HOSTNAME, bytes(host_.c_str()), 0}}};
  gnutls_session_set_verify_cert2(session_, wanted_.data(), settings.checks_name() ? 2 : 1, 0);
  return absl::OkStatus();
}

absl::Status GnuTlsSession::Identify(const TlsSettings& settings) {
  has_certificate_ = !settings.certificate.empty();
  if (!has_certificate_) return absl::OkStatus();
  const std::string& key = settings.key.empty() ? settings.certificate : settings.key;
  MUSTER_RETURN_IF_ERROR(CheckTlsFile("sslcert", settings.certificate));
  MUSTER_RETURN_IF_ERROR(CheckTlsFile("sslkey", key));
  const int result = gnutls_certificate_set_x509_key_file2(
      credentials_, settings.certificate.c_str(), key.c_str(), GNUTLS_X509_FMT_PEM,
      settings.key_password.empty() ? nullptr : settings.key_password.c_str(), 0);
  if (result >= 0) return absl::OkStatus();
  return Error(errors::kClientCertificate,
               "cannot use the client certificate: " + TlsWords(gnutls_strerror(result)),
               ClientCertificateRemedy(result, settings));
}

absl::Status GnuTlsSession::Handshake(TimePoint until) {
  const absl::StatusOr<ssize_t> end = Finish(until, [this] { return gnutls_handshake(session_); });
  if (absl::IsDeadlineExceeded(end.status())) {
    // Redis without TLS takes the handshake for the start of a command, and waits for the rest.
    return Error(errors::kDatastoreTls, "no response to the TLS handshake",
                 "if this port has no TLS, change rediss to redis in the URL and remove its ssl "
                 "parameters, or use the server's TLS port");
  }
  if (!end.ok()) return end.status();
  if (*end == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR) {
    return CertificateError(gnutls_session_get_verify_cert_status(session_), host_);
  }
  if (*end < 0) return Failure(*end);
  is_established_ = true;
  // Free the system's CA certificates, which take megabytes and are needed only for the handshake.
  gnutls_x509_trust_list_t none = nullptr;
  if (gnutls_x509_trust_list_init(&none, 1) == 0) {
    gnutls_certificate_set_trust_list(credentials_, none, 0);
  }
  malloc_trim(0);
  return absl::OkStatus();
}

absl::Status GnuTlsSession::Failure(ssize_t error) const {
  const bool is_alert = error == GNUTLS_E_FATAL_ALERT_RECEIVED;
  const std::string cause = TlsWords(is_alert ? gnutls_alert_get_name(gnutls_alert_get(session_))
                                              : gnutls_strerror(static_cast<int>(error)));
  // In TLS 1.3, a client learns only after its handshake that the server has refused it.
  if (is_alert && !has_received_ && gnutls_certificate_client_get_request_status(session_) != 0) {
    if (!has_certificate_) {
      return Error(errors::kClientCertificate, "the server requires a client certificate",
                   "add sslcert=FILE&sslkey=FILE to the URL");
    }
    return Error(errors::kClientCertificate,
                 absl::StrCat("the server rejected the client certificate (", cause, ")"),
                 "use a valid one from a CA in the server's tls-ca-cert-file");
  }
  if (error == GNUTLS_E_KEY_USAGE_VIOLATION) {
    return Error(errors::kServerCertificate, kKeyUsageFault, kKeyUsageRemedy);
  }
  if (is_alert && gnutls_alert_get(session_) == GNUTLS_A_HANDSHAKE_FAILURE) {
    return Error(errors::kDatastoreTls, absl::StrCat("the TLS handshake failed (", cause, ")"),
                 kCipherRemedy);
  }
  if (!is_established_) {
    return Error(errors::kDatastoreTls, absl::StrCat("the TLS handshake failed (", cause, ")"),
                 "the port must offer TLS 1.2 or 1.3; if it has no TLS, change rediss to redis in "
                 "the URL and remove its ssl parameters");
  }
  if (error == 0 || error == GNUTLS_E_PREMATURE_TERMINATION) {
    return HungUpError("the server closed the connection");
  }
  return HungUpError("connection lost: " + cause);
}

absl::Status GnuTlsSession::Send(std::string_view bytes, TimePoint until) {
  while (!bytes.empty()) {
    const auto send = [&] { return gnutls_record_send(session_, bytes.data(), bytes.size()); };
    MUSTER_ASSIGN_OR_RETURN(const ssize_t count, Finish(until, send));
    if (count < 0) {
      // The server may have sent an alert with the reason before it closed the connection.
      const absl::Status reason = Receive(until).status();
      return reason.ok() ? Failure(count) : reason;
    }
    bytes.remove_prefix(static_cast<size_t>(count));
  }
  return absl::OkStatus();
}

// Reads a whole TLS record, so that GnuTLS buffers no data that polling the socket would miss.
absl::StatusOr<std::string> GnuTlsSession::Receive(TimePoint until) {
  MUSTER_RETURN_IF_ERROR(thread_->Await(socket_, POLLIN, until));
  std::array<char, kTlsRecordBytesMax> buffer;
  const auto receive = [&] { return gnutls_record_recv(session_, buffer.data(), buffer.size()); };
  MUSTER_ASSIGN_OR_RETURN(const ssize_t count, Finish(until, receive));
  if (count <= 0) return Failure(count);
  has_received_ = true;
  return std::string(buffer.data(), static_cast<size_t>(count));
}

}  // namespace

absl::StatusOr<std::unique_ptr<TlsSession>> TlsSession::Start(StoreThread* thread, int socket,
                                                              const std::string& host,
                                                              const TlsSettings& settings,
                                                              TimePoint until) {
  auto session = std::make_unique<GnuTlsSession>(thread, socket, host);
  // The time to read the files does not count against the server.
  const Duration left = until - thread->Now();
  MUSTER_RETURN_IF_ERROR(session->Prepare(settings));
  MUSTER_RETURN_IF_ERROR(session->Handshake(thread->Now() + left));
  return std::unique_ptr<TlsSession>(std::move(session));
}

}  // namespace muster::store
