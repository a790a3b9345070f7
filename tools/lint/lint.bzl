"""Runs clang-tidy as Bazel tests. tools/checks/README.md explains the design."""

def _tidy_test(ctx):
    script = ctx.actions.declare_file(ctx.label.name + ".sh")
    ctx.actions.write(script, '#!/bin/sh\nPYTHONPATH=. exec python3 -B "$@"\n', True)
    runfiles = ctx.runfiles(ctx.files.data + ctx.files._checksum)
    return [DefaultInfo(executable = script, runfiles = runfiles)]

tidy_test = rule(
    _tidy_test,
    doc = "Runs Python with `args`, and runs again after an upgrade of clang-tidy.",
    attrs = {
        "data": attr.label_list(allow_files = True),
        "_checksum": attr.label(default = "@system//:clang_tidy.txt", allow_files = True),
    },
    test = True,
)

def tidy_units(name, srcs, units):
    """Declares a test for each of the `units`, which map a name to directories of `srcs`."""
    native.genrule(
        name = name,
        testonly = True,
        srcs = srcs + ["units.py", "//:.clang-tidy", "//tools/checks:older_files.txt"],
        outs = [unit + ".zip" for unit in units],
        cmd = "python3 $(location units.py) pack $(GENDIR) %s -- $(SRCS)" % " ".join([
            "$(location %s.zip)=%s" % (unit, ",".join(directories))
            for unit, directories in units.items()
        ]),
    )
    for unit in units:
        tidy_test(
            name = unit,
            size = "medium",
            args = ["$(location units.py)", "check", "$(location %s.zip)" % unit],
            data = ["units.py", unit + ".zip"],
            tags = ["tidy"],
        )
