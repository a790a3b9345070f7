#pragma once

#include <cstdint>
#include <functional>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/listeners.h"
#include "src/runtime/checks/service_check.h"

// Why a check fails, beyond its reason. Each function returns no error if it has nothing to add.
// No text has the output of a command, its arguments, or the path of an HTTP check.

namespace muster::runtime {

// `where`: the address of the service. `listeners` is called only if the connection was refused.
Error FindCause(const CheckTarget& target, const Address& where, const CheckResult& result,
                const std::function<Listeners()>& listeners);

// Whose address `where` is.
enum class AddressOf : uint8_t {
  kHost,     // the advertised one
  kService,  // its own, such as that of a container
  kUrl,
};

// What the listeners show: kNoListener or kListensElsewhere. `is_local`: IsLocalIp(where).
Error FindListenerFault(const Listeners& listeners, const Address& where, bool is_local,
                        AddressOf owner = AddressOf::kHost);

// The same after a refused connection, which tells more.
Error ExplainRefusal(const Listeners& listeners, const Address& where, bool is_local,
                     AddressOf owner = AddressOf::kHost);

}  // namespace muster::runtime
