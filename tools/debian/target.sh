# shellcheck shell=bash disable=SC2034  # its callers use the variables
# For the scripts that install, build and pack: the architecture to build for. Sets:
#
#   native          Debian's name for the architecture of this machine
#   architecture    the one to build for: $DEB_HOST_ARCH, or else that of this machine
#   triplet         the prefix of the cross compiler; empty if none is needed
#   emulator        the program that runs the result here; empty if none is needed

# The oldest cross compiler that is accepted, which can be one version behind the native one.
cross_gcc_version=15

native=$(dpkg --print-architecture)
architecture=${DEB_HOST_ARCH:-$native}
case $architecture in
  "$native") triplet='' emulator='' ;;
  amd64) triplet=x86_64-linux-gnu emulator=qemu-x86_64 ;;
  arm64) triplet=aarch64-linux-gnu emulator=qemu-aarch64 ;;
  *)
    printf "DEB_HOST_ARCH is '%s'; use amd64 or arm64, or unset it\n" "$architecture" >&2
    exit 2
    ;;
esac
