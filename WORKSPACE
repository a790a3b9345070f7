workspace(name = "muster")

load("//tools/bazel:repositories.bzl", "muster_repositories")
load("//tools/bazel:toolchain.bzl", "toolchain_of_packages")

muster_repositories()

toolchain_of_packages(name = "local_config_cc")
