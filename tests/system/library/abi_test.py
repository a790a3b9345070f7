"""The dependencies and exported symbols of the shared object, and its two headers."""

import re
from pathlib import Path

from tests.harness.programs import TOP
from tests.harness.rack import read
from tests.system.library.embedded import HEADERS
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import SANITIZER_RUNTIME
from tests.system.library.embedded import SOURCES
from tests.system.library.embedded import STRICT
from tests.system.library.embedded import succeed
from tools.examples.library import muster

# So no glog, SQLite or GnuTLS.
MAY_BE_NEEDED = (r"(ld-linux.*|lib(c|m|pthread|dl|rt|gcc_s|atomic|stdc\+\+|"
                 r"uv|protobuf-lite|absl_\w+|sodium|xxhash))\.so\..*")


def functions():
    header = re.sub(r"/\*.*?\*/", "", read(f"{TOP}/src/embed/include/muster.h"), flags=re.DOTALL)
    return sorted(re.findall(r"\b(muster_\w+)\(", header))


class AbiTest(LibraryTest):
    def test_the_library_links_only_allowed_dependencies(self):
        dynamic = succeed("readelf", "--dynamic", self.library)
        needed = re.findall(r"\(NEEDED\).*\[(.*)\]", dynamic)
        self.assertIn("libuv.so.1", needed)
        self.assertEqual([name for name in needed if not re.fullmatch(MAY_BE_NEEDED, name)],
                         [Path(SANITIZER_RUNTIME).name] if SANITIZER_RUNTIME else [])
        self.assertIn("soname: [libmuster.so.0]", dynamic)
        self.assertIn("NODELETE", dynamic)
        self.assertNotIn("undefined symbol", succeed(
            "env", f"LD_LIBRARY_PATH={self.folder}", "ldd", "-r", self.library))

    def test_the_library_exports_only_the_functions_of_its_header(self):
        lines = succeed("nm", "--dynamic", "--extern-only", "--defined-only", self.library)
        names = [line.split()[-1] for line in lines.splitlines()]
        versions = {"MUSTER_0", "MUSTER_0.11"}  # only the GNU linkers add symbols for these
        self.assertEqual(sorted({name.split("@@")[0] for name in names} - versions), functions())
        self.assertEqual({name.split("@@")[1] for name in names if "@@" in name}, versions)
        self.assertIn("muster_open@@MUSTER_0", names)
        self.assertIn("muster_owners@@MUSTER_0.11", names)

    def test_the_python_and_cpp_wrappers_cover_each_function(self):
        python, cpp = read(muster.__file__), read(f"{TOP}/src/embed/include/muster.hpp")
        self.assertEqual([name for name in functions() if f"().{name}" not in python], [])
        self.assertEqual([name for name in functions() if name not in cpp], ["muster_version"])

    def test_the_c_header_is_c99_and_cpp11(self):
        for language, standard in ("c", "c99"), ("c++", "c++11"):
            said = succeed("gcc", f"-x{language}", f"-std={standard}", *STRICT, HEADERS,
                           "-fsyntax-only", "-", input="#include <muster.h>\n" * 2)
            self.assertEqual(said, "")

    def test_the_cpp_header_requires_cpp17(self):
        with self.assertRaisesRegex(AssertionError, "muster.hpp needs C"):
            succeed("g++", "-xc++", "-std=c++14", HEADERS, "-E", "-o/dev/null", "-",
                    input="#include <muster.hpp>\n")

    def test_the_version_macro_matches_the_library(self):
        text = succeed("cpp", HEADERS, input="#include <muster.h>\nMUSTER_VERSION_NUMBER\n")
        parts = self.python_on(self.add_host()).version().split(".")
        self.assertEqual(int(text.split()[-1]), int("".join(each.zfill(3) for each in parts)))

    def test_a_cpp17_program_uses_every_method(self):
        program = self.build("g++", "every_method", "-std=c++17", *STRICT,
                             SOURCES / "every_method.cpp", "-lmuster")
        self.check_every_method(program)
