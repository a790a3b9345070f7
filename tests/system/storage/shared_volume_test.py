"""A new volume of the container image, which any user may be the first to use."""

import os
import stat
from pathlib import Path

from tests.harness.machine import AS_NOBODY
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import until

IMAGE_USER, NOBODY = 100, 65534


class SharedVolumeTest(RackTest):
    def launch(self, owner, has_key):
        self.host = self.rack.add()
        self.volume = Path(self.rack.folder, "lib/muster")
        self.volume.mkdir(parents=True)
        os.chown(self.volume, owner, owner)
        self.volume.chmod(0o1777)
        if has_key:
            keys = self.volume / "keys"
            keys.touch(0o600)
            keys.write_text(self.host.run("keygen --quiet")[1])
            os.chown(keys, NOBODY, NOBODY)
        return self.host.launch(f"XDG_STATE_HOME={self.volume.parent}", *AS_NOBODY,
                                only=[f"--advertise={self.host.ip}"])

    def expect_private_data_in(self, directory):
        self.host.socket = f"{directory}/agent.sock"
        until(lambda: self.host.why_not("live"), "")
        assert stat.S_IMODE(directory.stat().st_mode) == 0o700

    def test_the_owner_makes_it_private_although_it_contains_a_key(self):
        self.launch(NOBODY, has_key=True)
        self.expect_private_data_in(self.volume)
        self.host.says("status", 0, "on, key")

    def test_another_user_gets_a_subdirectory(self):
        self.launch(IMAGE_USER, has_key=False)
        self.expect_private_data_in(self.volume / f"uid-{NOBODY}")

    def test_another_user_does_not_start_without_the_key_of_the_volume(self):
        assert self.launch(IMAGE_USER, has_key=True).wait(DEADLINE) != 0
        assert f"chown {NOBODY} {self.volume}" in self.host.log()
