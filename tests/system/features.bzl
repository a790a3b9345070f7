"""The targets of one directory of system tests."""

load("//tools/bazel:scripts.bzl", "muster_script_test")

def pages(names):
    """The labels of these pages of the manual, whose names are separated by spaces."""
    return ["//:src/manual/%s.md" % name for name in names.split(" ")]

def feature(
        name,
        data = [],
        stages = ["life"],
        workers = 2,
        needs_root = True,
        exclusive = False,
        has_long = False):
    """Declares the test `name`, and optionally NAME_long.

    A test sees only its own directory, the harness and `data`, so it cannot import another feature.
    `stages` are those of tools/test, and `workers` is the number of cases that run at a time.
    """
    data = data + native.glob([name + "/**"], exclude = ["**/__pycache__/**"]) + [
        "__init__.py",
        "conftest.py",
        "pytest.ini",
        "//:muster",
        "//tests/compat:releases.py",
    ]
    tags = (["requires-root"] if needs_root else []) + (["exclusive"] if exclusive else [])
    muster_script_test(
        name = name,
        main = "run",
        args = [name, "-n%d" % workers],
        data = data,
        tags = tags + stages + ["system"],
    )
    if has_long:
        muster_script_test(
            name = name + "_long",
            main = "run",
            args = [name, "--long", "-n4"],
            data = data,
            tags = tags + ["manual"],
        )
