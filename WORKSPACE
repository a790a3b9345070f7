workspace(name = "muster")

load("//tools/bazel:repositories.bzl", "muster_repositories")

muster_repositories()
