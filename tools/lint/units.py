"""Runs clang-tidy on many sources at once, because most of its time goes into shared headers.

  units.py pack GENERATED UNIT.zip=DIRECTORY,... ... -- FILE ...
  units.py check UNIT.zip

`pack` writes one archive for each unit, with exactly the files that the unit reads. Bazel therefore
repeats `check` only if one of these files has changed. GENERATED is the root of generated headers.
"""

import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

OLDER_FILES = "tools/checks/older_files.txt"
_CLANG_TIDY = "clang-tidy-22"
_INCLUDES = ["-I.", "-Isrc/embed/include"]
_SOURCES = (".c", ".cc", ".cpp")
_HEADERS = (".h", ".hpp")
_FUZZER_ENTRY_POINTS = ("LLVMFuzzerTestOneInput", "Try")
_LOCATION = re.compile(r"^(\S+?):(\d+):(?=\d+: )", re.MULTILINE)
_COMPILER_ERROR = re.compile(r"^(\S+\.cc):.*\[clang-diagnostic-error\]$", re.MULTILINE)


def groups(paths: list[str]) -> list[list[str]]:
    """Divides a unit into translation units. .c and .cpp files are not joined."""
    alone = [[path] for path in paths if path.endswith((".c", ".cpp"))]
    joined = [path for path in paths if [path] not in alone]
    return [joined, *alone] if joined else alone


def compiler_options(paths: list[str]) -> list[str]:
    """The .cpp programs use only the library's public header, which supports C++17."""
    languages = {".c": ["-xc"], ".cpp": ["-xc++", "-std=c++17"]}
    return _INCLUDES + languages.get(Path(paths[0]).suffix, ["-xc++", "-std=c++23"])


def join(paths: list[str]) -> tuple[str, list[str]]:
    """Returns a translation unit, and the original "file:line:" of each of its lines.

    Sources are concatenated because some checks ignore included files. clang-tidy ignores #line.
    """
    lines: list[str] = []
    origins: list[str] = []
    for index, path in enumerate(sorted(paths, key=lambda each: not each.endswith(_HEADERS))):
        text = f'#include "{path}"' if path.endswith(_HEADERS) else Path(path).read_text("utf-8")
        text = re.sub(r"(?ms)^namespace \{$(.*?)^\}  // namespace$",
                      rf"namespace {{ inline namespace file{index} {{\1}} }}", text)
        # A macro definition also makes readability-duplicate-include forget the previous file.
        renamed = _FUZZER_ENTRY_POINTS if path.endswith("_fuzz.cc") else ("main",)
        own = [*(f"#define {name} {name.title()}{index}" for name in renamed), *text.split("\n"),
               *(f"#undef {name}" for name in renamed)]
        lines += own
        origins += [f"{path}:{number + 1 - len(renamed)}:" for number in range(len(own))]
    return "\n".join(lines), origins


def write_archive(archive: str, paths: list[str], linted: set[str], generated: str) -> None:
    reads = {".clang-tidy", *paths}
    for group in groups(paths):
        # With -MG, a missing header fails the test of this unit, and not the build of all units.
        rule = subprocess.run(["gcc", "-M", "-MG", *compiler_options(group), f"-I{generated}", "-"],
                              input=join(group)[0], stdout=subprocess.PIPE, encoding="utf-8").stdout
        reads.update(os.path.normpath(word) for word in rule.split() if os.path.isfile(word))
    system = hashlib.sha256()
    with zipfile.ZipFile(archive, "w") as output:  # ZipInfo has a constant time stamp.
        for path in sorted(reads):
            if os.path.isabs(path):
                system.update(Path(path).read_bytes())
            else:
                output.writestr(zipfile.ZipInfo(path.removeprefix(generated + "/")),
                                Path(path).read_bytes())
        output.writestr(zipfile.ZipInfo("unit.json"), json.dumps(
            {"paths": paths, "reported": sorted(reads & linted), "system": system.hexdigest()}))


def pack(generated: str, units: list[str], files: list[str]) -> None:
    """Gives each file that is not exempt to the unit with the nearest directory above it."""
    linted = {path for path in files
              if path.endswith(_SOURCES + _HEADERS) and not path.startswith(generated + "/")}
    linted -= set(Path(OLDER_FILES).read_text("utf-8").splitlines())
    archives = {directory + "/": archive for archive, names in (each.split("=") for each in units)
                for directory in names.split(",")}
    members: dict[str, list[str]] = {archive: [] for archive in archives.values()}
    for path in sorted(linted):
        above = [directory for directory in archives if path.startswith(directory)]
        if not above:
            sys.exit(f"{path} belongs to no unit. Add its directory to tools/lint/BUILD.bazel.")
        members[archives[max(above, key=len)]].append(path)
    for archive, paths in members.items():
        write_archive(archive, paths, linted, generated)


def lint(paths: list[str], reported: list[str]) -> bool:
    """Prints the findings in one translation unit, and returns whether it has passed."""
    text, origins = join(paths)
    Path("joined.cc").write_text(text, "utf-8")
    done = subprocess.run(
        [_CLANG_TIDY, "--quiet", "--config-file=.clang-tidy",
         f"--header-filter=(^|/)({'|'.join(map(re.escape, reported))})$", "joined.cc", "--",
         "-ferror-limit=0", *compiler_options(paths)],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", errors="replace")

    def original(match: re.Match[str]) -> str:
        path = os.path.normpath(match[1]).removeprefix(os.getcwd() + "/")
        return origins[int(match[2]) - 1] if path == "joined.cc" else f"{path}:{match[2]}:"

    output = _LOCATION.sub(original, done.stdout)
    errors = {match[1]: match[0] for match in _COMPILER_ERROR.finditer(output) if match[1] in paths}
    if 0 < len(errors) < len(paths):
        print("These files are checked separately, because they do not compile with the others:",
              *errors.values(), sep="\n  ")
        others = [path for path in paths if path not in errors]
        return all([lint(others, reported), lint(list(errors), reported)])
    if done.returncode != 0:
        print(f"{output}clang-tidy exited with code {done.returncode}.")
    return done.returncode == 0


def check(archive: str) -> bool:
    if not shutil.which(_CLANG_TIDY):
        sys.exit(f"{_CLANG_TIDY} is not installed. Run tools/setup.")
    with tempfile.TemporaryDirectory() as directory:
        shutil.unpack_archive(archive, directory)
        os.chdir(directory)
        unit = json.loads(Path("unit.json").read_text("utf-8"))
        return all([lint(group, unit["reported"]) for group in groups(unit["paths"])])


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["pack", root, *rest]:
            pack(root, rest[:rest.index("--")], rest[rest.index("--") + 1:])
        case ["check", name]:
            sys.exit(0 if check(name) else 1)
        case _:
            sys.exit(__doc__)
