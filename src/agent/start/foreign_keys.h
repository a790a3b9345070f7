#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace muster::agent {

// Where a key appears in a config file of Serf or Consul.
enum class KeyScope : uint8_t {
  kTop,
  kService,  // in a service definition; the keys of a health check are accepted there, too
  kCheck,    // in a health check definition
};

// How to replace a config key of Serf or Consul.
struct KeyHint {
  std::string equivalent;  // Muster's key; empty if there is none
  std::string fact;
  std::string remedy;  // the suggested fix, with a reference to the manual
};

// Returns how to replace a Serf or Consul config key, or nullopt if `key` is not one. Ignores case,
// '-' and '_', because Consul also accepts spellings such as "TLSSkipVerify".
std::optional<KeyHint> FindKeyHint(KeyScope scope, std::string_view key);

// Returns the scope of the keys nested in the Consul config key `key`, or nullopt unless `key`
// holds service or health check definitions.
std::optional<KeyScope> ScopeBelow(std::string_view key);

}  // namespace muster::agent
