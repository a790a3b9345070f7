"""A file that defines one of these names cannot see the native one, so defs.bzl needs others."""

NativeProtoInfo = ProtoInfo
native_proto_common = proto_common
