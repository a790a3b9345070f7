"""The tiers and stages of tools/test. suite.py runs them."""

import dataclasses

_REST = "-quick"
_BENCH = "-burst,-scale"


@dataclasses.dataclass(frozen=True)
class Bazel:
    """One invocation of Bazel. Its arguments are separated by spaces."""
    tags: str = ""  # for --test_tag_filters
    targets: str = "//..."
    command: str = "test --build_tests_only"

    @property
    def takes_patterns(self) -> bool:
        """Whether the user's target patterns replace its tests. A script suite always runs."""
        return self.tags in ("", "quick", _REST, "unit", "e2e", "sweeps", _BENCH)


@dataclasses.dataclass(frozen=True)
class Script:
    """A suite that Bazel cannot run, because it runs Bazel or git, or installs packages."""
    command: str
    uses_program: bool = True
    only_with: str = ""  # a program that it needs, and that tools/setup cannot install


@dataclasses.dataclass(frozen=True)
class Stage:
    summary: str
    work: Bazel | Script
    packages: str = ""  # the argument of tools/setup

    @property
    def needs_root(self) -> bool:
        return self.summary.endswith("(needs root)")


def _unit_tests(directories: str) -> str:
    return " ".join(f"//tests/unit/{name}/..." for name in directories.split())


# The sanitizers check code that parses external input or calls the system. The core is slow under
# them, so only the scenarios and the swarm reach it.
_SANITIZED = ("//tests/fuzz/... //tests/scenario/... //tests/sim:short_swarm_test "
              "//tests/store:malformed_input_test "
              + _unit_tests("agent api base cli dns embed member runtime store wire"))
_CLANG, _THREADS, _RELEASE = (f"test --build_tests_only --config={name}"
                              for name in ("clang", "threads", "release"))
# Services, events, reloads, restarts and shutdowns.
_SANITIZED_FEATURES = " ".join(f"//tests/system:{name}"
                               for name in "basics agent config events services".split())

# Each of these stages runs the tests that have its name as a tag.
_TAGGED = {
    "quick": "unit tests, scenarios, and each main function with real agents and datastores",
    "unit": "unit tests, scenarios, property tests and the simulator",
    "system": "all of tests/system: real agents, by feature (needs root)",
    "smoke": "each main function with real agents and datastores",
    "life": "the system tests that need no further packages (needs root)",
    "e2e": "real agents in network namespaces, attacks, and real datastores",
    "api": "the generated reference matches the program",
    "examples": "the JavaScript packages, and the examples for nginx, HAProxy and Serf",
    "metrics": "the metrics of an agent, and the alerts for Prometheus",
    "dns": "dig, nginx and resolvers find services by name (needs root)",
    "consul": "the read-only Consul catalog, with vmagent as its client (needs root)",
    "balancers": "nginx, HAProxy, Traefik and Prometheus with the manual's recipes (needs root)",
    "stacks": "deployments and crashes of npm, nginx and scripts under muster run (needs root)",
    "clients": "the Python, Go and JavaScript clients with real agents (needs root)",
    "library": "libmuster beside agents, and in Python, Redis and other programs (needs root)",
    "sweeps": "statistical runs of the simulator",
    "page": "the web UI and the HTML manual, in Chromium (needs root)",
    "compat": "released programs and clients beside this one; upgrade and rollback (needs root)",
    "field": "fault injection with real agents, disks and commands (needs root)",
    "burst": "the short form of the benchmark with Feathers and Redis",
    "scale": "the short form of the benchmark with thousands of scripted members",
}
_WITH_TEST_PACKAGES = ("quick", "unit", "smoke", "life", "e2e", "api", "sweeps")

STAGES = {
    **{tag: Stage(summary, Bazel(tag), "test" if tag in _WITH_TEST_PACKAGES else "")
       for tag, summary in _TAGGED.items()},
    "lint": Stage("the house rules and the fast linters", Script("tools/tidy", False), "lint"),
    "clang-tidy": Stage("clang-tidy, and the tests of the linters and of tools/test",
                        Bazel("tidy")),
    "build": Stage("builds the program with only the packages that the demo installs",
                   Bazel(targets="//:muster", command="build"), "build"),
    "bench": Stage("the benchmarks build, and their short forms run",
                   Bazel(_BENCH, "//bench/...", "test")),
    "rest": Stage("'bazel test //...', without //bench and the stage quick",
                  Bazel(_REST, "//... -//bench/...", "test")),
    "threads": Stage("real agents, the runtime and the library under the thread sanitizer", Bazel(
        targets="//tests/system:basics //tests/unit/embed //tests/unit/runtime", command=_THREADS)),
    "checked": Stage("tests and fuzzer inputs under the address and undefined-behaviour sanitizers",
                     Bazel(targets=_SANITIZED, command=_CLANG)),
    "sanitized": Stage("real agents under the same sanitizers (needs root)",
                       Bazel(targets=_SANITIZED_FEATURES, command=_CLANG)),
    "layers": Stage("each included header belongs to a declared dependency",
                    Bazel(targets="//src/...", command="build --config=layers")),
    "manual": Stage("each command of the manual runs as written, on clean hosts (needs root)",
                    Script("tests/manual/run")),
    "package": Stage("the Debian packages on clean hosts (needs root)",
                     Script("tools/debian/test")),
    "supervisors": Stage("muster run under systemd and supervisord (needs root)",
                         Script("tests/system/deploy/supervisors")),
    "bazel": Stage("Muster as a dependency of another workspace",
                   Script("tools/bazel/test Bazel4Test")),
    "modules": Stage("Bazel 7 and 9, and Muster as a module (only with micromamba)",
                     Script("tools/bazel/test Bazel7Test Bazel9Test", only_with="micromamba")),
    "editor": Stage("clangd works with tools/compile-commands",
                    Script("tools/checks/test editor_test", False)),
    "long-sweeps": Stage("further seeds of the simulator and the lifecycle checker",
                         Bazel(targets="//tests:long_sweeps")),
    "long-threads": Stage("further tests under the thread sanitizer", Bazel(
        targets=f"//tests/store/... {_unit_tests('agent member store')}", command=_THREADS)),
    "long-checked": Stage("further tests under the other sanitizers", Bazel(
        targets="//tests/store/... //tests/sim:swarm_test", command=_CLANG)),
    "long-sanitized": Stage("the system tests under these sanitizers (needs root)",
                            Bazel("system", "//tests/system:all", _CLANG)),
    "packaged": Stage("the system tests with the release build (needs root)",
                      Bazel("system", "//tests/system:all", _RELEASE)),
    "fuzz": Stage("libFuzzer runs each fuzz target for a minute", Script("tools/fuzz", False)),
    "long-stacks": Stage("all application stacks under muster run (needs root)",
                         Bazel(targets="//tests/system:deploy_long"), "stacks"),
    "long-clients": Stage("the tests of the released JavaScript packages, with this agent "
                          "(needs root)", Bazel(targets="//tests/compat:long_clients")),
    "conda": Stage(
        "the manual's recipes with conda-forge's nginx, Traefik and Prometheus (needs root)",
        Script("tests/system/run balancers --conda")),
    "python-servers": Stage("the clients, with all Python servers (needs root)",
                            Bazel(targets="//tests/system:clients_long"), "stacks"),
    "conda-clients": Stage("the clients with conda-forge's Python, Go and Node (needs root)",
                           Script("tests/system/run clients --conda")),
    "containers": Stage("the manual's recipes on real Docker and Kubernetes (needs root)",
                        Script("tests/system/run containers -n0")),
    "conda-consul": Stage("the Consul catalog beside Consul, and with six clients (needs root)",
                          Script("tests/system/run consul --conda -n2")),
    "power-cuts": Stage("100 power cuts on disks with slow flushes (needs root)", Bazel(
        targets="//tests/system:storage",
        command="test --test_env=TEST_CUTS=100 --test_filter=disk_loses_power")),
    "files": Stage("compiles each source separately, which shows missing includes", Bazel(
        targets="//src/...", command="build --config=files --output_groups=compilation_outputs")),
    "artifacts": Stage("makes each kind of package of the last commit; installs it (needs root)",
                       Script("tools/releasing/test", False)),
}

# `build` and `quick` run before the other stages install their packages, so that CI notices a
# package that a new user would lack.
GROUPS = {
    "all": "lint build quick rest layers sanitized package manual supervisors editor",
    "release": "bench long-sweeps threads long-threads checked long-checked long-sanitized "
               "packaged long-stacks long-clients conda python-servers conda-clients conda-consul "
               "containers power-cuts burst scale fuzz files bazel modules artifacts",
    "tidy": "lint clang-tidy editor",
}
