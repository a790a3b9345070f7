# Replaces BUILD.bazel in the sources of e9d5b1d, whose libraries have other names.

cc_binary(
    name = "print",
    srcs = glob(
        ["*.cc"],
        exclude = ["*_test.cc"],
    ) + ["samples.h"],
    copts = ["-O0"],
    deps = [
        "//src/agent/inquiries:parts",
        "//src/agent/keys:key_parts",
        "//src/agent/services:service_set",
        "//src/api/services:rendezvous",
        "//src/core/asking",
        "//src/core/events",
        "//src/core/probing:inner",
        "//src/core/syncing:inner",
        "//src/seal",
        "//src/wire:checksum",
    ],
)
