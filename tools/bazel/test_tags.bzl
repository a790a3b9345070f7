"""The tags and system inputs that a C++ test gets from its directory.

tools/test selects tests by these tags; tests/README.md lists them.
"""

# The first match counts. In Bazel's sandbox, `requires-fakeroot` lets any user create namespaces.
_TAGS = [
    (["tests/unit", "tests/scenario", "tests/compat", "tests/testing"], ["unit", "quick"]),
    (["tests/e2e", "tests/hardening", "tests/store"], ["e2e", "requires-fakeroot"]),
    (["tests/fuzz"], []),
    (["tests"], ["unit"]),
    (["bench"], ["bench"]),
]

# These tests neither start a program of the system nor load one of its libraries on demand, so
# their cached results stay valid when a package is installed.
_HERMETIC = [
    "bench/baselines",
    "bench/gauntlet",
    "tests/compat/formats",
    "tests/lifecycle",
    "tests/property",
    "tests/referee",
    "tests/scenario",
    "tests/sim",
    "tests/unit/base",
    "tests/unit/core",
    "tests/unit/model",
    "tests/unit/seal",
    "tests/unit/sim",
    "tests/unit/wire",
]

def _is_below(directories):
    return any([(native.package_name() + "/").startswith(each + "/") for each in directories])

def test_tags(own_tags):
    """All tags of a test in the current package. A statistical run belongs to no other stage."""
    for directories, tags in _TAGS:
        if _is_below(directories) and "sweeps" not in own_tags:
            return own_tags + tags
    return own_tags

def system_inputs():
    """The `data` that makes a test of the current package run again when the packages change."""
    return [] if _is_below(_HERMETIC) else ["//tools/third_party:installed"]
