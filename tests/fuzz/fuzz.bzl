"""Fuzz targets: one source file, built twice."""

load("//tools/bazel:muster.bzl", "muster_cc_binary", "muster_cc_library")
load("//tools/bazel:program_test.bzl", "muster_program_test")

# Gives the entry points and the anonymous namespace of each target their own names.
_JOIN = """(
  echo '#include "tests/fuzz/replay.h"'
  for file in $(SRCS); do
    name=$$(basename $$file _fuzz.cc)
    echo "#define LLVMFuzzerTestOneInput Run_$$name"
    echo "#define Try Try_$$name"
    echo "#line 1 \\"$$file\\""
    sed -e "s|^namespace {$$|namespace { inline namespace $${name}_fuzz {|" \\
        -e "s|^}  // namespace$$|} }|" $$file
    echo "#undef LLVMFuzzerTestOneInput"
    echo "#undef Try"
    echo "const ReplayTarget target_$$name(\\"$$name\\", Run_$$name);"
  done) > $@"""

def muster_fuzz_replay(name):
    """One program with all targets, which builds much faster than one for each."""
    sources = native.glob(["*_fuzz.cc"])
    native.genrule(name = name + "_targets", srcs = sources, outs = ["targets.cc"], cmd = _JOIN)
    muster_cc_binary(
        name = name,
        testonly = True,
        srcs = ["fuzz_target.h", "replay.cc", "replay.h", "targets.cc"],
        apart = ["targets.cc"],
        deps = [each.replace("_fuzz.cc", "_deps") for each in sources],
    )

def muster_fuzz_target(name, deps):
    """From NAME_fuzz.cc and corpus/NAME.

    NAME_replay_test runs the committed corpus under any compiler. NAME_fuzz is the libFuzzer
    program; it needs clang, so only who names it builds it (see README.md).
    """
    muster_cc_library(name = name + "_deps", testonly = True, deps = deps)
    muster_program_test(
        name = name + "_replay_test",
        # Thousands of runs, each of which sanitizers slow down.
        size = "medium",
        program = ":replay",
        args = [name, "tests/fuzz/corpus/" + name],
        data = native.glob(["corpus/" + name + "/**"]),
        tags = ["fuzz"],
    )
    muster_cc_binary(
        name = name + "_fuzz",
        testonly = True,
        srcs = [
            name + "_fuzz.cc",
            "fuzz_target.h",
        ],
        linkopts = ["-fsanitize=fuzzer"],
        tags = [
            "fuzz",
            "manual",
        ],
        deps = deps,
    )
