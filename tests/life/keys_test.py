"""Hosts that miss the end of `keys replace`.

tests/unit/member/key_service_test.cc has all steps.
"""

import signal
import subprocess

from programs_test import write
from rack import RackTest
from rack import meet
from rack import read
from rack import save
from rack import until


def replace(host, key, flags=""):
    """The exit code, and what the command prints."""
    run = subprocess.run(host.command(f"keys replace - {flags}"), input=key, text=True, timeout=60,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return run.returncode, run.stdout


class KeysTest(RackTest):
    def test_a_leaked_key_does_not_return_with_a_host(self):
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
        # Before the end, a restart costs neither the membership nor the new key.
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
