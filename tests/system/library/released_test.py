"""An application and the agents are upgraded separately, and so are a program and its library."""

import json
import os

from tests.compat import releases
from tests.harness.rack import ReleasedTest
from tests.harness.rack import until
from tests.system.library.embedded import CProgram
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import SOURCES
from tests.system.library.embedded import error_of
from tests.system.library.embedded import settings_of
from tests.system.library.embedded import statuses
from tests.system.library.interoperability_cases import InteroperabilityCases


class ReleaseTest(LibraryTest, ReleasedTest):
    __test__ = False  # only the subclasses for each release run
    released = ""  # the path of a program, or of a folder with a library and its headers


class ReleasedAgents(InteroperabilityCases, ReleaseTest):
    """Released agents run with the current library."""

    def setUp(self):
        super().setUp()
        self.rack.program = self.released


class ReleasedLibrary(InteroperabilityCases, ReleaseTest):
    """A released library runs with the current agents."""

    def setUp(self):
        super().setUp()
        self.install_library(f"{self.released}/{releases.LIBRARY}")


class ReleasedHeaders(ReleaseTest):
    """A program is compiled and linked with a release, and then runs with the current library."""

    def build_and_upgrade(self, compiler, source):
        self.install_library(f"{self.released}/{releases.LIBRARY}")
        program = self.build(compiler, "program", SOURCES / source, "-lmuster", "-Wl,-z,now",
                             headers=f"-I{self.released}/include")
        self.install_library(os.environ["TESTED_LIBRARY"])
        return program

    def test_a_cpp_program_uses_every_method(self):
        self.check_every_method(self.build_and_upgrade("g++", "every_method.cpp"))

    def test_a_c_program_reads_an_error_joins_and_leaves(self):
        agent, host = self.start_agent(), self.add_host()
        program = self.watch(CProgram(host, self.build_and_upgrade("gcc", "host.c")))
        refused = program.call("open", "tolerance=soon")
        error = error_of(self.python_on(host).open, "tolerance=soon")
        self.assertEqual((refused.code, refused.cause, refused.text),
                         (error.code, error.cause, error.text))

        program.succeeds("open", *settings_of(host))
        program.succeeds("ready")
        program.succeeds("offer", "web:80")
        until(lambda: [each["address"] for each in agent.ask("GET", "/v1/services")["services"]],
              [f"{host.ip}:80"])
        program.succeeds("leave")
        until(lambda: statuses(agent, host.name), ["left"])
        program.succeeds("close")
        program.end()


def classes_for_releases():
    """The variables are set only with --released."""
    for kind, variable in ((ReleasedHeaders, "RELEASED_LIBRARIES"),
                           (ReleasedLibrary, "RELEASED_LIBRARIES"),
                           (ReleasedAgents, "RELEASED_AGENTS")):
        for commit, path in json.loads(os.environ.get(variable, "{}")).items():
            name = f"{kind.__name__}_{commit}"
            yield name, type(name, (kind,),
                             {"released": path, "__module__": __name__, "__test__": True})


globals().update(classes_for_releases())
