"""Debian's DNS programs. They are only unpacked, so no service starts."""

import glob
import os
import subprocess

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

# Two programs need exactly their own version of a library, whichever one is installed.
PACKAGES = ["bind9-dnsutils", "bind9-libs", "dnsmasq-base", "unbound", "systemd-resolved",
            "libsystemd-shared", "musl-dev"]
SETTINGS = ["dnsmasq", "nginx-common", "dns-root-data"]  # the files that the programs come with


def output(*command):
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout.strip()


def unpack(name, packages):
    return output(f"{TOP}/tools/examples/unpack", name, *packages)


def variables():
    """Downloads what is missing."""
    balancers = output(f"{TOP}/tools/examples/balancer/start.sh", "unpack")
    roots = [unpack("muster-dns", PACKAGES), balancers, unpack("muster-dns-files", SETTINGS)]
    return {"UNPACKED": ":".join(roots)}


def find(pattern, roots=None):
    return [path for root in roots or os.environ["UNPACKED"].split(":")
            for path in glob.glob(f"{root}/{pattern}")]


def command(name, roots=None):
    """The words that start an unpacked program."""
    libraries = find("usr/lib/*-linux-gnu", roots) + find("usr/lib/*-linux-gnu/systemd", roots)
    program, = find(f"usr/*bin/{name}", roots) + find(f"lib/systemd/{name}", roots)
    return ["env", f"LD_LIBRARY_PATH={':'.join(libraries)}", program]


def link_with_musl(source, program):
    (headers,), (lib,) = find("usr/include/*-linux-musl"), find("usr/lib/*-linux-musl")
    subprocess.run(["gcc", "-static", "-nostdinc", "-nostdlib", "-isystem", headers, "-o", program,
                    f"{lib}/crt1.o", f"{lib}/crti.o", "-xc", "-", "-xnone", f"{lib}/libc.a",
                    "-lgcc", f"{lib}/crtn.o"], input=source, text=True, check=True)
