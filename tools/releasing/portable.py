"""Proves that the files of the archive need nothing but each other and an old glibc."""

import dataclasses
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

GLIBC = "2.28"
# The parts of glibc that every distribution installs with it.
OF_GLIBC = re.compile(r"ld-linux[\w-]*\.so\.\d|lib(c|dl|m|pthread|resolv|rt|util)\.so\.\d")
SEARCH_PATHS = {"bin": "$ORIGIN/../lib", "lib": "$ORIGIN"}


@dataclasses.dataclass(frozen=True)
class Needs:
    libraries: list[str]
    search_path: str
    glibc: list[str]  # versions of symbols, such as 2.17 or ABI_DT_RELR


def needs(file: Path) -> Needs:
    text = subprocess.run(["readelf", "--wide", "--dynamic", "--version-info", file], check=True,
                          env={**os.environ, "LC_ALL": "C"}, stdout=subprocess.PIPE,
                          text=True).stdout
    return Needs(re.findall(r"\(NEEDED\).*\[(.*)\]", text),
                 ":".join(re.findall(r"\((?:RPATH|RUNPATH)\).*\[(.*)\]", text)),
                 re.findall(r"Name: GLIBC_(\S+)", text.partition("Version needs section")[2]))


def _is_old(version: str) -> bool:
    def numbers(text: str) -> list[int]:
        return [int(part) for part in text.split(".")]
    return version[0].isdigit() and numbers(version) <= numbers(GLIBC)


def faults(top: Path, builder: Path) -> Iterator[str]:
    """What would not work on another host. No file may name the folder `builder`."""
    for folder, search_path in SEARCH_PATHS.items():
        for file in sorted((top / folder).iterdir()):
            name, found = file.relative_to(top), needs(file)
            for library in found.libraries:
                if not OF_GLIBC.fullmatch(library) and not (top / "lib" / library).is_file():
                    yield f"{name} needs {library}, which is not in the archive"
            for version in found.glibc:
                if not _is_old(version):
                    yield f"{name} needs GLIBC_{version}, which glibc {GLIBC} does not have"
            if found.search_path != search_path:
                yield f"{name} looks for libraries in '{found.search_path}', not in {search_path}"
            if bytes(builder) in file.read_bytes():
                yield f"{name} names {builder}, a folder of this machine"
