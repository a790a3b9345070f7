"""The headers of others that most sources read, compiled once for each variant of flags.bzl.

A source gets `-include VARIANT.cc`. Both compilers read VARIANT.cc.gch in its place, if it is
there. That file has other bytes after each build, but gives the same objects. As an input of the
compiler it would spoil the cache, so it is an input of the rule that copies the source.
"""

load("@rules_cc//cc:defs.bzl", "cc_library")
load("@system//:compiler.bzl", "IS_GCC")
load("//tools/third_party:libraries.bzl", "COMMON_CLASSES")
load(":flags.bzl", "VARIANTS", "common_deps", "common_flags", "flags_of", "is_tested_setup")

_PACKAGE = "tools/bazel"

# clang is told to keep no times, because a cache may come from another machine.
_TO_WRITE = ["-x", "c++-header"] + ([] if IS_GCC else [
    "-fpch-instantiate-templates",
    "-Xclang -fno-pch-timestamp",
])
_TO_READ = ["-Winvalid-pch"]

_INSTANTIATE = "\n".join(["static_assert(sizeof(%s) > 0);" % each for each in COMMON_CLASSES])

def _text(variant):
    return "precompiled/%s_%s.cc" % (variant.level, variant.role)

def precompiled_headers(name):
    """`name`_ROLE has the texts of that role. Each is compiled when a source needs it."""
    for variant in VARIANTS:
        text = _text(variant)
        stem = text[:-len(".cc")]
        includes = "common_test_headers.h" if variant.role == "tests" else "common_headers.h"
        native.genrule(
            name = stem + "_text",
            srcs = ["@system//:" + includes],
            outs = [text],
            cmd = "(cat $(SRCS); echo '%s') > $@" % _INSTANTIATE,
        )

        # By the rule for sources, so it has exactly their flags. Its "object" is what we want.
        cc_library(
            name = stem,
            srcs = [text],
            copts = common_flags() + flags_of(variant) + _TO_WRITE,
            tags = ["manual"],
            deps = common_deps(),
        )
        native.filegroup(
            name = stem + "_object",
            srcs = [stem],
            output_group = "compilation_outputs",
            tags = ["manual"],
        )
        native.genrule(
            name = stem + "_gch",
            srcs = [stem + "_object"],
            outs = [text + ".gch"],
            cmd = "cp $(SRCS) $@",
            tags = ["manual"],
            visibility = ["//:__subpackages__"],
        )

    # Apart, because the texts for tests change with GoogleTest, and the program's cache must not.
    for role in {variant.role: None for variant in VARIANTS}:
        cc_library(
            name = "%s_%s" % (name, role),
            textual_hdrs = [_text(variant) for variant in VARIANTS if variant.role == role],
            visibility = ["//:__subpackages__"],
        )

def precompiled_for(variants, is_wanted):
    """The `copts` and `deps` for a target with these variants, and what its sources `wait_for`."""
    if not is_wanted or not is_tested_setup():
        return struct(copts = [], deps = [], wait_for = [])
    copts, wait_for = {}, {}
    for build, variant in variants.items():
        if build.endswith(":files"):  # it looks for missing includes
            copts[build], wait_for[build] = [], []
            continue
        copts[build] = _TO_READ + ["-include $(BINDIR)/%s/%s" % (_PACKAGE, _text(variant))]
        wait_for[build] = ["//%s:%s.gch" % (_PACKAGE, _text(variant))]
    return struct(
        copts = select(copts),
        deps = ["//%s:precompiled_%s" % (_PACKAGE, variants.values()[0].role)],
        wait_for = select(wait_for),
    )
