#pragma once

#include <gnutls/gnutls.h>

namespace muster {

// Code and messages that are shared by the TLS clients for health checks and for Redis.

// Makes GnuTLS ignore the keyUsage extension of the server's certificate, which it checks even if
// verification is off. Only GnuTLS's compatibility mode skips that check. The mode would also
// weaken the ClientHello, so a hook enables it only when the server's certificate arrives.
inline void IgnoreKeyUsage(gnutls_session_t client) {
  const auto begin = [](gnutls_session_t session, unsigned, unsigned, unsigned,
                        const gnutls_datum_t*) {
    gnutls_session_enable_compatibility_mode(session);
    return 0;
  };
  gnutls_handshake_set_hook_function(client, GNUTLS_HANDSHAKE_CERTIFICATE_PKT, GNUTLS_HOOK_PRE,
                                     begin);
}

// Error messages and fixes for servers that GnuTLS rejects although OpenSSL accepts them.
inline constexpr char kKeyUsageFault[] =
    "the server's certificate lacks the key usage digitalSignature";
inline constexpr char kKeyUsageRemedy[] =
    "reissue it with keyUsage=digitalSignature,keyEncipherment";
inline constexpr char kStapleFault[] =
    "the server's certificate has Must-Staple, but the server staples no OCSP response";
inline constexpr char kStapleRemedy[] =
    "enable OCSP stapling on the server, or reissue the certificate without Must-Staple";
inline constexpr char kCipherRemedy[] =
    "configure the server to offer TLS 1.3, or TLS 1.2 with AES-GCM or ChaCha20; CBC ciphers with "
    "SHA-2 are not used";

}  // namespace muster
