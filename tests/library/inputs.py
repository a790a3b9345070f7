"""Finds or fetches what the tests need, while the machine's network is there."""

import fcntl
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.compat import releases
from tests.harness import programs
from tests.life import rack

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
# Debian has 3.21. conda-forge has this version also as a static archive.
OTHER_PROTOBUF = "6.33.5"
# Released agents of this format and of later ones run beside the library.
OLDEST_FORMAT = 3


def library():
    if given := os.environ.get("MUSTER_LIBRARY"):
        path = given
    elif built := os.environ.get("BAZEL_BIN"):
        path = f"{built}/src/embed/libmuster.so.0"
    else:
        path = programs.build(programs.TOP, "src/embed:libmuster.so.0")
    if not os.path.isfile(path):
        sys.exit(f"the library {path} is missing\n  try: bazel build //src/embed:libmuster.so.0")
    return os.path.abspath(path)


def other_protobuf():
    """The prefix of conda-forge's protobuf. It is empty if that cannot be installed."""
    prefix = CACHE / f"muster-protobuf-{OTHER_PROTOBUF}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{prefix}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        # conda writes the prefix into its files, so a cache that was moved is of no use.
        complete = prefix / "complete"
        if not complete.exists() or complete.read_text() != str(prefix):
            if not shutil.which("micromamba"):
                print("skipped: protobuf_test.CondaTest, which needs micromamba", flush=True)
                return ""
            shutil.rmtree(prefix, ignore_errors=True)
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                            "--override-channels", "--channel", "conda-forge",
                            f"libprotobuf-static={OTHER_PROTOBUF}"], check=True)
            complete.write_text(str(prefix))
    return str(prefix)


def variables():
    if rack.RELEASED in sys.argv:
        agents = {commit: releases.program(commit)
                  for version, commit in releases.COMMITS.items() if version >= OLDEST_FORMAT}
        libraries = {commit: releases.library_folder(commit) for commit in releases.WITH_LIBRARY}
        return {"TESTED_LIBRARY": library(), "RELEASED_AGENTS": json.dumps(agents),
                "RELEASED_LIBRARIES": json.dumps(libraries)}
    return {"TESTED_LIBRARY": library(), "OTHER_PROTOBUF": other_protobuf()}
