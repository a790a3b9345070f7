// Files of the host that the agent reads. The first line of the input names the file, and the rest
// is its content.

#include <filesystem>
#include <sstream>
#include <string>
#include <string_view>

#include "src/agent/dns/dns_doctor.h"
#include "src/base/check.h"
#include "src/runtime/checks/ca_certificates.h"
#include "src/runtime/checks/listeners.h"
#include "src/runtime/host_addresses.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/named_input.h"
#include "tests/testing/temp_folder.h"

namespace muster {
namespace {

// A truncated certificate invalidates a bundle, and a second copy of the bundle does not.
void TryCaFile(const std::string& text) {
  MUSTER_CHECK(!runtime::HasPemCertificates(text + "\n-----BEGIN CERTIFICATE-----\nMIIB"));
  MUSTER_CHECK(!runtime::HasPemCertificates(text) ||
               runtime::HasPemCertificates(text + "\n" + text));
}

void TryListeners(const std::string& text) {
  std::istringstream table(text);
  runtime::Listeners listeners;
  listeners.Read(table);
  MUSTER_CHECK(listeners.all.size() <= runtime::Listeners::kRowsMax);
  for (const Address& each : listeners.all) {
    MUSTER_CHECK(each.is_set() && runtime::AnyTakes(listeners.On(each.port()), each));
  }
}

void TryLifetimes(const std::string& text) {
  for (const auto& [address, lifetime] : runtime::ParseLifetimes(text)) {
    MUSTER_CHECK(address.port() == 0);
  }
}

// The text is used for all of the resolver's files. A failed lookup always gets a suggested fix.
void TryResolverFiles(const std::string& text) {
  static const TempFolder root;
  std::filesystem::create_directories(root / "etc/systemd");
  const std::string files[] = {root.Write("etc/resolv.conf", text),
                               root.Write("etc/nsswitch.conf", text),
                               root.Write("etc/systemd/resolved.conf", text)};
  const dns::Settings settings = {Address::V4(0x7f000001, 53)};
  MUSTER_CHECK(!agent::CheckResolver(root.path(), settings, "n1", "").finding.empty());
  MUSTER_CHECK(!agent::CheckResolver(root.path(), settings, "n1", "not found").remedy.empty());
  for (const std::string& file : files) std::filesystem::remove(file);
}

}  // namespace
}  // namespace muster

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const muster::NamedInput input(data, size);
  const std::string text(input.text);
  if (input.name == "ca.pem") muster::TryCaFile(text);
  if (input.name == "tcp") muster::TryListeners(text);
  if (input.name == "if_inet6") muster::TryLifetimes(text);
  if (input.name == "resolver") muster::TryResolverFiles(text);
  return 0;
}
