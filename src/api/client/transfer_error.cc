#include "src/api/client/transfer_error.h"

#include <cerrno>
#include <cstring>
#include <string>

#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"
#include "src/base/system_error.h"

namespace muster::api {
namespace {

constexpr char kStartOrChoose[] =
    "start it with 'muster agent', or set --agent to the socket path or the --http address of "
    "another agent";

bool LibrarySays(std::string_view library_text, std::string_view words) {
  return library_text.contains(words);
}

Error ConnectError(int number) {
  const std::string fact = std::strerror(number);
  switch (number) {
    case EACCES:
    case EPERM:
      return {errors::kSocketForbidden, fact};
    case ENOENT:
    case ECONNREFUSED:
      return {errors::kAgentUnreachable, fact, kStartOrChoose};
    case ENETUNREACH:
    case EHOSTUNREACH:
    case EADDRNOTAVAIL:
      return {errors::kAgentUnreachable, fact,
              "check that the address in --agent is correct, that its host is up, and that this "
              "host has a route to it"};
    default:
      return {errors::kAgentUnreachable, fact, SystemError(number).remedy};
  }
}

const char* CertificateRemedy(std::string_view detail) {
  if (LibrarySays(detail, "expired") || LibrarySays(detail, "not yet valid")) {
    return "check the clock of this host; renew the agent's certificate, and run 'muster reload' "
           "on its host";
  }
  if (LibrarySays(detail, "subject name"))
    return "set --agent to a host name that is listed in the certificate";
  return "set SSL_CERT_FILE to a file with the CA certificate that signed it";
}

}  // namespace

Error TimeoutError(Reached reached, Duration timeout) {
  const std::string limit = FormatDuration(timeout);
  if (reached == Reached::kAgent)
    return {errors::kAgentSilent, "no complete response arrived within " + limit};
  if (reached == Reached::kAddress) {
    return {errors::kAgentSilent, "the connection timed out after " + limit,
            "check that the address in --agent is correct, that its host is up, and that no "
            "firewall blocks the port"};
  }
  return Error(errors::kNameServerSilent, "its name did not resolve within " + limit,
               "use the IP address, or check the name servers in /etc/resolv.conf")
      .WithKind(errors::Kind::kDeadlineExceeded);
}

Error TransferError(CURLcode code, int system_error, std::string_view detail) {
  const std::string said(detail);
  switch (code) {
    case CURLE_COULDNT_CONNECT:
      if (system_error != 0) return ConnectError(system_error);
      return {errors::kAgentUnreachable, curl_easy_strerror(code), kStartOrChoose};
    case CURLE_COULDNT_RESOLVE_HOST:
      return {errors::kAgentUnreachable, curl_easy_strerror(code),
              "correct the name in --agent, check the DNS of this host, or use the IP address"};
    case CURLE_GOT_NOTHING:
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
    case CURLE_PARTIAL_FILE:
      return {
          errors::kAgentHungUp, "it closed the connection before the response was complete",
          "check with 'muster status' that it is running; if it uses TLS, use https:// in --agent"};
    case CURLE_PEER_FAILED_VERIFICATION:
      return {errors::kAgentCertificate, said, CertificateRemedy(detail)};
    case CURLE_SSL_CACERT_BADFILE:
      return {errors::kAgentCertificate, said,
              "set SSL_CERT_FILE to a readable PEM file with the CA certificate"};
    case CURLE_SSL_CONNECT_ERROR:
      if (!LibrarySays(detail, "wrong version number")) {
        return {errors::kAgentTls, "the TLS handshake failed: " + said};
      }
      return {
          errors::kNotAnAgent, "the TLS handshake failed: " + said,
          "that port does not use TLS: use http:// in --agent, or start the agent with --tls-cert"};
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      return {errors::kNotAnAgent, "the server at that address does not speak HTTP",
              "set --agent to the agent's --http port, not to its gossip port"};
    default:
      return {errors::kAgentUnreachable, curl_easy_strerror(code)};
  }
}

}  // namespace muster::api
