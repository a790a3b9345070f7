"""Finds or fetches what the tests need, while the machine's network is there."""

import json
import re
import subprocess

from tests.compat import releases
from tests.harness import conda
from tests.harness import programs

# Debian has 3.21. conda-forge has this version also as a static archive.
OTHER_PROTOBUF = "6.33.5"
# Released agents of this format and of later ones run beside the library.
OLDEST_FORMAT = 3


def sanitizer_runtime(library: str) -> str:
    """The path of the runtime that a sanitized library needs. Empty for any other library."""
    dynamic = subprocess.check_output(["readelf", "--dynamic", library], text=True)
    if not (name := re.search(r"libclang_rt\.asan\S*\.so", dynamic)):
        return ""
    return subprocess.check_output(["clang-22", f"-print-file-name={name[0]}"], text=True).strip()


def variables(options):
    if options.released:
        agents = {commit: releases.program(commit)
                  for version, commit in releases.COMMITS.items() if version >= OLDEST_FORMAT}
        libraries = {commit: releases.library_folder(commit) for commit in releases.WITH_LIBRARY}
        return {"TESTED_LIBRARY": programs.library(), "RELEASED_AGENTS": json.dumps(agents),
                "RELEASED_LIBRARIES": json.dumps(libraries)}
    library = programs.library()
    return {"TESTED_LIBRARY": library, "SANITIZER_RUNTIME": sanitizer_runtime(library),
            "OTHER_PROTOBUF": conda.install("libprotobuf-static", OTHER_PROTOBUF)}
