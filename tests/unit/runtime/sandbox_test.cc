#include "src/runtime/programs/sandbox.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "src/base/secret_text.h"

namespace muster::runtime {
namespace {

TEST(SandboxTest, EachRestrictionSuggestsAFixThatIsNotRedactedAsASecret) {
  const std::pair<const char*, const char*> cases[] = {
      {"sudo -n true", "muster run"},
      {"ping: socket: Operation not permitted", "AmbientCapabilities=CAP_NET_RAW"},
      {"touch: cannot touch '/srv/a': Read-only file system", "ReadWritePaths=DIR"},
      {"Address family not supported by protocol", "RestrictAddressFamilies= "},
      {"test -e /tmp/mark", "PrivateTmp=no"},
      {"ls /home", "ProtectHome=read-only"},
      {"ls /dev/vda", "PrivateDevices=no"},
      {"dmesg: read kernel buffer failed: Operation not permitted", "ProtectKernelLogs=no"},
      {"ls /lib/modules", "ProtectKernelModules=no"},
      {"unshare: unshare failed: Operation not permitted", "RestrictNamespaces=no"},
      {"setarch: failed to set personality: Operation not permitted", "LockPersonality=no"},
      {"Bad system call", "SystemCallArchitectures= "},
      {"strace: ptrace: Operation not permitted", "SystemCallFilter= "}};
  for (const auto& [output, line] : cases) {
    const std::string remedy = FindSandboxLimit(output).remedy;
    EXPECT_NE(remedy.find(line), std::string::npos) << output << ": " << remedy;
    EXPECT_EQ(HideSecrets(remedy), remedy);
  }
}

TEST(SandboxTest, OtherFailuresAreNotBlamedOnTheSandbox) {
  EXPECT_TRUE(FindSandboxLimit("ls: cannot access '/srv/tmp': No such file or directory").ok());
}

}  // namespace
}  // namespace muster::runtime
