"""Tests that share one program, because each link of a test program takes seconds."""

load(":test_tags.bzl", "system_inputs", "test_tags")

def _program_test_impl(ctx):
    words = ["exec", "env"]
    for name, value in ctx.attr.variables.items():
        words.append("'%s=%s'" % (name, ctx.expand_location(value, ctx.attr.data)))
    words += [ctx.executable.program.short_path, '"$@"']
    script = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.write(script, "#!/bin/sh\n%s\n" % " ".join(words), is_executable = True)
    runfiles = ctx.runfiles(ctx.files.data)
    for target in ctx.attr.data + [ctx.attr.program]:
        runfiles = runfiles.merge(target[DefaultInfo].default_runfiles)
    return [DefaultInfo(executable = script, runfiles = runfiles)]

_program_test = rule(
    _program_test_impl,
    attrs = {
        "data": attr.label_list(allow_files = True),
        "program": attr.label(executable = True, cfg = "target"),
        "variables": attr.string_dict(),
    },
    test = True,
)

def muster_program_test(name, program, data, tags, env = {}, **kwargs):
    """Like muster_cc_test, but it runs the existing `program`."""
    _program_test(
        name = name,
        program = program,
        data = data + system_inputs(),
        tags = test_tags(tags),
        variables = env,
        **kwargs
    )
