"""`muster run` where a library is missing, or where /proc does not show all processes."""

import re
import subprocess

import pytest

from tests.harness.machine import AS_NOBODY
from tests.harness.machine import PYTHON
from tests.harness.machine import children
from tests.harness.machine import runs
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RemovedRackTest
from tests.harness.rack import sh
from tests.harness.rack import until
from tests.system.supervision.web_service import run

# With hidepid, /proc hides a process that is not dumpable even from its own user.
SERVER = """
import ctypes, os, socket, time
PR_SET_DUMPABLE = 4
ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, 0, 0, 0, 0)
listener = socket.create_server(('', 8080))
print(f'server={os.getpid()};', flush=True)
time.sleep(999)
"""
HIDEPID = "mount -t proc -o hidepid=2 proc /proc"


def after_mounting(script):
    return ["unshare", "--mount", "sh", "-ec", f'{script}; exec "$@"', "-"]


class RestrictedHostsTest(RemovedRackTest):
    def stop_wrapped_server(self, before, hides_children=False):
        """Returns the log of `muster run` after its exit, and the process id of the server."""
        host = self.rack.add()
        server = write(f"{self.rack.folder}/serve", f"#!{PYTHON} -S\n{SERVER}", 0o755)
        runner = run(host, "--drain 0s", "sh", "-c", f"{server}; true", before=before)
        until(lambda: bool(re.search(r"server=\d+;", host.log())))
        for pid in [runner.pid, *children(runner.pid)] if hides_children else []:
            sh(f"nsenter --target {runner.pid} --mount mount -t tmpfs none /proc/{pid}/task/{pid}")
        runner.terminate()
        runner.wait(DEADLINE)
        return host.log(), int(re.search(r"server=(\d+)", host.log())[1])

    @pytest.mark.unsanitized("it hides parts of /proc")
    def test_the_server_is_stopped_without_the_children_file(self):
        log, server = self.stop_wrapped_server(after_mounting("true"), hides_children=True)
        assert not runs(server), log

    @pytest.mark.unsanitized("it hides parts of /proc")
    def test_a_server_that_hidepid_hides_is_stopped(self):
        log, server = self.stop_wrapped_server([*after_mounting(HIDEPID), *AS_NOBODY])
        assert not runs(server), log

    @pytest.mark.unsanitized("it hides parts of /proc")
    def test_a_server_that_cannot_be_found_causes_a_warning(self):
        log, _ = self.stop_wrapped_server([*after_mounting(HIDEPID), *AS_NOBODY],
                                          hides_children=True)
        assert "has left processes running that /proc does not show" in log

    def test_the_warning_names_libcurl_if_it_is_missing(self):
        host, = self.rack.start(1)
        libraries = re.findall(r"=> (\S*/libcurl\S*\.so\.4)$",
                               subprocess.check_output(["/sbin/ldconfig", "-p"], text=True), re.M)
        hide = "; ".join(f"mount --bind /dev/null {path}" for path in libraries)
        run(host, "--check none", "sleep", "999", before=after_mounting(hide))
        until(lambda: bool(re.search(r"warning: web:8080 .*cannot load libcurl", host.log())))
