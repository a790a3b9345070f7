"""Plays histories side by side, each in a process of its own."""

import concurrent.futures
import dataclasses
import json
import subprocess
import sys
import threading
import time
from pathlib import Path

from history import History
from outcome import Job, Outcome
from tests.harness import agents, networks

PLAYER = str(Path(__file__).resolve().with_name("player.py"))
PACE = 1.0  # seconds between two starts, because forming a cluster costs the most
FEWER_JOBS = (1, 4, 10)  # the divisor for each attempt, since the histories also stall each other

# SIGTERM instead of SIGKILL, so that a player can thaw its disks when this process is killed.
_ISOLATED = ["setpriv", "--pdeathsig=KILL",
             *(word.replace("--kill-child", "--kill-child=TERM") for word in networks.ISOLATED)]


class Pool:
    def __init__(self, template: Job, out: Path, jobs: int) -> None:
        """`out` gets the logs, and the file results.jsonl."""
        self._template, self._out, self._jobs = template, out, jobs
        self._starting, self._reporting = threading.Lock(), threading.Lock()

    def play(self, histories: list[History], attempt: int = 1) -> list[Outcome]:
        """Prints each outcome when it comes."""
        jobs = max(1, self._jobs // FEWER_JOBS[attempt - 1])
        with concurrent.futures.ThreadPoolExecutor(jobs) as threads:
            try:
                return list(threads.map(self._play_one, histories))
            except KeyboardInterrupt:
                threads.shutdown(wait=False, cancel_futures=True)
                raise

    def _play_one(self, history: History) -> Outcome:
        with self._starting:
            time.sleep(PACE)
            logs = self._out / f"seed-{history.seed}-{time.time_ns() // 10**6}"
        job = dataclasses.replace(self._template, history=str(history), logs=str(logs))
        done = subprocess.run(
            [*_ISOLATED, sys.executable, "-B", PLAYER, json.dumps(dataclasses.asdict(job))],
            env=agents.clean_environment(), stdin=subprocess.DEVNULL, capture_output=True,
            text=True)
        try:
            outcome = Outcome(**json.loads(done.stdout))
        except ValueError:
            outcome = Outcome(job.history, crashes=[
                f"the referee has ended with the code {done.returncode}:\n{done.stderr}"])
        with self._reporting, open(self._out / "results.jsonl", "a", encoding="utf-8") as results:
            print(json.dumps({"verdict": outcome.verdict(), **dataclasses.asdict(outcome)}),
                  file=results)
            print(outcome.report(), flush=True)
        return outcome
