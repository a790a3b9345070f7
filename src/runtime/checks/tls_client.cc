#include "src/runtime/checks/tls_client.h"

#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include <array>
#include <cerrno>
#include <map>
#include <mutex>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/on_demand/authorities.h"
#include "src/on_demand/tls_rules.h"
#include "src/runtime/checks/ca_certificates.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/checks/http_answer.h"

namespace muster::runtime {

struct Trust {
  Trust() = default;
  Trust(const Trust&) = delete;
  Trust& operator=(const Trust&) = delete;
  ~Trust() {
    if (credentials != nullptr) gnutls_certificate_free_credentials(credentials);
  }

  std::string version;
  gnutls_certificate_credentials_t credentials = nullptr;
};

namespace {

CheckResult TlsFailure(std::string reason, std::string fact, std::string remedy) {
  return {.kind = CheckResult::Kind::kOther,
          .reason = std::move(reason),
          .cause = {errors::kCheckFailed, std::move(fact), std::move(remedy)}};
}

CheckResult CannotSetUpTls() {
  return TlsFailure("the check cannot use TLS", "cannot set up GnuTLS", "check /etc/gnutls/config");
}

unsigned char* BytesForGnuTls(const char* text) {
  return reinterpret_cast<unsigned char*>(const_cast<char*>(text));
}

CheckResult ParseTrust(const CheckTarget& target, const TrustSource& source, Trust* trust) {
  trust->version = source.version;
  if (gnutls_certificate_allocate_credentials(&trust->credentials) < 0) return CannotSetUpTls();
  if (target.is_insecure) return {};
  if (target.ca.empty()) {
    if (gnutls_certificate_set_x509_system_trust(trust->credentials) > 0) return {};
    return TlsFailure("the check has no CA certificate", "this host has no CA certificates",
                      "install the package ca-certificates, or set " + target.Option("ca"));
  }
  const gnutls_datum_t pem = {BytesForGnuTls(source.pem.c_str()),
                              static_cast<unsigned>(source.pem.size())};
  if (gnutls_certificate_set_x509_trust_mem(trust->credentials, &pem, GNUTLS_X509_FMT_PEM) > 0) {
    return {};
  }
  return TlsFailure("the check has no CA certificate",
                    "a certificate in " + target.Option("ca") + " is damaged",
                    "copy the CA's certificate again");
}

CheckResult InvalidCertificate(const char* fault, const char* remedy) {
  return TlsFailure("the certificate is not valid", fault, remedy);
}

// `faults` is a bit mask of gnutls_certificate_status_t values.
CheckResult CertificateFailure(unsigned faults, const CheckTarget& target, const WebHost& host) {
  if ((faults & GNUTLS_CERT_SIGNER_NOT_FOUND) != 0) {
    return TlsFailure(
        "the certificate is from an unknown CA",
        "the server's certificate is not signed by any CA in " +
            (target.ca.empty() ? "the system's trust store" : target.Option("ca")),
        absl::StrCat("set ", target.Option("ca"),
                     " to the certificate of its CA, or to the certificate itself if it is "
                     "self-signed; the server must send any intermediate certificates"));
  }
  if ((faults & GNUTLS_CERT_EXPIRED) != 0) {
    return TlsFailure("the certificate has expired",
                      "the server's certificate, or that of its CA, has expired",
                      "renew it and reload the server, or correct the clock of this host");
  }
  if ((faults & GNUTLS_CERT_NOT_ACTIVATED) != 0) {
    return TlsFailure("the certificate is not valid yet",
                      "the server's certificate, or that of its CA, has a start date in the future",
                      "correct the clock of this host, or of the host that issued it");
  }
  if ((faults & GNUTLS_CERT_UNEXPECTED_OWNER) != 0) {
    return TlsFailure("the certificate is for another name",
                      "the server's certificate is not valid for " + host.name,
                      "set " + target.Option("host") + " to a name that the certificate contains");
  }
  if ((faults & GNUTLS_CERT_MISSING_OCSP_STATUS) != 0)
    return InvalidCertificate(kStapleFault, kStapleRemedy);
  return InvalidCertificate(
      "the server's certificate has an invalid or weak signature, has an issuer that is not a CA, "
      "or is not a server certificate",
      "reissue it with the extended key usage serverAuth");
}

CheckResult NoClientCertificate() {
  return TlsFailure("the server requires a client certificate",
                    "the health check does not send a client certificate",
                    "use a tcp check, or a command such as exec:curl -fsS --cert FILE URL");
}

CheckResult HandshakeFailure(const CheckTarget& target, std::string fact, const char* remedy) {
  const std::string sni = absl::StrCat("if the server requires a host name (SNI), set ",
                                       target.Option("host"), "; otherwise ");
  return TlsFailure("the TLS handshake failed", std::move(fact),
                    (target.host.is_set() ? "" : sni) + remedy);
}

CheckResult SessionFailure(gnutls_session_t session, const CheckTarget& target, ssize_t error,
                           bool is_established) {
  const bool is_alert = error == GNUTLS_E_FATAL_ALERT_RECEIVED;
  // In TLS 1.3, a client learns only after its handshake that the server has refused it.
  if (is_alert && gnutls_certificate_client_get_request_status(session) != 0) {
    return NoClientCertificate();
  }
  if (is_established) return HttpAnswer::CutShort();
  if (error == GNUTLS_E_KEY_USAGE_VIOLATION)
    return InvalidCertificate(kKeyUsageFault, kKeyUsageRemedy);
  if (is_alert && gnutls_alert_get(session) == GNUTLS_A_HANDSHAKE_FAILURE) {
    return HandshakeFailure(target,
                            "the server rejects the ciphers or the host name of the health check",
                            kCipherRemedy);
  }
  if (error == GNUTLS_E_UNEXPECTED_PACKET || error == GNUTLS_E_UNEXPECTED_PACKET_LENGTH ||
      error == GNUTLS_E_RECORD_OVERFLOW) {
    return TlsFailure("the answer is not TLS", "the service does not use TLS on this port",
                      "change https to http, or correct the port");
  }
  const char* const words = is_alert ? gnutls_alert_get_name(gnutls_alert_get(session))
                                     : gnutls_strerror(static_cast<int>(error));
  std::string said = words == nullptr ? "unknown alert" : words;
  if (said.ends_with('.')) said.pop_back();
  return HandshakeFailure(
      target, "GnuTLS reports: " + said,
      "the port must offer TLS 1.2 or 1.3, and accept the host name that the check "
      "sends; if it has no TLS, change https to http");
}

// Retries `step` after a signal, a warning alert, or an internal message such as a session ticket.
template <typename Step>
ssize_t Completed(Step step) {
  while (true) {
    const ssize_t result = step();
    if (result != GNUTLS_E_AGAIN && result != GNUTLS_E_INTERRUPTED &&
        result != GNUTLS_E_WARNING_ALERT_RECEIVED) {
      return result;
    }
  }
}

CheckResult SendAndRead(gnutls_session_t session, const CheckTarget& target,
                        std::string_view request, HttpAnswer* answer) {
  while (!request.empty()) {
    const ssize_t sent =
        Completed([&] { return gnutls_record_send(session, request.data(), request.size()); });
    if (sent < 0) break;  // the read below reports the server's alert
    request.remove_prefix(static_cast<size_t>(sent));
  }
  std::array<char, 256> buffer;
  while (true) {
    const ssize_t size =
        Completed([&] { return gnutls_record_recv(session, buffer.data(), buffer.size()); });
    if (size <= 0) return SessionFailure(session, target, size, true);
    if (auto result = answer->Add({buffer.data(), static_cast<size_t>(size)})) {
      return *std::move(result);
    }
  }
}

struct TlsSession {
  TlsSession() = default;
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;
  ~TlsSession() {
    if (handle != nullptr) gnutls_deinit(handle);
  }

  // From now on, the session uses `input` and `output` instead of its socket.
  void Detach() {
    gnutls_transport_set_ptr(handle, this);
    gnutls_transport_set_push_function(handle, [](void* self, const void* bytes, size_t size) {
      static_cast<TlsSession*>(self)->output.append(static_cast<const char*>(bytes), size);
      return static_cast<ssize_t>(size);
    });
    gnutls_transport_set_pull_function(handle, [](void* self, void* bytes, size_t size) -> ssize_t {
      std::string& unread = static_cast<TlsSession*>(self)->input;
      size = unread.copy(static_cast<char*>(bytes), size);
      unread.erase(0, size);
      if (size == 0) errno = EAGAIN;
      return size == 0 ? -1 : static_cast<ssize_t>(size);
    });
  }

  // Returns the encrypted close_notify alert instead of sending it, because servers abort their
  // response when they receive it.
  std::string CloseNotify() {
    gnutls_bye(handle, GNUTLS_SHUT_WR);
    return std::exchange(output, {});
  }

  std::string Decrypt(std::string_view received) {
    input += received;
    std::string text;
    std::array<char, 4096> buffer;
    while (true) {
      const size_t unread = input.size();
      const ssize_t size = gnutls_record_recv(handle, buffer.data(), buffer.size());
      if (size > 0) text.append(buffer.data(), static_cast<size_t>(size));
      // An internal message, such as a session ticket, also causes GNUTLS_E_AGAIN.
      if (size <= 0 && (size != GNUTLS_E_AGAIN || input.size() == unread)) return text;
    }
  }

  std::shared_ptr<const Trust> trust;  // `handle` points into it
  gnutls_session_t handle = nullptr;
  std::string input, output;
};

}  // namespace

CheckResult FindTrustSource(const CheckTarget& target, const Trust* known, TrustSource* source) {
  if (target.is_insecure) {
    source->version = "none";
  } else if (target.ca.empty()) {
    const char* const path = AuthoritiesOfHost();
    source->version = "system " + (path == nullptr ? "" : VersionOfFile(path));
  } else if (target.source == CheckSource::kApi) {
    *source = {"text " + target.ca, target.ca};
  } else {
    source->version = "file " + VersionOfFile(target.ca);
    if (known != nullptr && known->version == source->version) return {};
    absl::StatusOr<std::string> text = ReadCaFile(target.ca);
    if (!text.ok()) {
      return {.kind = CheckResult::Kind::kOther,
              .reason = "the check has no CA certificate",
              .cause = Error::Of(text.status()).At(target.Option("ca"))};
    }
    source->pem = *std::move(text);
  }
  return {};
}

CheckResult LoadTrust(const CheckTarget& target, const TrustSource& source,
                      std::shared_ptr<const Trust>* trust) {
  if (*trust != nullptr && (*trust)->version == source.version) return {};
  if (gnutls_check_version(nullptr) == nullptr) {
    return TlsFailure("the check cannot use TLS", "this host has no libgnutls.so.30",
                      "install the package libgnutls30; then restart the agent, or 'muster run'");
  }
  // Health checks share parsed CA certificates, because the system's trust store needs megabytes of
  // memory, and about 50 ms to parse.
  struct CaCache {
    std::mutex lock;
    std::map<std::string, std::weak_ptr<const Trust>> by_version;
  };
  static auto* const cache = new CaCache;
  trust->reset();
  const std::lock_guard held(cache->lock);
  std::erase_if(cache->by_version, [](const auto& each) { return each.second.expired(); });
  std::weak_ptr<const Trust>& shared = cache->by_version[source.version];
  *trust = shared.lock();
  if (*trust != nullptr) return {};
  const auto parsed = std::make_shared<Trust>();
  const CheckResult result = ParseTrust(target, source, parsed.get());
  if (result.is_well()) shared = *trust = parsed;
  return result;
}

CheckResult RequestOverTls(int socket, const CheckTarget& target, const WebHost& host,
                           std::shared_ptr<const Trust> trust, const std::string& request,
                           const std::function<void()>& established, OpenResponse* response) {
  std::string name = host.name;
  if (name.ends_with('.')) name.pop_back();
  std::array<gnutls_typed_vdata_st, 2> wanted = {
      {{GNUTLS_DT_KEY_PURPOSE_OID, BytesForGnuTls(GNUTLS_KP_TLS_WWW_SERVER), 0},
       {GNUTLS_DT_DNS_HOSTNAME, BytesForGnuTls(name.c_str()), 0}}};
  const auto owner = std::make_shared<TlsSession>();
  owner->trust = std::move(trust);
  gnutls_session_t session = nullptr;
  if (gnutls_init(&session, GNUTLS_CLIENT | GNUTLS_NO_SIGNAL) < 0) return CannotSetUpTls();
  owner->handle = session;
  if (gnutls_set_default_priority_append(session, "-VERS-TLS1.0:-VERS-TLS1.1", nullptr, 0) < 0) {
    return CannotSetUpTls();
  }
  gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, owner->trust->credentials);
  // SNI does not allow IP addresses.
  if (!host.is_ip) gnutls_server_name_set(session, GNUTLS_NAME_DNS, name.data(), name.size());
  if (target.is_insecure) IgnoreKeyUsage(session);
  if (!target.is_insecure) gnutls_session_set_verify_cert2(session, wanted.data(), 2, 0);
  fcntl(socket, F_SETFL, 0);  // switch to blocking mode
  gnutls_transport_set_int2(session, socket, socket);
  const ssize_t end = Completed([&] { return gnutls_handshake(session); });
  if (end == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR) {
    return CertificateFailure(gnutls_session_get_verify_cert_status(session), target, host);
  }
  if (end < 0) return SessionFailure(session, target, end, false);
  established();
  HttpAnswer answer;
  CheckResult result = SendAndRead(session, target, request, &answer);
  if (result.kind != CheckResult::Kind::kHttpStatus) return result;
  // nginx completes the handshake without a client certificate, and then rejects the request.
  if (result.number == 400 && gnutls_certificate_client_get_request_status(session) != 0) {
    result.cause = NoClientCertificate().cause;
  }
  owner->Detach();
  *response = {answer.start(), [owner](std::string_view bytes) { return owner->Decrypt(bytes); },
               owner->CloseNotify()};
  return result;
}

}  // namespace muster::runtime
