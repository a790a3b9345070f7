"""Programs that have a protobuf of their own."""

import os
import re

from tests.harness.rack import until
from tests.system.library.embedded import CProgram
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import SOURCES
from tests.system.library.embedded import settings_of
from tests.system.library.embedded import statuses
from tests.system.library.embedded import succeed
from tools.examples.library import muster

CONDA = os.environ.get("OTHER_PROTOBUF")
LINKED = ["serve.o", "-lmuster"]
LOADED = []  # with_protobuf.cpp then loads libserve.so, which needs libmuster
REFUSED, WORKS = "other_protobuf", ""


class ProtobufTest(LibraryTest):
    def compile(self, *flags):
        self.agent = self.start_agent()
        self.build("gcc", "serve.o", "-c", "-fPIC", "-Dmain=Serve", SOURCES / "host.c")
        self.build("gcc", "libserve.so", "-shared", *LINKED)
        self.build("g++", "main.o", "-c", "-fPIC", "-std=c++17", *flags,
                   SOURCES / "with_protobuf.cpp")

    def attempt(self, *link):
        """Links the program with these flags, and runs it. Returns the outcome of muster_open()."""
        host = self.add_host()
        program = self.watch(CProgram(host, self.build("g++", f"{host.name}.program", *link)))
        outcome = program.call("open", *settings_of(host))
        words = re.findall(r"\w*main\.\w+|-l\S*(?:muster|protobuf)\S*|-rdynamic|\S+,ALL",
                           " ".join(link))
        print(f"  {' '.join(words)}: {outcome.cause or 'works'}")
        if outcome.code == muster.OK:
            program.succeeds("ready")
            program.succeeds("offer", f"{host.name}:80")
            self.agent.succeeds(f"wait --for service={host.name}>=1")
            self.agent.succeeds("send hello --wait all")
            program.succeeds("leave")
            program.succeeds("close")
            until(lambda: statuses(self.agent, host.name), ["left"])
        else:
            self.assertEqual(outcome.cause, REFUSED, outcome)
        program.end()
        return outcome

    def works(self, *link):
        outcome = self.attempt(*link)
        self.assertEqual(outcome.cause, WORKS, outcome.text)

    def works_or_has_a_remedy(self, *link, instead=None):
        """`instead` links the same program with the static archive, as the remedy says."""
        outcome = self.attempt(*link)
        if outcome.cause == REFUSED:
            flags = re.findall(r"-Wl,[\w,-]+", outcome.text.partition("try: ")[2])
            self.assertTrue(flags, outcome.text)
            self.works(*(instead or link), *flags)

    def check_archive(self, *protobuf):
        self.works_or_has_a_remedy("main.o", *LINKED, *protobuf)
        self.works("main.o", *LOADED, *protobuf)
        self.works_or_has_a_remedy("main.o", *LOADED, "-rdynamic", *protobuf)


class DebianTest(ProtobufTest):
    def test_a_program_can_link_debians_protobuf_shared_or_static(self):
        self.compile()
        self.works("main.o", "-lprotobuf", *LINKED)
        self.works("main.o", *LINKED, "-lprotobuf")
        self.works("main.o", *LOADED, "-lprotobuf")
        self.check_archive("-l:libprotobuf.a")


class CondaTest(ProtobufTest):
    __test__ = bool(CONDA)

    def test_conda_forges_protobuf_works_or_is_rejected_with_an_error(self):
        self.compile(f"-isystem{CONDA}/include")
        shared = succeed("pkg-config", "--libs", "protobuf",
                         env={**os.environ, "PKG_CONFIG_LIBDIR": f"{CONDA}/lib/pkgconfig"}).split()
        shared.append(f"-Wl,-rpath,{CONDA}/lib")
        static = ["-l:libprotobuf.a" if word == "-lprotobuf" else word for word in shared]
        self.works_or_has_a_remedy("main.o", *LINKED, *shared, instead=["main.o", *LINKED, *static])
        self.attempt("main.o", *shared, *LINKED)
        self.attempt("main.o", *LOADED, *shared)
        # A library of the program brings protobuf. Then -lmuster must be last, as the manual says.
        self.attempt(self.build("g++", "libmain.so", "-shared", "main.o", *shared), *LINKED)
        self.check_archive(*static)
