"""What is on the disks of a page's hosts: layers over the clean Debian root of the package test.

The hosts differ from a fresh Debian in these points:

- They have no mirror. COMMON and the page's packages are on all hosts from the start, and
  `apt update` does nothing. A page must still install each program that its blocks call.
- If a page requires Node.js, they have conda-forge's, because that of Debian is too old.
- They have no terminal, so apt, sudo and ssh ask nothing.
- They have no name server. /etc/hosts names the other hosts.
- They share the kernel of this machine, so the units that set it are masked, as are timers.
"""

import fcntl
import hashlib
import os
import shutil

import hosts
from tests.harness import conda

HERE = os.path.dirname(os.path.abspath(__file__))
USER = "ann"
COMMON = """bind9-dnsutils ca-certificates curl dbus haproxy iproute2 jq netcat-openbsd nftables
    nginx openssh-client openssh-server openssl procps python3 sudo""".split()

# No new service is enabled. The package lists can be too old.
INSTALL = """
cp -a /etc/systemd/system /tmp/units
install="apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-unsafe-io {}"
$install || {{ apt-get update && $install; }}
apt-get clean
rm -r /etc/systemd/system && cp -a /tmp/units /etc/systemd/system
"""

# The user has sudo, and ssh to all hosts. Settings of the kernel belong to this machine.
SETTLE = f"""
adduser --quiet --disabled-password --gecos '' {USER}
echo '{USER} ALL=(ALL:ALL) NOPASSWD: ALL' >/etc/sudoers.d/{USER}
su {USER} -c 'cd && mkdir -m 700 .ssh && ssh-keygen -q -t ed25519 -N "" -f .ssh/id_ed25519 &&
  cp .ssh/id_ed25519.pub .ssh/authorized_keys'
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/etc/ssh/ssh_known_hosts
echo 'KexAlgorithms curve25519-sha256' >/etc/ssh/ssh_config.d/cheap.conf
systemctl enable ssh.socket
systemctl mask systemd-sysctl systemd-binfmt systemd-modules-load systemd-logind e2scrub_reap
systemctl mask getty.target timers.target
install /tmp/apt /usr/local/bin/apt && ln -s apt /usr/local/bin/apt-get
: >/etc/machine-id && rm -f /var/lib/dbus/machine-id
"""

# /usr/local/bin is on the PATH of the user, of sudo and of systemd.
INSTALL_NODE = """
cp -R /tmp/{} /opt/node && chmod -R a+rX /opt/node
ln -s /opt/node/bin/node /opt/node/bin/npm /opt/node/bin/npx /usr/local/bin
"""


def layer(root, changes, script, *files):
    """`root`, and on top of it what the script changes."""
    hosts.call(f"{HERE}/layer", root, changes, script, *files)
    return f"{changes}:{root}"


def kept_layer(root, script, *files):
    """A layer that is made once. It lies beside the Debian root, and is removed with it.

    A change to one of `files` makes a new layer. For a directory, only a change to `script` does.
    """
    recipe = hashlib.sha256((root + script).encode())
    for path in filter(os.path.isfile, files):
        with open(path, "rb") as opened:
            recipe.update(opened.read())
    cache = root.rpartition(":")[2] + "-manual"
    changes = f"{cache}/{recipe.hexdigest()[:12]}"
    os.makedirs(cache, exist_ok=True)
    with open(f"{changes}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.isdir(changes):
            shutil.rmtree(f"{changes}.new", ignore_errors=True)
            os.mkdir(f"{changes}.new")
            layer(root, f"{changes}.new/changes", script, *files)
            os.rename(f"{changes}.new/changes", changes)
            shutil.rmtree(f"{changes}.new")
    return f"{changes}:{root}"


def root_with(package, packages):
    """A root with the user, the common programs, what `package` needs, and these of Debian."""
    depends = hosts.call("dpkg-deb", "--field", package, "Depends")
    # Of alternatives, the last is the name in Debian 12.
    needed = [each.split("|")[-1].split()[0] for each in depends.split(",")]
    root = kept_layer(hosts.debian_root(), INSTALL.format(" ".join(sorted({*COMMON, *needed}))))
    more = sorted(set(packages) - set(COMMON))
    if more:
        root = kept_layer(root, INSTALL.format(" ".join(more)))
    return kept_layer(root, SETTLE, f"{HERE}/apt")


def with_node(root):
    """`root` with Node.js and npm."""
    if not (prefix := conda.install("nodejs", conda.NODE_VERSION, runs_in="/opt/node")):
        raise RuntimeError("this page needs Node.js from conda-forge; put micromamba on the PATH")
    return kept_layer(root, INSTALL_NODE.format(os.path.basename(prefix)), prefix)


def with_muster(root, changes, package, is_installed):
    """The package file lies in the user's home folder. It can be installed, too."""
    name = os.path.basename(package)
    script = f"install -o {USER} -g {USER} -m 644 /tmp/{name} /home/{USER}"
    if is_installed:
        script += f"; dpkg --force-unsafe-io --install /tmp/{name}"
    return layer(root, changes, script, package)
