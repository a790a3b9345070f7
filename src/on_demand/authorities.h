// Finds the system's bundle of trusted CA certificates.
//
// A distribution's libcurl and GnuTLS have the bundle's path compiled in. The builds of these
// libraries in Muster's release archive run on all distributions, so they must be given the path.

#pragma once

#include <unistd.h>

#include <initializer_list>

namespace muster {

// Returns the path of the CA bundle, a PEM file, or null if the host has none.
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
