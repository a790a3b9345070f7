"""Builds a later stage into Bazel's disk cache, with the CPU time that other stages leave idle."""

import contextlib
import os
import signal
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

from checks.stages import Bazel


def _keep_nice(build: subprocess.Popen[bytes], base: str) -> None:
    """Linux shares the CPU between sessions first, and Bazel gives each compiler its own."""
    while True:
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if process.name == str(build.pid) or os.readlink(process / "cwd").startswith(base):
                    (process / "autogroup").write_text("19")
        with contextlib.suppress(subprocess.TimeoutExpired):
            build.wait(0.5)
            return


@contextlib.contextmanager
def building(work: Bazel, top: str) -> Iterator[None]:
    """Its result does not count: the stage itself builds what is missing, and reports errors."""
    with tempfile.TemporaryDirectory(prefix="muster-head-start-") as base:
        # With a base of its own, it does not hold the lock of the other stages' server.
        build = subprocess.Popen(
            ["nice", "-n", "19", "bazel", "--batch", f"--output_base={base}", "build",
             "--keep_going", "--experimental_convenience_symlinks=ignore", *work.options, "--",
             *work.targets], cwd=top, start_new_session=True, stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        threading.Thread(target=_keep_nice, args=(build, base), daemon=True).start()
        try:
            yield
        finally:
            build.send_signal(signal.SIGTERM)
            try:
                build.wait(60)
            except subprocess.TimeoutExpired:
                build.kill()
                build.wait()
