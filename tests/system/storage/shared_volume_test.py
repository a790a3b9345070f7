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
    def setUp(self):
        super().setUp()
        self.host = self.rack.add()

    def make_volume(self, owner, name="muster"):
        self.volume = Path(self.rack.folder, "state", name)
        self.volume.mkdir(parents=True)
        self.marker = self.volume / ".muster-volume"
        self.marker.touch()
        for path in self.volume, self.marker:
            os.chown(path, owner, owner)
        self.volume.chmod(0o1777)

    def add_key(self, owner):
        keys = self.volume / "keys"
        keys.touch(0o600)
        keys.write_text(self.host.run("keygen --quiet")[1])
        os.chown(keys, owner, owner)

    def launch(self, *flags):
        return self.host.launch(f"XDG_STATE_HOME={self.volume.parent}", *AS_NOBODY,
                                only=[f"--advertise={self.host.ip}", *flags])

    def expect_data_in(self, directory, volume_mode):
        self.host.socket = f"{directory}/agent.sock"
        until(lambda: self.host.why_not("live"), "")
        assert stat.S_IMODE(directory.stat().st_mode) == 0o700
        assert stat.S_IMODE(self.volume.stat().st_mode) == volume_mode

    def expect_failure(self, text):
        assert self.launch().wait(DEADLINE) != 0
        assert text in self.host.log()
        assert stat.S_IMODE(self.volume.stat().st_mode) == 0o1777

    def test_the_owner_makes_it_private_at_any_path_although_it_contains_a_key(self):
        self.make_volume(NOBODY, "data")
        self.add_key(NOBODY)
        self.launch(f"--data-dir={self.volume}/")
        self.expect_data_in(self.volume, 0o700)
        self.host.says("status", 0, "on, key")

    def test_the_owner_makes_it_private_from_a_subdirectory(self):
        self.make_volume(NOBODY)
        self.launch(f"--data-dir={self.volume}/data")
        self.expect_data_in(self.volume / "data", 0o700)

    def test_a_directory_without_the_owners_marker_stays_shared(self):
        self.make_volume(NOBODY)
        os.chown(self.marker, IMAGE_USER, IMAGE_USER)
        self.launch(f"--data-dir={self.volume}/data")
        self.expect_data_in(self.volume / "data", 0o1777)

    def test_the_owner_does_not_take_it_from_another_user(self):
        self.make_volume(NOBODY)
        (self.volume / "uid-1000").mkdir()
        self.expect_failure("--user 1000")

    def test_a_third_user_does_not_start_with_a_new_identity(self):
        self.make_volume(IMAGE_USER)
        (self.volume / "uid-1000").mkdir()
        self.expect_failure("--user 1000")

    def test_another_user_gets_a_subdirectory_and_must_put_its_key_there(self):
        self.make_volume(IMAGE_USER)
        own = self.volume / f"uid-{NOBODY}"
        self.launch()
        self.expect_data_in(own, 0o1777)
        self.add_key(NOBODY)
        self.expect_failure(f"move the file to {own}/keys")
        (self.volume / "keys").rename(own / "keys")
        self.host.succeeds("restart")
        self.host.says("status", 0, "on, key")

    def test_another_user_does_not_start_without_the_owners_key(self):
        self.make_volume(IMAGE_USER)
        self.add_key(IMAGE_USER)
        self.expect_failure(f"{self.volume}/keys")
