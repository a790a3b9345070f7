"""What a test needs from the machine. A user without root cannot install it, or become root."""

import dataclasses
import glob
import os
import shutil
import subprocess
from collections.abc import Callable
from collections.abc import Iterable


@dataclasses.dataclass(frozen=True)
class Need:
    name: str
    is_met: Callable[[], bool]
    is_optional: bool = False  # not even root can get it from tools/setup


def unmet(needs: Iterable[Need]) -> list[Need]:
    return [need for need in needs if not need.is_met()]


def programs(*names: str) -> tuple[Need, ...]:
    def program(name: str) -> Need:
        return Need(name, lambda: shutil.which(name) is not None)

    return tuple(map(program, names))


def _output(*command: str) -> str | None:
    """None if the command fails, or is missing."""
    try:
        return subprocess.check_output(command, text=True, stderr=subprocess.DEVNULL)
    except (OSError, subprocess.CalledProcessError):
        return None


def _library(file: str) -> Need:
    return Need(file, lambda: (_output("g++", f"-print-file-name={file}") or "").startswith("/"))


ROOT = Need("root", lambda: os.geteuid() == 0)
NAMESPACES = Need("root or user namespaces", lambda: ROOT.is_met() or _output(
    "unshare", "--map-root-user", "--net", "--mount", "true") is not None)
NETWORK_TOOLS = programs("ip", "nft")
LOOP_DEVICES = Need("loop devices", lambda: os.path.exists("/dev/loop-control"), is_optional=True)
GOOGLETEST = _library("libgmock.a")
RAPIDCHECK = _library("librapidcheck.a")
BENCHMARK = _library("libbenchmark.so")
MICROMAMBA = Need("micromamba", lambda: shutil.which("micromamba") is not None, is_optional=True)
SERVERS = (Need("Redis", lambda: shutil.which("redis-check-rdb") is not None),
           Need("PostgreSQL", lambda: bool(glob.glob("/usr/lib/postgresql/*/bin/postgres"))))
