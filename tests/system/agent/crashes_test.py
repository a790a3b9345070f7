"""What a crashing agent logs (src/manual/trouble.md, "Get a backtrace after a crash")."""

import contextlib
import ctypes
import json
import os
import re
import shlex
import signal
import subprocess
from pathlib import Path

import pytest

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until

TOP = Path(__file__).absolute().parents[3]


def output_of(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def fields_of(log, event):
    """Parses the only line of this event, in either format."""
    line, = [line for line in log.splitlines() if event in line]
    if line.startswith("{"):
        return json.loads(line)
    return dict(field.split("=", 1) for field in shlex.split(line))


def signal_main_thread(pid, number):
    """With kill(), any thread could receive the signal."""
    assert ctypes.CDLL(None).tgkill(pid, pid, int(number)) == 0


def open_files(pid):
    paths = []
    for link in Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            paths.append(os.readlink(link))
    return paths


@pytest.mark.unsanitized("the sanitizer handles crashes itself")
class CrashTest(RackTest):
    """A report has a time limit, so the tests that read one are timing tests."""

    def setUp(self):
        super().setUp()
        self.rack.may_crash = True

    def add(self, *flags):
        host = self.rack.add(*flags)
        host.before = ["prlimit", "--core=0", "--stack=8388608"]
        return host

    def expect_end(self, host, number):
        self.assertEqual(host.agent.wait(DEADLINE), -number)

    @timing.test(limit=1)
    def test_the_manuals_command_resolves_the_backtrace_of_a_stripped_binary(self):
        folder = self.rack.folder
        build_id = output_of(TOP / "tools/debian/debug-file", self.rack.program, f"{folder}/debug")
        output_of("strip", "-o", f"{folder}/stripped", self.rack.program)
        section = read(TOP / "src/manual/trouble.md").partition("## Get a backtrace")[2]
        script, = [block for block in re.findall(r"```sh.*?\n(.*?)```", section, re.S)
                   if "addr2line" in block]
        script = script.replace("/usr/lib/debug", f"{folder}/debug")
        for log_format in "text", "json":
            host = self.add(f"--log-format={log_format}")
            host.program = f"{folder}/stripped"
            host.start()
            version = host.get("/v1/status")["version"]
            # An idle main thread has a short stack, so the backtrace reaches main().
            until(lambda: read(f"/proc/{host.agent.pid}/stat").split()[2], "S")
            signal_main_thread(host.agent.pid, signal.SIGSEGV)
            self.expect_end(host, signal.SIGSEGV)
            fields = fields_of(host.log(), "agent.crashed")
            self.assertRegex(fields.pop("time"), r"^20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")
            self.assertEqual(fields, {"level": "error", "event": "agent.crashed",
                                      "version": version, "signal": "SIGSEGV",
                                      "build_id": build_id})
            self.assertRegex(fields_of(host.log(), "agent.backtrace")["frames"],
                             r"^([\w.+-]+\+0x[0-9a-f]+ ?)+$")
            functions = output_of("sh", "-ec", script.replace("crash.log", host.log_file))
            self.assertRegex(functions, r"(?ms)^uv_run .*^muster::agent::Run\(.*^main ")

    @timing.test(limit=1)
    def test_each_kind_of_crash_is_logged_and_keeps_its_signal(self):
        library = f"{self.rack.folder}/faults.so"
        output_of("cc", "-shared", "-fPIC", "-w", "-o", library,
                  TOP / "tests/harness/crash_faults.c")
        for fault, number, function in (("InThread", signal.SIGSEGV, "WriteToNull"),
                                        ("InManyThreads", signal.SIGSEGV, "WriteToNull"),
                                        ("OverflowStack", signal.SIGSEGV, "OverflowStack"),
                                        ("InMalloc", signal.SIGSEGV, "WriteToNull"),
                                        ("ThrowException", signal.SIGABRT, "ThrowException"),
                                        ("Twice", signal.SIGABRT, None)):
            host = self.add()
            host.start(f"LD_PRELOAD={library}", f"FAULT={fault}")
            signal_main_thread(host.agent.pid, signal.SIGUSR1)
            self.expect_end(host, number)
            fields = fields_of(host.log(), "agent.crashed")
            self.assertEqual(fields["signal"], number.name)
            self.assertEqual(fields.get("exception"),
                             "St13runtime_error" if fault == "ThrowException" else None)
            self.assertNotIn("confidential", host.log())
            if function:
                frames = fields_of(host.log(), "agent.backtrace")["frames"]
                offset = re.search(r"faults\.so\+(\w+)", frames)[1]
                self.assertRegex(output_of("addr2line", "-fe", library, offset), rf"^{function}\b")

    @timing.test(limit=1)
    def test_the_report_follows_a_rotated_log_file(self):
        path = f"{self.rack.folder}/own.log"
        host = self.add(f"--log-file={path}", "--log-level=error")
        host.start()
        os.rename(path, f"{path}.1")
        host.agent.send_signal(signal.SIGHUP)
        until(lambda: f"{path}.1" in open_files(host.agent.pid), False)
        signal_main_thread(host.agent.pid, signal.SIGBUS)
        self.expect_end(host, signal.SIGBUS)
        self.assertEqual(fields_of(read(path), "agent.crashed")["signal"], "SIGBUS")

    def test_a_full_stderr_pipe_does_not_keep_a_crashed_agent_alive(self):
        path = f"{self.rack.folder}/pipe"
        os.mkfifo(path)
        pipe = os.open(path, os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        with contextlib.suppress(BlockingIOError):
            os.write(pipe, bytes(1 << 20))
        host = self.add()
        host.before += ["sh", "-c", f'exec "$@" 2>{path}', "-"]
        host.start()
        signal_main_thread(host.agent.pid, signal.SIGFPE)
        self.expect_end(host, signal.SIGFPE)

    @timing.test(limit=1)
    def test_a_crash_is_logged_when_muster_runs_as_pid_1(self):
        host = self.add()
        host.before += ["unshare", "--pid", "--fork", "--kill-child"]
        host.start()
        pid = host.agent.pid
        for _ in range(2):  # process 1 runs the agent as its child
            pid = int(read(f"/proc/{pid}/task/{pid}/children"))
        signal_main_thread(pid, signal.SIGABRT)
        self.assertEqual(host.agent.wait(DEADLINE), 128 + signal.SIGABRT)
        self.assertIn("muster+0x", fields_of(host.log(), "agent.backtrace")["frames"])

    def test_the_address_sanitizer_keeps_its_signal_handler(self):
        host = self.add()
        host.start(f"LD_PRELOAD={output_of('gcc', '-print-file-name=libasan.so')}",
                   "ASAN_OPTIONS=symbolize=0")
        signal_main_thread(host.agent.pid, signal.SIGSEGV)
        self.assertEqual(host.agent.wait(DEADLINE), 1)
        self.assertIn("AddressSanitizer: SEGV", host.log())
