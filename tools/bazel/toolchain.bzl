"""Bazel's own search for the C++ compiler, repeated whenever the packages of this machine change.

By itself, Bazel searches once. After an upgrade, it then refuses the headers of the new compiler.
"""

load("@bazel_tools//tools/cpp:cc_configure.bzl", "cc_autoconf_impl")
load(":packages.bzl", "PACKAGES", "watch_packages")

def _toolchain(ctx):
    watch_packages(ctx)
    cc_autoconf_impl(ctx)

toolchain_of_packages = repository_rule(
    _toolchain,
    attrs = PACKAGES,
    environ = ["BAZEL_CXXOPTS", "BAZEL_LINKLIBS", "BAZEL_LINKOPTS", "CC", "CPLUS_INCLUDE_PATH"],
    local = True,
)
