#include "src/runtime/programs/sandbox.h"

#include <sys/prctl.h>

#include <cstdlib>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"

namespace muster::runtime {
namespace {

struct SandboxLimit {
  const char* signs;  // error texts that indicate this limit, separated by '|'
  const char* limit;
  const char* lines;  // unit settings that lift it; null if most sandbox settings imply it
};

// The first matching entry is used.
constexpr SandboxLimit kSandboxLimits[] = {
    {"sudo |sudo:|no new privileges", "the systemd sandbox forbids sudo and other setuid programs",
     nullptr},
    {"ping: Operation not|ping: socket|check_icmp|check_ping|cap_net_raw|fping",
     "the systemd sandbox forbids raw sockets",
     "AmbientCapabilities=CAP_NET_RAW and CapabilityBoundingSet=CAP_NET_RAW"},
    {"Read-only file system", "the systemd sandbox makes most directories read-only",
     "ReadWritePaths=DIR"},
    {"Address family not supported", "the systemd sandbox allows only IP, unix and netlink sockets",
     "RestrictAddressFamilies="},
    {"/tmp|/var/tmp", "the systemd sandbox has its own /tmp and /var/tmp", "PrivateTmp=no"},
    {"/home|/root|/run/user", "the systemd sandbox hides /home, /root and /run/user",
     "ProtectHome=read-only"},
    {"/dev/sd|/dev/vd|/dev/xvd|/dev/nvme|/dev/md|/dev/mapper|/dev/disk|/dev/ttyS|/dev/ttyUSB|/dev/"
     "dri|/dev/kvm|/dev/ipmi|nvidia",
     "the systemd sandbox hides devices", "PrivateDevices=no and ProtectClock=no"},
    {"dmesg|/dev/kmsg", "the systemd sandbox hides the kernel log",
     "ProtectKernelLogs=no, PrivateDevices=no, ProtectClock=no and SystemCallFilter=syslog"},
    {"modinfo|/lib/modules", "the systemd sandbox hides kernel modules", "ProtectKernelModules=no"},
    {"unshare|bwrap|podman", "the systemd sandbox forbids namespaces",
     "RestrictNamespaces=no and SystemCallFilter=@mount"},
    {"setarch|linux32", "the systemd sandbox forbids setarch", "LockPersonality=no"},
    {"Bad system call", "the systemd sandbox forbids binaries for other architectures",
     "SystemCallArchitectures="},
    {"Operation not permitted", "the systemd sandbox forbids uncommon system calls",
     "SystemCallFilter="},
};

// Returns whether `sign` occurs at the start of a word, so that "/srv/tmp" does not match "/tmp".
bool BeginsAWord(std::string_view text, std::string_view sign) {
  for (size_t at = text.find(sign); at != std::string_view::npos; at = text.find(sign, at + 1)) {
    if (at == 0 || !absl::ascii_isalnum(static_cast<unsigned char>(text[at - 1]))) return true;
  }
  return false;
}

}  // namespace

bool IsInSandbox() {
  return std::getenv("INVOCATION_ID") != nullptr && prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
}

Error FindSandboxLimit(std::string_view text) {
  for (const SandboxLimit& each : kSandboxLimits) {
    for (const absl::string_view sign : absl::StrSplit(each.signs, '|')) {
      if (!BeginsAWord(text, ToStd(sign))) continue;
      return {
          errors::kFileForbidden, each.limit,
          each.lines == nullptr
              ? "run it in a separate unit: use 'muster run' for a health check, or muster-events@ "
                "for an event handler"
              : absl::StrCat(
                    "if it works in a shell of the user muster, add ", each.lines,
                    " below [Service] with 'sudo systemctl edit muster', and restart that unit")};
    }
  }
  return {};
}

}  // namespace muster::runtime
