"""Lets a repository rule run again whenever the packages of this machine change.

Bazel 4 watches a file for such a rule only if the file has a label. A link gives it one.
"""

# The first that exists counts. Without dpkg, ldconfig rewrites its cache for each new library.
_LISTS = ["/var/lib/dpkg/status", "/etc/ld.so.cache"]

# The attributes of a rule that calls watch_packages.
PACKAGES = {"packages": attr.label(default = "@muster_packages//:list")}

def watch_packages(ctx):
    """Returns the path of the list of packages."""
    ctx.read(ctx.attr.packages)
    return ctx.path(ctx.attr.packages)

def _package_list(ctx):
    ctx.file("BUILD.bazel", 'exports_files(["list"])', executable = False)
    for path in [ctx.attr.path] if ctx.attr.path else _LISTS:
        if ctx.path(path).exists:
            ctx.symlink(path, "list")
            return
    ctx.file("list", "", executable = False)

package_list = repository_rule(
    _package_list,
    attrs = {"path": attr.string(doc = "A file to watch in place of the usual ones.")},
    local = True,
)
