"""`muster keys` when some members have no key, or miss a rotation or the end of a replacement.

tests/unit/member/key_service_test.cc covers each step.
"""

import json
import signal
import subprocess

from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import save
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


def replace(host, key, flags=""):
    """The exit code, and what the command prints."""
    run = subprocess.run(host.command(f"keys replace - {flags}", TIMEOUT), input=key, text=True,
                         timeout=DEADLINE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return run.returncode, run.stdout


class KeyRotationTest(RackTest):
    def test_members_without_a_key_count_as_responding(self) -> None:
        self.rack.start(2)
        key = subprocess.check_output([self.rack.program, "keygen"], text=True)
        path = write(f"{self.rack.folder}/keys", key, 0o600)
        host = self.rack.add(f"--key-file={path}", "--encryption=accept")
        host.start()
        host.says("keys list", 0, "3 of 3 members responded, 2 of them without a key")

    def test_a_rotation_lists_stopped_hosts_and_its_hint_lets_them_rejoin(self):
        old = subprocess.check_output([self.rack.program, "keygen"], text=True)
        for _ in range(4):
            host = self.rack.add()
            host.flags += ["--no-batch", f"--key-file={write(host.data + '.keys', old, 0o600)}"]
            host.start()
        first, second, early, late = self.rack.hosts
        meet(self.rack.hosts)
        save(self.rack.hosts)
        for host in early, late:
            host.agent.terminate()
            host.agent.wait()
        until(lambda: len(first.members("left")), 2)

        first.says("keys rotate", 0, "3 of 3", "did not receive this change: n3, n4",
                   "'muster reload'")
        answer = json.loads(subprocess.check_output(
            first.command("keys rotate -o json -q", TIMEOUT)))
        assert [each["name"] for each in answer["left"]] == ["n3", "n4"], answer
        assert "replace the key file" in answer["left_hint"], answer

        early.start()
        early.says("doctor", 3, "uses the key")
        for host in early, late:
            write(f"{host.data}.keys", read(f"{first.data}.keys"), 0o600)
        early.says("reload", 0)
        late.start()
        meet([first, second, early, late])
        assert "left" not in first.says("keys rotate", 0)

    @with_tolerance()
    def test_hosts_that_miss_a_forced_replacement_rejoin_without_the_leaked_key(self):
        old, new = (subprocess.check_output([self.rack.program, "keygen"], text=True)
                    for _ in range(2))
        for _ in range(7):
            host = self.rack.add()
            host.flags += ["--no-batch", f"--key-file={write(host.data + '.keys', old, 0o600)}"]
            host.start()
        first, last, killed, also_killed, frozen, cut, thief = self.rack.hosts
        meet(self.rack.hosts)
        save(self.rack.hosts)
        away = [killed, also_killed, frozen, cut]
        for host in first, *away:
            assert replace(host, new)[0] == 3
        # A restart during the replacement loses neither the membership nor the new key.
        first.kill()
        first.start()
        cut.says("restart", 0)
        meet(self.rack.hosts)
        assert "keys.replacing" in first.log()

        killed.kill()
        also_killed.kill()
        frozen.agent.send_signal(signal.SIGSTOP)
        cut.drop(f"ip saddr {{ {first.ip}, {last.ip} }}")
        for host in first, last:
            host.drop(f"ip saddr {cut.ip}")
        code, said = replace(last, new, "--force")
        assert code == 0 and "works on n2, n1\n" in said, said
        first.says("tags set made=afterwards", 0)
        last.says("force-leave n7", 0)
        cut.says("restart", 0)

        for host in killed, also_killed:
            host.start()
            assert host.get("/v1/status")["encryption"]["keys"] == 1, "from its first moment"
        frozen.agent.send_signal(signal.SIGCONT)
        for host in first, last, cut:
            host.drop()
        meet([first, last, *away])
        for host in first, last, *away:
            until(lambda: read(f"{host.data}.keys"), new)
            host.says("members -o json", 0, "afterwards")
        assert "afterwards" not in thief.muster("members -o json")
