"""The versions of Bazel that the tests try. Those of conda-forge are kept in ~/.cache."""

import dataclasses
import fcntl
import os
import shutil
import subprocess
import time
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "muster-bazel-versions"
NO_MICROMAMBA = """micromamba is missing; it installs Bazel {version} from conda-forge
  install it as mamba.readthedocs.io says under 'Micromamba Installation', and put it on the PATH
  with conda, try: conda install --channel conda-forge micromamba"""


class NotInstalled(Exception):
    """A version of Bazel is missing. The message names the remedy."""


@dataclasses.dataclass(frozen=True)
class Bazel:
    program: Path
    install_base: Path  # the files that Bazel has unpacked of itself
    startup: tuple[str, ...] = ()  # options before the command


def version_4() -> Bazel:
    """Debian's Bazel, whatever `bazel` on the PATH is. Without it, conda-forge's stands in."""
    program = shutil.which("bazel-4")
    return Bazel(Path(program), Path("/usr/share/bazel")) if program else from_conda("4.2.2")


def from_conda(version: str) -> Bazel:
    """Installs this version unless it is there."""
    prefix = CACHE / version
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        # conda writes the prefix into its files, so a cache that was moved is of no use.
        complete = prefix / "complete"
        if not complete.exists() or complete.read_text() != str(prefix):
            _install(version, prefix)
            complete.write_text(str(prefix))
    base = next(prefix.glob("share/bazel/install/*/A-server.jar")).parent
    startup = ["--nosystem_rc", f"--server_javabase={prefix}/lib/jvm"]
    # Bazel 9 finds its libraries only from the package's install base. Bazel 4 calls that corrupt.
    if not version.startswith("4."):
        startup.append(f"--install_base={base}")
    return Bazel(prefix / "bin/bazel-real", base, tuple(startup))  # `bazel` splits at spaces


def _install(version: str, prefix: Path) -> None:
    if not shutil.which("micromamba"):
        raise NotInstalled(NO_MICROMAMBA.format(version=version))
    shutil.rmtree(prefix, ignore_errors=True)
    done = subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", str(prefix),
                           "--override-channels", "--channel", "conda-forge", f"bazel={version}"],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise NotInstalled(f"micromamba cannot install Bazel {version}\n{done.stdout}")
    # Bazel trusts its unpacked files only if their times lie ten years ahead. Otherwise it replaces
    # them by ones that do not find conda's libraries. A copy from another file system has no times.
    ahead = time.time() + 10 * 365 * 86400
    for path in prefix.glob("share/bazel/install/*/**/*"):
        os.utime(path, (ahead, ahead))
