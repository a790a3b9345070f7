"""The agent stays responsive while its config file and handlers are on a mount that hangs."""

import subprocess

from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import until

# While the file $HANG exists, stat() blocks for each path that contains "slow".
HANGING_MOUNT = """
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
int stat(const char* path, struct stat* info) {
  while (strstr(path, "slow") && access(getenv("HANG"), F_OK) == 0) usleep(50000);
  return fstatat(AT_FDCWD, path, info, 0);
}
"""


class HungMountTest(RackTest):
    def test_a_hung_mount_does_not_block_responses_or_shutdown(self):
        host, folder = self.rack.add(), self.rack.folder
        library, mark = f"{folder}/mount.so", f"{folder}/hang"
        subprocess.run(["gcc", "-shared", "-fPIC", "-xc", "-o", library, "-"], input=HANGING_MOUNT,
                       text=True, check=True)
        program = write(f"{folder}/slow-program", f"#!/bin/sh\n! test -e {mark}\n", 0o755)
        host.flags = ["--config=" + write(f"{folder}/slow-config", f"""
            [[handler]]
            match = {{ type = "user" }}
            run = ["{program}"]
            [[service]]
            name = "db"
            port = 1
            check = "exec:{program}"
            every = "200ms"
            """)]
        host.start(f"LD_PRELOAD={library}", f"HANG={mark}")
        host.says("services db --status up --expect 1", 0)
        write(mark, "")
        host.succeeds("send job")
        until(lambda: "handler.failed" in host.log())
        host.says("services db --status down --expect 1", 0)
        host.says("doctor", 3, "cannot inspect the handler programs: the disk is not responding")
        host.says("reload", 1, "the disk is not responding", "the previous values remain")
        host.says("restart", 1, "did not exit within")
        host.stop()
