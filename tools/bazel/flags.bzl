"""The compiler flags of each folder, in each build.

They stand here and not in .bazelrc. So they also hold for generated files and in workspaces that
use this one, and code of others is compiled without our warnings.

Folders differ in two ways, which together are their *variant*: the level, and the role.
"""

load("@system//:compiler.bzl", "IS_GCC", "IS_TESTED_COMPILER", "SHRINKING_LINKOPTS")

_FLAGS = [
    "-std=c++23",
    "-Wno-unknown-warning-option",  # clang does not know some of the names below
    "-Wall",
    "-Wextra",
    "-Wshadow",
    "-Wnon-virtual-dtor",
    "-Woverloaded-virtual",
    "-Wimplicit-fallthrough",
    "-Werror",
    # Debian's abseil includes <ciso646>, which has a #warning.
    "-Wno-cpp",
    # GCC warns wrongly about uninitialised values in abseil's templates. The checked build with
    # clang finds the real ones.
    "-Wno-maybe-uninitialized",
    # GCC takes what follows a #line for a header.
    "-Wno-subobject-linkage",
] + ([
    # GCC collects its garbage from 768 MiB on, not from 256. That saves a tenth of its time.
    "--param=ggc-min-heapsize=393216",
] if IS_GCC else [
    # Later versions mangle some templates differently than GCC did in Debian's abseil.
    "-fclang-abi-compat=17",
])

# All processes of a program increment the same counters in a memory-mapped file (%m%c). No count is
# therefore lost if a process is killed, or calls execve() or _exit(). The path is compiled in,
# because many tests clear the environment. tools/checks/coverage.py has the same path.
_COVERAGE_FLAGS = [
    "-fcoverage-mapping",
    "-fcoverage-compilation-dir=.",
    "-fprofile-instr-generate=/var/tmp/muster-coverage/%m%c.profraw",
    "-fprofile-list=tools/bazel/covered.txt",
    "-fprofile-update=atomic",
    "-mllvm -runtime-counter-relocation",
]

# libmuster.so has a size limit. These save 5 % of its optimised code: no padding before functions
# and jump targets, and no functions that are split into a hot and a cold part.
_COMPACT_FLAGS = [
    "-falign-functions=1",
    "-falign-jumps=1",
    "-fno-reorder-blocks-and-partition",
] if IS_GCC else []

_LEVELS = {
    "optimised": [],
    "small": ["-Os"],
    "cold": ["-Og"],
    "quick": ["-O0", "-U_FORTIFY_SOURCE"],
    "threads": ["-O0", "-U_FORTIFY_SOURCE", "-fsanitize=thread", "-g1"],
}

_ROLES = {
    # The program uses the same objects as libmuster.so, so nothing is compiled twice. Its other
    # objects have the same flags, so that they share the precompiled headers.
    "code": ["-fPIC", "-fvisibility=hidden", "-fvisibility-inlines-hidden"],
    "tests": [],
}

def _below(parent, names):
    return ["%s/%s/" % (parent, name) for name in names.split(" ")]

# These parts of the library run seldom, or wait for the system. Its size has a limit.
_SMALL = (_below("src", "embed member model store/disk") +
          _below("src/core", "asking detours joining judging network self shown syncing") +
          _below("src/runtime", "checks embedding programs"))

# These parts of the program format text, run once, or wait for another process. They compile much
# faster at -Og. link_order.bzl keeps their code out of the other folders.
_COLD = (_below("src", "agent api cli libstdcxx on_demand") +
         _below("src", "sim/report sim/run store/datastore store/sqlite"))

# The exceptions below those folders: they work for each event, member, query or request.
_HOT = (_below("src/agent", "dns events") +
        _below("src/api", "consul context http offer requests") +
        _below("src/member", "model services"))

# Test cases spend their time in what they test, and are compiled in half the time so. In these
# folders, that also holds for their helpers.
_QUICK_TESTS = _below("tests", "compat e2e fuzz scenario store testing unit") + ["bench/soak/"]

# With sanitizers, these layers compile in half the time so, and their tests mostly wait.
_QUICK_WHEN_CHECKED = _below("src", "agent api cli dns embed member runtime store")

# The thread sanitizer watches these. All other objects are those of the normal build. The core has
# no threads, but it shares events with those of libmuster, so the sanitizer must see each change of
# their reference counts.
_THREADED = (_below("src", "agent core embed member runtime store") +
             _below("tests", "store testing") +
             _below("tests/unit", "agent embed member runtime store"))

VARIANTS = [struct(level = level, role = role) for level in _LEVELS for role in _ROLES]

def _setting(name):
    return str(Label("//tools/bazel:" + name))

def _is_in(folders, package = None):
    return any([((package or native.package_name()) + "/").startswith(each) for each in folders])

def is_own_workspace():
    """False in a workspace that uses Muster, which does not have the options of our .bazelrc."""
    return native.repository_name() == "@"

def is_tested_setup():
    """Another compiler, or the flags of another workspace, may bring what we have not seen."""
    return IS_TESTED_COMPILER and is_own_workspace()

def level_in_program(package):
    """The level of a package of the program, in the normal build of our own workspace."""
    if _is_in(_HOT, package):
        return "optimised"
    return "small" if _is_in(_SMALL, package) else "cold" if _is_in(_COLD, package) else "optimised"

def variants_of_folder(has_cases):
    """The variant of a target of the current package in each build, as the argument of a select."""
    is_quick = has_cases or _is_in(_QUICK_TESTS)
    role = "tests" if is_quick else "code"
    usual = "quick" if is_quick else "optimised"
    normal = usual if is_quick else level_in_program(native.package_name())
    if normal == "cold" and not is_own_workspace():
        normal = usual
    instrumented = "quick" if _is_in(_QUICK_WHEN_CHECKED) else usual
    levels = {
        _setting("normal"): normal,
        _setting("checked"): instrumented,
        _setting("coverage"): instrumented,
        _setting("files"): "quick",
        _setting("release"): usual,
        _setting("threads"): "threads" if _is_in(_THREADED) else normal,
        "//conditions:default": usual,
    }
    return {build: struct(level = level, role = role) for build, level in levels.items()}

def flags_of(variant):
    """What sets the variant apart."""
    return _LEVELS[variant.level] + _ROLES[variant.role]

def _compact_flags():
    return select({_setting("release"): [], "//conditions:default": _COMPACT_FLAGS})

def library_flags():
    """For generated classes that are a part of libmuster.so."""
    return ["-std=c++23"] + _ROLES["code"] + _compact_flags()

def library_size_linkopts():
    """Keeps libmuster.so small. Another workspace may use a linker that we have not probed."""
    return select({
        _setting("normal"): SHRINKING_LINKOPTS if is_own_workspace() else [],
        "//conditions:default": [],
    }) + select({
        _setting("with_symbols"): [],
        "//conditions:default": ["-Wl,--strip-all"],
    })

def library_sanitizer_linkopts():
    """A sanitized libmuster.so needs the shared runtime, which the tests preload."""
    return select({
        _setting("checked"): ["-shared-libsan"],
        "//conditions:default": [],
    })

def common_deps():
    """The checksum of the system, and the files that common_flags() name."""
    return [str(Label("//tools/third_party:checksum"))] + select({
        _setting("checked"): [_setting("not_sanitized")],
        _setting("coverage"): [_setting("covered")],
        "//conditions:default": [],
    })

def common_flags():
    """What all variants share."""
    return [each for each in _FLAGS if is_tested_setup() or each != "-Werror"] + select({
        _setting("checked"): ["-fsanitize-ignorelist=tools/bazel/not_sanitized.txt"],
        _setting("coverage"): _COVERAGE_FLAGS,
        "//conditions:default": [],
    }) + _compact_flags() + select({
        _setting("with_ablation"): ["-DMUSTER_ABLATION"],
        "//conditions:default": [],
    }) + select({
        _setting("with_seeded_bugs"): ["-DMUSTER_SEEDED_BUGS"],
        "//conditions:default": [],
    })
