// GnuTLS, loaded at its first use.
//
// Why: most agents serve plain HTTP on a unix socket and on loopback. But Debian's libmicrohttpd
// brings GnuTLS and eight more libraries along and initialises them at every start: two thirds of
// what the HTTP server costs an idle agent in private memory. So we link libmicrohttpd's archive
// against this file, which defines the functions of GnuTLS that the archive and our own code
// call. It forwards them to libgnutls.so.30, which is opened by the first call.
//
// Without that library gnutls_check_version returns null, so that callers can check. All other
// functions then abort. A function that is missing here is a link error: add it to the list.
//
// Types: all these functions take at most six integers and pointers, and return one or none. The
// calling conventions of 64-bit Linux pass these in registers, so one form fits all.

#include <dlfcn.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include "src/on_demand/authorities.h"

namespace {

using Function = intptr_t(intptr_t, intptr_t, intptr_t, intptr_t, intptr_t, intptr_t);

void* Library() {
  static void* const library = dlopen("libgnutls.so.30", RTLD_NOW | RTLD_LOCAL);
  return library;
}

Function* Find(const char* name) {
  void* const symbol = Library() == nullptr ? nullptr : dlsym(Library(), name);
  if (symbol == nullptr) {
    std::fprintf(stderr, "cannot call %s: libgnutls.so.30 does not have it\n", name);
    std::abort();
  }
  return reinterpret_cast<Function*>(symbol);
}

}  // namespace

#define MUSTER_FORWARD(name)                                                           \
  extern "C" intptr_t name(intptr_t a, intptr_t b, intptr_t c, intptr_t d, intptr_t e, \
                           intptr_t f) {                                               \
    static Function* const function = Find(#name);                                     \
    return function(a, b, c, d, e, f);                                                 \
  }

// libmicrohttpd calls these two when it is loaded and unloaded. GnuTLS initialises itself.
extern "C" int gnutls_global_init() { return 0; }
extern "C" void gnutls_global_deinit() {}
extern "C" void* (*gnutls_malloc)(size_t);
void* (*gnutls_malloc)(size_t) = std::malloc;

extern "C" const char* gnutls_check_version(const char* wanted) {
  if (Library() == nullptr) return nullptr;
  static Function* const function = Find("gnutls_check_version");
  return reinterpret_cast<const char*>(function(reinterpret_cast<intptr_t>(wanted), 0, 0, 0, 0, 0));
}

// While libmicrohttpd 0.9.75 waits for the next bytes of a handshake, it asks to be run again at
// once and uses all of the CPU. But after GNUTLS_E_AGAIN from gnutls_record_recv, it waits for the
// socket. So it is told that the handshake is done, and the first reads do the handshake. Until
// then, the session has a pointer; only a server with pre-shared keys would use it. The
// sessions of clients have no pointer, so these two functions pass their calls on.
extern "C" int gnutls_handshake(intptr_t session) {
  static Function* const get_pointer = Find("gnutls_session_get_ptr");
  static Function* const handshake = Find("gnutls_handshake");
  if (get_pointer(session, 0, 0, 0, 0, 0) != 0) return 0;
  return static_cast<int>(handshake(session, 0, 0, 0, 0, 0));
}
extern "C" intptr_t gnutls_record_recv(intptr_t session, intptr_t data, intptr_t size) {
  static Function* const get_pointer = Find("gnutls_session_get_ptr");
  static Function* const set_pointer = Find("gnutls_session_set_ptr");
  static Function* const handshake = Find("gnutls_handshake");
  static Function* const receive = Find("gnutls_record_recv");
  if (get_pointer(session, 0, 0, 0, 0, 0) != 0) {
    const int result = static_cast<int>(handshake(session, 0, 0, 0, 0, 0));
    if (result != 0) return result;
    set_pointer(session, 0, 0, 0, 0, 0);
  }
  return receive(session, data, size, 0, 0, 0);
}

// Returns the number of authorities, or a negative error.
extern "C" int gnutls_certificate_set_x509_system_trust(intptr_t credentials) {
  static Function* const trust_system = Find("gnutls_certificate_set_x509_system_trust");
  static Function* const trust_file = Find("gnutls_certificate_set_x509_trust_file");
  constexpr intptr_t kPem = 1;
  const int count = static_cast<int>(trust_system(credentials, 0, 0, 0, 0, 0));
  const char* const path = count > 0 ? nullptr : muster::AuthoritiesOfHost();
  if (path == nullptr) return count;
  return static_cast<int>(trust_file(credentials, reinterpret_cast<intptr_t>(path), kPem, 0, 0, 0));
}

MUSTER_FORWARD(gnutls_alert_get)
MUSTER_FORWARD(gnutls_alert_get_name)
MUSTER_FORWARD(gnutls_alpn_set_protocols)
MUSTER_FORWARD(gnutls_bye)
MUSTER_FORWARD(gnutls_certificate_allocate_credentials)
MUSTER_FORWARD(gnutls_certificate_client_get_request_status)
MUSTER_FORWARD(gnutls_certificate_free_credentials)
MUSTER_FORWARD(gnutls_certificate_server_set_request)
MUSTER_FORWARD(gnutls_certificate_set_dh_params)
MUSTER_FORWARD(gnutls_certificate_set_retrieve_function2)
MUSTER_FORWARD(gnutls_certificate_set_retrieve_function3)
MUSTER_FORWARD(gnutls_certificate_set_trust_list)
MUSTER_FORWARD(gnutls_certificate_set_x509_key_file2)
MUSTER_FORWARD(gnutls_certificate_set_x509_key_mem)
MUSTER_FORWARD(gnutls_certificate_set_x509_key_mem2)
MUSTER_FORWARD(gnutls_certificate_set_x509_trust_file)
MUSTER_FORWARD(gnutls_certificate_set_x509_trust_mem)
MUSTER_FORWARD(gnutls_cipher_get)
MUSTER_FORWARD(gnutls_credentials_set)
MUSTER_FORWARD(gnutls_deinit)
MUSTER_FORWARD(gnutls_dh_params_deinit)
MUSTER_FORWARD(gnutls_dh_params_import_pkcs3)
MUSTER_FORWARD(gnutls_dh_params_init)
MUSTER_FORWARD(gnutls_handshake_set_hook_function)
MUSTER_FORWARD(gnutls_init)
MUSTER_FORWARD(gnutls_priority_deinit)
MUSTER_FORWARD(gnutls_priority_init)
MUSTER_FORWARD(gnutls_priority_init2)
MUSTER_FORWARD(gnutls_priority_set)
MUSTER_FORWARD(gnutls_protocol_get_version)
MUSTER_FORWARD(gnutls_psk_allocate_server_credentials)
MUSTER_FORWARD(gnutls_psk_free_server_credentials)
MUSTER_FORWARD(gnutls_psk_set_server_credentials_function)
MUSTER_FORWARD(gnutls_record_check_pending)
MUSTER_FORWARD(gnutls_record_get_direction)
MUSTER_FORWARD(gnutls_record_send)
MUSTER_FORWARD(gnutls_server_name_set)
MUSTER_FORWARD(gnutls_session_enable_compatibility_mode)
MUSTER_FORWARD(gnutls_session_get_ptr)
MUSTER_FORWARD(gnutls_session_get_verify_cert_status)
MUSTER_FORWARD(gnutls_session_set_ptr)
MUSTER_FORWARD(gnutls_session_set_verify_cert2)
MUSTER_FORWARD(gnutls_set_default_priority_append)
MUSTER_FORWARD(gnutls_strerror)
MUSTER_FORWARD(gnutls_transport_set_int2)
MUSTER_FORWARD(gnutls_transport_set_ptr)
MUSTER_FORWARD(gnutls_transport_set_pull_function)
MUSTER_FORWARD(gnutls_transport_set_push_function)
MUSTER_FORWARD(gnutls_x509_crt_deinit)
MUSTER_FORWARD(gnutls_x509_crt_get_activation_time)
MUSTER_FORWARD(gnutls_x509_crt_get_expiration_time)
MUSTER_FORWARD(gnutls_x509_crt_import)
MUSTER_FORWARD(gnutls_x509_crt_init)
MUSTER_FORWARD(gnutls_x509_trust_list_init)
