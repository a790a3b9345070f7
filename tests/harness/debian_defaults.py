"""Programs as their Debian packages set them up: the files, the user, and the unit's arguments."""

import dataclasses
import os
import shutil

from tests.harness import unpacked

USERS = {"systemd-resolve": 996, "dnsmasq": 995, "unbound": 994, "haproxy": 993, "www-data": 33}


@dataclasses.dataclass
class Package:
    files: list  # of the package
    arguments: list  # of its unit; but the program stays in the foreground
    user: str
    folders: list  # that the package or its unit makes for this user


PACKAGES = {
    "dnsmasq": Package(
        ["etc/dnsmasq.conf", "etc/dnsmasq.d"],
        ["--keep-in-foreground", "-x", "/run/dnsmasq/dnsmasq.pid", "-u", "dnsmasq",
         "-7", "/etc/dnsmasq.d,.dpkg-dist,.dpkg-old,.dpkg-new", "--local-service"],
        "dnsmasq", ["run/dnsmasq"]),
    "unbound": Package(["etc/unbound"], ["-d", "-p"], "unbound", ["var/lib/unbound"]),
    "systemd-resolved": Package(["etc/systemd/resolved.conf"], [], "systemd-resolve", []),
    "nginx": Package(["etc/nginx"], ["-g", "daemon off;"], "www-data",
                     ["var/log/nginx", "var/lib/nginx"]),
    "haproxy": Package(["etc/haproxy"], ["-db", "-f", "/etc/haproxy/haproxy.cfg"], "haproxy",
                       ["run/haproxy", "var/lib/haproxy"]),
}


def install(name, root):
    package = PACKAGES[name]
    for path in package.files:
        source, = unpacked.find(path)
        os.makedirs(os.path.dirname(f"{root}/{path}"), exist_ok=True)
        (shutil.copytree if os.path.isdir(source) else shutil.copy)(source, f"{root}/{path}")
    for folder in package.folders:
        os.makedirs(f"{root}/{folder}")
        os.chown(f"{root}/{folder}", USERS[package.user], USERS[package.user])
    if name == "unbound":
        shutil.copy(*unpacked.find("usr/share/dns/root.key"), f"{root}/var/lib/unbound")
    if name == "systemd-resolved":
        os.remove(f"{root}/etc/resolv.conf")
        os.symlink("../run/systemd/resolve/stub-resolv.conf", f"{root}/etc/resolv.conf")
