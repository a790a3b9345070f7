"""Credentials in a Redis URL appear in no output and no log."""

import os

from tests.harness.rack import RackTest
from tests.harness.rack import until


class RedisUrlRedactionTest(RackTest):
    def test_userinfo_without_a_colon_works_as_password_or_user_and_is_redacted(self):
        host = self.rack.add()
        server = f"{self.rack.folder}/redis-server"
        os.symlink("/usr/bin/redis-check-rdb", server)
        host.spawn(server, "--dir", self.rack.folder, "--save", "", "--requirepass", "hunter2",
                   "--user", "nobody7", "on", "nopass", "~*", "+@all")
        until(lambda: "Ready to accept" in host.log())
        for word, code in ("hunter2", 0), ("nobody7", 0), ("wrong99", 1):
            host.flags[1:] = [f"--datastore=redis://{word}@127.0.0.1"]
            host.start()
            said = (host.says("presence list", code) +
                    host.says("status", 0, "redis://***@127.0.0.1"))
            assert word not in said + host.log()
            host.stop()
