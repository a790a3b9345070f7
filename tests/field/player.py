"""The process that plays one history. It is process 1 of its own network, mounts and processes.

So nothing outlives it. pool.py starts it with a Job as JSON, and reads the Outcome from its output.
"""

import contextlib
import dataclasses
import json
import os
import queue
import shutil
import signal
import sys
import threading
import time
import traceback
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[2]))

from catalogue import KINDS  # noqa: E402
from diary import ScenarioLog  # noqa: E402
from history import parse  # noqa: E402
from host_rules import judge_crash  # noqa: E402
from muster import Muster  # noqa: E402
from outcome import Job, Outcome, Verdict  # noqa: E402
from rack import Rack  # noqa: E402
from referee import Referee  # noqa: E402
from serf import Serf  # noqa: E402
from stalls import stall_meter  # noqa: E402
from tests.harness import agents, switches  # noqa: E402
from threads import background  # noqa: E402
from truth import Truth  # noqa: E402

FOLDER = Path("/run/field")  # in memory, so that the machine's disk delays nothing
LOGS = FOLDER / "logs"
OVERTIME = 900  # seconds after the planned end of the steps; then the referee hangs


def _cpu_seconds() -> float:
    """Of all processes of this history, with those that have ended."""
    ticks = 0
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            ticks += sum(map(int, path.read_text().rpartition(")")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


class Player:
    def __init__(self, job: Job) -> None:
        self._job, self._history = job, parse(job.history, KINDS)
        self._outcome = Outcome(job.history)
        self._ended: queue.SimpleQueue[str] = queue.SimpleQueue()  # a crash, or an empty text
        switches.prepare(str(FOLDER))
        switches.sh("mount -t tmpfs faketime /dev/shm")  # libfaketime names its files by the pid
        LOGS.mkdir()
        start = time.monotonic()
        self._truth = Truth(lambda: time.monotonic() - start)
        self._diary = ScenarioLog(self._truth.now, open(LOGS / "diary", "w", buffering=1))
        product = Serf(self._history, self._diary) if job.is_serf else Muster(
            self._history, self._diary, FOLDER, job.program, job.release, job.is_mixed)
        self._rack = Rack(self._history, product, self._truth, self._diary, FOLDER, LOGS)
        self._idle_agent = agents.AgentHost(job.program, "idle", f"{FOLDER}/idle",
                                            ["--advertise=127.0.0.1", "--datastore=none"])
        self._meter = stall_meter(self._idle_agent, lambda: [
            pid for host in self._rack.hosts() for unit in list(host.units.values())[:1]
            if (pid := unit.pid())])

    def play(self) -> Outcome:
        threading.excepthook = lambda crash: self._ended.put(
            "".join(traceback.format_exception(crash.exc_value)))
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, lambda *_: self._ended.put("it was interrupted"))
        background(self._judge)
        try:
            crash = self._ended.get(timeout=self._history.end() + OVERTIME)
        except queue.Empty:
            crash = "the referee hangs:\n" + "\n".join(
                "".join(traceback.format_stack(frame, 3))
                for frame in sys._current_frames().values())
        finally:
            for host in self._rack.hosts():  # a frozen disk would outlive its namespace
                host.disk.retire()
        return self._finish(crash)

    def _judge(self) -> None:
        self._idle_agent.start()
        self._meter.start()
        referee = Referee(self._rack)
        if referee.form_cluster():
            self._meter.reset()
            referee.take_steps()
            self._outcome.lists_right_after = referee.wait_for_calm()
        self._ended.put("")

    def _finish(self, crash: str) -> Outcome:
        for log in sorted(LOGS.glob("*.log")):
            if report := judge_crash(log.stem, None, log.read_text(errors="replace")):
                self._diary.find("crash", report)
        outcome = dataclasses.replace(
            self._outcome, findings=self._diary.findings(), crashes=[crash] if crash else [],
            stall=round(self._meter.longest(), 2), seconds=round(self._truth.now()),
            cpu_seconds=_cpu_seconds())
        if self._job.keeps_logs or outcome.findings or outcome.verdict() is Verdict.BROKEN:
            shutil.copytree(LOGS, self._job.logs)
            outcome.logs = self._job.logs
        return outcome


def main() -> None:
    assert os.getpid() == 1, "only pool.py starts this program"
    os.umask(0o077)
    os.setsid()  # the scheduler shares the processors by session
    print(json.dumps(dataclasses.asdict(Player(Job(**json.loads(sys.argv[1]))).play())), flush=True)
    os._exit(0)  # the kernel ends all other processes and threads


if __name__ == "__main__":
    main()
