"""The native proto rules under the names of rules_proto, for workspaces that use Muster."""

load(":native.bzl", "NativeProtoInfo", "native_proto_common")

ProtoInfo = NativeProtoInfo
proto_common = native_proto_common
proto_lang_toolchain = native.proto_lang_toolchain
proto_library = native.proto_library

def _proto_descriptor_set(ctx):
    sets = depset(transitive = [dep[ProtoInfo].transitive_descriptor_sets for dep in ctx.attr.deps])
    output = ctx.actions.declare_file(ctx.attr.name + ".pb")
    ctx.actions.run_shell(
        inputs = sets,
        outputs = [output],
        arguments = [ctx.actions.args().add(output).add_all(sets)],
        command = 'cat "${@:2}" </dev/null >"$1"',
    )
    return [DefaultInfo(files = depset([output]), runfiles = ctx.runfiles([output]))]

proto_descriptor_set = rule(
    _proto_descriptor_set,
    attrs = {"deps": attr.label_list(providers = [ProtoInfo])},
)
