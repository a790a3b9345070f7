// Prints the formats.txt that records this version's formats in tests/compat.

#include <iostream>

#include "absl/strings/escaping.h"
#include "tests/compat/formats/samples.h"

int main() {
  for (const auto& [name, result] : muster::compat::AllResults()) {
    std::cout << "computes " << name << " " << result << "\n";
  }
  for (const auto& [name, message] : muster::compat::AllMessages()) {
    if (message.bytes.empty() || message.rewrite(message.bytes) != message.bytes) {
      std::cerr << "this version cannot read its own sample " << name << "\n";
      return 1;
    }
    std::cout << "sends " << name << " " << absl::BytesToHexString(message.bytes) << "\n";
  }
}
