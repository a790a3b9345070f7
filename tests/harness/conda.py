"""Installs packages from conda-forge into the user's cache."""

import fcntl
import os
import shutil
import subprocess
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
# The newest versions of conda-forge, which has no HAProxy.
SERVER_VERSIONS = {"consul": "1.7.3", "nginx": "1.31.1", "prometheus": "2.34.0", "traefik": "3.7.1"}
NODE_VERSION = "26.10.0"


def install(name: str, version: str, *others: str, runs_in: str = "") -> str:
    """Returns the directory of the installation, or an empty string without micromamba.

    `others` are further packages for the same directory. With `runs_in`, the installation works
    only after it is copied to that directory.
    """
    prefix = CACHE / f"muster-{name}-{version}{runs_in.replace('/', '-')}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{prefix}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        # conda writes the prefix into its files, so a cache that was moved is of no use.
        complete, contents = prefix / "complete", " ".join([str(prefix), *others])
        if not complete.exists() or complete.read_text() != contents:
            if not shutil.which("micromamba"):
                print(f"skipped: conda-forge's {name}, which needs micromamba", flush=True)
                return ""
            shutil.rmtree(prefix, ignore_errors=True)
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                            "--override-channels", "--channel", "conda-forge",
                            *(["--relocate-prefix", runs_in] if runs_in else []),
                            f"{name}={version}", *others], check=True)
            complete.write_text(contents)
    return str(prefix)
