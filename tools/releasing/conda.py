"""The compiler and the libraries of the archive: packages of conda-forge, in ~/.cache."""

import dataclasses
import hashlib
import json
import os
import platform
import shutil
import subprocess
import sys
from pathlib import Path

from portable import GLIBC

HERE = Path(__file__).resolve().parent
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "muster-release"
# Bazel's cache knows the compiler by its path, so the path never changes.
PREFIX = CACHE / "prefix"
TRIPLET = f"{platform.machine()}-conda-linux-gnu"
SYSROOT = PREFIX / TRIPLET / "sysroot"
PLATFORMS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}
COMPATIBILITY = "older_glibc.h"


@dataclasses.dataclass(frozen=True, order=True)
class Package:
    name: str
    version: str
    build: str
    subdir: str
    licence: str
    folder: Path  # as it was downloaded
    files: tuple[str, ...]

    def licence_files(self) -> list[Path]:
        files = [*(self.folder / "info/licenses").rglob("*"),
                 *(self.folder / "share/licenses").rglob("*")]
        return sorted(file for file in files if file.is_file())


def tool(name: str) -> Path:
    return PREFIX / "bin" / f"{TRIPLET}-{name}"


def install() -> None:
    """Makes PREFIX anew, so that it has the newest versions that libraries.txt allows."""
    text = (HERE / "libraries.txt").read_text().format(platform=PLATFORMS[platform.machine()])
    wanted = [word for line in text.splitlines() for word in line.partition("#")[0].split()]
    shutil.rmtree(PREFIX, ignore_errors=True)
    # With this variable, the solver takes only packages that run on such a glibc.
    subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", PREFIX,
                    "--override-channels", "--channel", "conda-forge", *wanted],
                   env={**os.environ, "CONDA_OVERRIDE_GLIBC": GLIBC}, stdout=sys.stderr, check=True)
    # The sources name this header as Debian does.
    (PREFIX / "include/postgresql").mkdir(exist_ok=True)
    (PREFIX / "include/postgresql/libpq-fe.h").symlink_to("../libpq-fe.h")
    shutil.copy(HERE / COMPATIBILITY, PREFIX / "include")


def _records() -> list[Path]:
    return sorted((PREFIX / "conda-meta").glob("*.json"))


def packages() -> list[Package]:
    records = [json.loads(path.read_text()) for path in _records()]
    return [Package(each["name"], each["version"], each["build"], each["subdir"], each["license"],
                    Path(each["extracted_package_dir"]), tuple(each["files"])) for each in records]


def bazel_options() -> list[str]:
    # Bazel does not notice a new compiler or system header, but it notices a new flag.
    contents = "".join(f"{path.name}\n" for path in _records()) + (HERE / COMPATIBILITY).read_text()
    return [f"--repo_env=CC={tool('gcc')}",
            f"--repo_env=MUSTER_PREFIX={PREFIX}",
            f"--repo_env=CPLUS_INCLUDE_PATH={PREFIX}/include",
            f"--action_env=CPLUS_INCLUDE_PATH={PREFIX}/include",
            f"--copt=-DMUSTER_LIBRARIES={hashlib.sha256(contents.encode()).hexdigest()[:16]}",
            # Unlike --copt, this follows the precompiled header, which must come first to be used.
            f"--per_file_copt=.*@-include,{COMPATIBILITY}",
            f"--copt=-fdebug-prefix-map={PREFIX}=/conda", "--linkopt=-Wl,--as-needed",
            # libmicrohttpd must call ours, also as a shared library; see gnutls_on_demand.cc.
            "--linkopt=-Wl,--export-dynamic-symbol=gnutls_handshake",
            "--linkopt=-Wl,--export-dynamic-symbol=gnutls_record_recv"]
