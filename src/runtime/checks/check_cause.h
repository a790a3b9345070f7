#pragma once

#include <cstdint>
#include <functional>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/listeners.h"
#include "src/runtime/checks/service_check.h"

// Diagnoses failed health checks. Each function returns an Error whose ok() is true if it has
// nothing to add to CheckResult::reason. Messages never contain a command's output or arguments, or
// an HTTP path, because those can hold secrets.

namespace muster::runtime {

// Returns the likely cause of `result`, and its fix. `where` is the address of the service.
// `listeners` is called only if the connection was refused.
Error FindCause(const CheckTarget& target, const Address& where, const CheckResult& result,
                const std::function<Listeners()>& listeners);

// The source of the address that a health check connects to.
enum class AddressOf : uint8_t {
  kHost,     // the host's advertised address
  kService,  // the service's own address, such as that of a container
  kUrl,
};

// Returns kNoListener or kListensElsewhere if `listeners` shows that nothing listens at `where`.
// `is_local` must be the result of IsLocalIp(where).
Error FindListenerFault(const Listeners& listeners, const Address& where, bool is_local,
                        AddressOf owner = AddressOf::kHost);

// Returns the likely reason why a connection to `where` was refused. Unlike FindListenerFault(), it
// relies on the refusal, so it can also diagnose a remote address or an IPv6-only listener.
// `is_local` must be the result of IsLocalIp(where).
Error ExplainRefusal(const Listeners& listeners, const Address& where, bool is_local,
                     AddressOf owner = AddressOf::kHost);

}  // namespace muster::runtime
