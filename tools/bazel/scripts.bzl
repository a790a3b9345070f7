"""Rules for the test suites in Python and JavaScript.

They are our own because Bazel 9 has neither sh_test nor py_test without further modules.
"""

def muster_files(name = "files", data = []):
    """Declares all files of this package, and the `data` that they read, as inputs of suites."""
    native.filegroup(
        name = name,
        srcs = native.glob(["**"], exclude = ["**/__pycache__/**"]),
        data = data,
        visibility = ["//:__subpackages__"],
    )

_ROOT_CHECK = """[ "$(id -u)" = 0 ] || {
  echo "this test needs root; to leave out such tests, use --test_tag_filters=-requires-root"
  exit 1
}
"""

def _script_test_impl(ctx):
    files = [ctx.file._launcher, ctx.file._environment, ctx.file.main]
    executable = ctx.actions.declare_file(ctx.label.name + ".sh")
    command = " ".join([each.short_path for each in files])
    check = _ROOT_CHECK if "requires-root" in ctx.attr.tags else ""
    text = '#!/bin/sh\n%sexec %s "$@"\n' % (check, command)
    ctx.actions.write(executable, text, is_executable = True)
    runfiles = ctx.runfiles(files + ctx.files.data)
    for target in ctx.attr.data:
        runfiles = runfiles.merge(target[DefaultInfo].default_runfiles)
    return [DefaultInfo(executable = executable, runfiles = runfiles)]

_script_test = rule(
    _script_test_impl,
    attrs = {
        "data": attr.label_list(allow_files = True),
        "main": attr.label(allow_single_file = True),
        "_environment": attr.label(allow_single_file = True, default = "@muster_environment//:sh"),
        "_launcher": attr.label(allow_single_file = True, default = "//tools/bazel:run_script"),
    },
    test = True,
)

def muster_script_test(name, main, data, tags, timeout = "long", **kwargs):
    """A test that runs the script `main`, which sees only `data` and the harness; see run_script.

    One of the `tags` must be a stage of tools/test. The suites create their own namespaces, which
    Bazel's sandbox would prevent.
    """
    _script_test(
        name = name,
        main = main,
        data = data + ["//tests/harness:files", "//tools/third_party:installed"],
        tags = tags + ["no-sandbox"],
        timeout = timeout,
        **kwargs
    )

def muster_released_test(name, tags = ["compat"], **kwargs):
    """A script test with released programs. It may have to build them first, so it runs alone."""
    muster_script_test(
        name,
        tags = tags + ["exclusive", "requires-root"],
        timeout = "eternal",
        **kwargs
    )

_SourcesInfo = provider("The source files that a target is built from.", fields = ["files"])
_EDGES = ["deps", "hdrs", "srcs"]

def _sources_aspect_impl(_target, ctx):
    own = [file for name in _EDGES for file in getattr(ctx.rule.files, name, [])]
    targets = [target for name in _EDGES for target in getattr(ctx.rule.attr, name, [])]
    return [_SourcesInfo(files = depset(
        [file for file in own if file.is_source and not file.short_path.startswith("../")],
        transitive = [each[_SourcesInfo].files for each in targets if _SourcesInfo in each],
    ))]

_sources_aspect = aspect(_sources_aspect_impl, _EDGES, apply_to_generating_rules = True)

def _muster_sources_impl(ctx):
    files = depset(transitive = [each[_SourcesInfo].files for each in ctx.attr.of])
    return [DefaultInfo(files = files, runfiles = ctx.runfiles(transitive_files = files))]

muster_sources = rule(
    _muster_sources_impl,
    attrs = {"of": attr.label_list(aspects = [_sources_aspect])},
    doc = "The source files of these targets and their dependencies, for suites that read them.",
)
