"""Installs packages from conda-forge into the user's cache."""

import fcntl
import os
import shutil
import subprocess
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")


def install(name: str, version: str) -> str:
    """Returns the directory of the installation, or an empty string without micromamba."""
    prefix = CACHE / f"muster-{name}-{version}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{prefix}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        # conda writes the prefix into its files, so a cache that was moved is of no use.
        complete = prefix / "complete"
        if not complete.exists() or complete.read_text() != str(prefix):
            if not shutil.which("micromamba"):
                print(f"skipped: conda-forge's {name}, which needs micromamba", flush=True)
                return ""
            shutil.rmtree(prefix, ignore_errors=True)
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                            "--override-channels", "--channel", "conda-forge",
                            f"{name}={version}"], check=True)
            complete.write_text(str(prefix))
    return str(prefix)
