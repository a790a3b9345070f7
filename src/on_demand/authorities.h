// Where the host keeps the certificates of the authorities that it trusts.
//
// A distribution's libcurl and GnuTLS know the place. Those in our archive run on all
// distributions, so they do not.

#pragma once

#include <unistd.h>

#include <initializer_list>

namespace muster {

// The path of a PEM file; null if the host has none.
inline const char* AuthoritiesOfHost() {
  for (const char* const path : {
           "/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Arch
           "/etc/pki/tls/certs/ca-bundle.crt",    // Red Hat, Fedora, Amazon Linux
           "/etc/ssl/ca-bundle.pem",              // SUSE
           "/etc/ssl/cert.pem",
       }) {
    if (access(path, R_OK) == 0) return path;
  }
  return nullptr;
}

}  // namespace muster
