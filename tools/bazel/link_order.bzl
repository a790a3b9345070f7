"""Makes the linker read the best optimised objects of a program first.

Each object has its own copy of the templates and inline functions that it uses, and the linker
keeps the first copy that it reads. Bazel lists `src/cli` first, because it depends on all other
folders. Without this file, the whole agent would therefore parse JSON and grow its vectors with
code that was compiled at -Og.
"""

load(":flags.bzl", "is_own_workspace", "level_in_program")

_ObjectsInfo = provider("The objects of a library and of its dependencies.", fields = ["files"])

def _collect(target, ctx):
    groups = target[OutputGroupInfo] if OutputGroupInfo in target else None
    own = getattr(groups, "compilation_outputs", depset())
    below = [each[_ObjectsInfo].files for each in getattr(ctx.rule.attr, "deps", [])]
    return [_ObjectsInfo(files = depset(transitive = [own] + below))]

_objects = aspect(_collect, attr_aspects = ["deps"])

def _by_level(ctx):
    files = depset(transitive = [each[_ObjectsInfo].files for each in ctx.attr.deps]).to_list()
    return [DefaultInfo(files = depset([
        each
        for level in ("optimised", "small")
        for each in files
        if level_in_program(each.owner.package) == level
    ]))]

_objects_by_level = rule(_by_level, attrs = {"deps": attr.label_list(aspects = [_objects])})

def optimised_objects(name, deps):
    """More `srcs` for a program with these `deps`. The linker reads `srcs` before all libraries."""
    if not is_own_workspace():
        return []
    _objects_by_level(name = name, deps = deps, tags = ["manual"])
    return select({
        "//tools/bazel:normal": [name],
        "//tools/bazel:files": [],
        "//tools/bazel:release": [],
        "//conditions:default": [],
    })
