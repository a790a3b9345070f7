"""Finds the agent as the `muster` command does."""

import errno
import glob
import os
import re
import socket
from contextlib import suppress

import httpx

from ._types import MusterError


def parse_address(address: str) -> tuple[str, str | None]:
    """Returns the base URL, and the path of the Unix socket if there is one."""
    is_path = ("/" in address or address.endswith(".sock")) and "://" not in address
    if is_path or address.startswith("unix:"):
        return "http://muster", address.removeprefix("unix:")
    url = f"http://{address}" if re.fullmatch(r"[^/]+:\d+", address) else address
    with suppress(httpx.InvalidURL):
        if url.startswith(("http://", "https://")) and httpx.URL(url).host:
            return url.rstrip("/"), None
    raise MusterError("bad_request", f"{address!r} is not the address of an agent",
                      "use the path of its socket, HOST:PORT or https://HOST:PORT")


def permission_denied(path: str) -> MusterError:
    return MusterError("forbidden", f"this user may not use the agent at {path}",
                       "run 'muster status' as this user to see which group to join")


def find_agent() -> str:
    state = os.getenv("XDG_STATE_HOME", "")
    if not state.startswith("/"):
        state = os.path.expanduser("~/.local/state")
    own = [state, os.getenv("XDG_RUNTIME_DIR", "")] if os.geteuid() != 0 else []
    denied: list[str] = []
    for bases in own, ["/var/lib", "/run"]:
        # A killed agent leaves its socket file behind, so each one is probed.
        results = {path: _probe(path) for base in bases if base.startswith("/")
                   for pattern in ("muster", "muster/*")
                   for path in glob.glob(f"{glob.escape(base)}/{pattern}/agent.sock")}
        live = [path for path, result in results.items() if result in (0, errno.EAGAIN)]
        if len(live) > 1:
            raise MusterError("unreachable", f"several agents are running: {', '.join(live)}",
                              "set MUSTER_AGENT to one of them")
        if live:
            return live[0]
        denied += [path for path, result in results.items() if result == errno.EACCES]
    if denied:
        raise permission_denied(denied[0])
    raise MusterError("unreachable", "no agent is running, or this user may not use it",
                      "check with 'muster status', or set MUSTER_AGENT")


def _probe(path: str) -> int | None:
    try:
        with socket.socket(socket.AF_UNIX) as probe:
            probe.setblocking(False)
            return probe.connect_ex(path)
    except OSError as error:
        return error.errno
