"""The stages of tools/test: what each one runs, and what it needs. suite.py runs them."""

import dataclasses

from checks import needs
from checks.needs import Need


@dataclasses.dataclass(frozen=True)
class Bazel:
    """One invocation of Bazel."""
    targets: list[str]
    options: tuple[str, ...] = ()
    command: str = "test"
    only_changed: bool = False  # only the packages that differ from policy.LAST_CHECKED
    as_root: bool = False       # an ordinary user runs the tests in a user namespace
    # Targets that need more than their stage, which can run without them.
    optional: dict[str, tuple[Need, ...]] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class Scripts:
    """Commands of ours that close on 'N passed, N failed'."""
    commands: list[str]
    uses_program: bool = True


@dataclasses.dataclass(frozen=True)
class Stage:
    title: str
    work: Bazel | Scripts
    needs: tuple[Need, ...] = ()


def _without(patterns: list[str]) -> list[str]:
    return [f"-{pattern}" for pattern in patterns]


# Tests that mostly wait, for real agents or real servers. So more run at once than there are cores.
WAITING = ["//tests/e2e/...", "//tests/hardening/...", "//tests/store/..."]
AT_ONCE = ("--jobs=8", "--local_test_jobs=8")
# Some tests wait, and must not keep a compiler from running.
BESIDE_COMPILERS = ("--jobs=HOST_CPUS*3", "--local_test_jobs=HOST_CPUS*2")

# Statistical runs of the simulator.
SWEEPS = ["//tests/referee:sweeps_test", "//tests/sim:swarm_test", "//tests/sim:swarm_self_test",
          "//tests/sim:swarm_of_seeds_test", "//tests/sim:swarm_of_versions_test"]
BENCHMARKS = ["//bench/..."]
# The inputs of the fuzzers look for memory errors, which only the sanitizers show.
FUZZERS = ["//tests/fuzz/..."]

# Sanitizers watch code that reads bytes from outside, or talks to the system. The core and the
# simulator are slow under sanitizers, so only the scenarios and the swarm reach their code here.
SANITIZED = ["//tests/sim:swarm_test", *FUZZERS, *(f"//tests/{folder}/..." for folder in (
    "unit/agent", "unit/api", "unit/base", "unit/cli", "unit/dns", "unit/embed", "unit/member",
    "unit/runtime", "unit/store", "unit/wire", "scenario", "store"))]

# All parts that have threads: the worker, the log, name lookups, the data folder, the datastores,
# the library.
THREADED = ["//tests/unit/agent/...", "//tests/unit/embed/...", "//tests/unit/member/...",
            "//tests/unit/runtime:all", "//tests/unit/store/...", "//tests/store/..."]

WITH_RAPIDCHECK: dict[str, tuple[Need, ...]] = {"//tests/property/...": (needs.RAPIDCHECK,)}
WITH_SERVERS: dict[str, tuple[Need, ...]] = dict.fromkeys([
    "//tests/store/...", "//tests/e2e:soak_test",
    *(f"//tests/e2e:presence{part}_test" for part in ("", "_damage", "_faults", "_rows"))],
    needs.SERVERS)
HOSTS = (needs.ROOT, *needs.NETWORK_TOOLS)

# In the order in which they run.
STAGES = {
    "unit": Stage("build, unit tests and simulator", Bazel(
        ["//...", *_without(WAITING + SWEEPS + BENCHMARKS + FUZZERS)], BESIDE_COMPILERS,
        optional=WITH_RAPIDCHECK), (needs.GOOGLETEST,)),
    "life": Stage("small clusters, and what happens to their hosts", Scripts(
        ["tests/life/run"]), (*HOSTS, *needs.programs("node"))),
    "e2e": Stage("real agents and datastores", Bazel(
        WAITING, AT_ONCE, as_root=True, optional=WITH_SERVERS),
        (needs.GOOGLETEST, needs.NAMESPACES, *needs.NETWORK_TOOLS)),
    "api": Stage("the generated reference matches the program", Scripts(
        ["tools/api/test", "tools/reference/test"])),
    "examples": Stage("examples with real agents (Node, nginx, Serf)", Scripts(
        ["tools/examples/test", "tools/examples/serf/test"]),
        (needs.NAMESPACES, *needs.programs("node", "npm", "ip"))),
    "metrics": Stage("alerts and metrics (promtool)", Scripts(
        ["tools/examples/monitoring/test"]), needs.programs("promtool")),
    "dns": Stage("real programs find services by name", Scripts(["tests/dns/run"]), HOSTS),
    "balancers": Stage("where real balancers send requests, with the manual's recipes", Scripts(
        ["tests/balancers/run"]), HOSTS),
    "library": Stage("libmuster beside agents, and in other programs", Scripts(
        ["tests/library/run"]), HOSTS),
    "sweeps": Stage("statistical runs of the simulator", Bazel(SWEEPS), (needs.GOOGLETEST,)),
    "tidy": Stage("house rules and linters", Scripts(
        ["tools/tidy --selftest", "tools/tidy", "tools/checks/test"], uses_program=False)),
    "package": Stage("Debian package on clean hosts", Scripts(["tools/debian/test"]), HOSTS),
    "page": Stage("the page, in Chromium", Scripts(["tests/page/run"]), HOSTS),
    "manual": Stage("the commands of the manual, on clean hosts", Scripts(
        ["tests/manual/run"]), HOSTS),
    "compat": Stage("released programs beside this one", Scripts(
        ["tests/compat/run", "tests/life/run --released", "tests/dns/run --released",
         "tests/library/run --released"]), HOSTS),
    "field": Stage("histories with real agents, disks and commands", Scripts(
        ["tests/field/selftest", "tools/field --wave"]),
        (*HOSTS, needs.LOOP_DEVICES, *needs.programs("mkfs.ext4", "redis-check-rdb"))),
    "bazel": Stage("Muster as a dependency of another workspace", Scripts(
        ["tools/bazel/test Bazel4Test"], uses_program=False)),
    "modules": Stage("Bazel 7 and 9, and Muster as a module", Scripts(
        ["tools/bazel/test Bazel7Test Bazel9Test"], uses_program=False), (needs.MICROMAMBA,)),
    "bench": Stage("the benchmarks build, and their short forms run", Bazel(BENCHMARKS),
                   (needs.GOOGLETEST, needs.BENCHMARK, *needs.SERVERS)),
    "burst": Stage("a burst of Feathers records, beside Redis", Scripts(
        ["bench/feathers/run --short"]),
        (needs.NAMESPACES, *needs.programs("node", "npm", "redis-check-rdb", "ip"))),
    "scale": Stage("real agents among thousands of scripted members", Scripts(
        ["bench/scale/run --short"]), (needs.NAMESPACES, *needs.programs("ip"))),
    "threads": Stage("parts with threads, under the thread sanitizer", Bazel(
        THREADED, ("--config=threads", *BESIDE_COMPILERS), as_root=True),
        (needs.GOOGLETEST, needs.NAMESPACES, *needs.SERVERS)),
    "checked": Stage("tests with sanitizers (clang)", Bazel(
        SANITIZED, ("--config=clang", *BESIDE_COMPILERS), as_root=True),
        (needs.GOOGLETEST, needs.NAMESPACES, *needs.programs("clang"))),
    "files": Stage("each source by itself (clang, layers)", Bazel(
        ["//src/..."], ("--config=files", "--output_groups=compilation_outputs"), "build",
        only_changed=True), needs.programs("clang")),
    "release": Stage("each kind of package", Scripts(
        ["tools/releasing/test"], uses_program=False), (needs.ROOT,)),
}

# Some of these wait, so they run side by side. A stage of DEFAULT runs only beside others of
# DEFAULT, because any other stage would bring its packages. Bazel runs one command at a time, so
# each group has at most one of its stages.
SIDE_BY_SIDE = [("life", "e2e", "api"), ("examples", "metrics", "dns", "library", "sweeps"),
                ("tidy", "package", "page", "manual"), ("bazel", "modules")]

# What `tools/test` runs: today's behaviour. `tools/setup test` installs what these need.
DEFAULT = ["unit", "life", "e2e", "api"]
# What `tools/test all` runs. The stage `release` takes eight whole builds.
ALL = [name for name in STAGES if name != "release"]
