"""Errors about config files, health checks, handlers and feeds suggest a fix."""

import re
import subprocess

from tests.harness.drop_ins import DropInTest
from tests.harness.drop_ins import handler
from tests.harness.drop_ins import service
from tests.harness.drop_ins import shown
from tests.harness.rack import until


class ConfigAndFeedHintsTest(DropInTest):
    def test_timeout_errors_name_the_setting_to_change(self):
        self.reload(a=service("slow", check="sleep 10.5") +
                    service("late", 'check-timeout = "200ms"', "sleep 999") +
                    handler("sleep 999", "query", 'timeout = "200ms"'))
        self.other.says("query q --member n2 -o wide", 1, "'timeout' in its [[handler]]")
        self.host.says("doctor", 3, "raise check-timeout", "number 1 of", "'timeout' in its")
        self.other.says(f"feed nginx --service web --to {self.folder}/list --once "
                        "--exec 'sleep 999' --exec-timeout 100ms", 1, "--exec-timeout sets")
        until(lambda: shown(self.other), {"web": "up", "slow": "up", "late": "down"})

    def test_the_suggested_commands_for_utf_16_and_a_failed_feed_check_work(self):
        def follow(line):
            remedy = re.search("try: .*run: (.*)", self.host.run(line)[1])[1]
            return subprocess.check_output(remedy, shell=True, text=True, env={
                "PATH": f"{self.rack.folder}:/usr/bin", "MUSTER_AGENT": self.host.socket})
        (self.folder / "a b.toml").write_text(service("a"), encoding="utf-16")
        follow("reload")
        self.host.succeeds("reload")
        self.assertIn("server 10.22.0.2:80;", follow(
            f"feed nginx --service web --to {self.folder}/list --once --check false"))
