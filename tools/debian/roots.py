"""Clean roots of the distributions that we make packages for. They stay in ~/.cache. Needs root."""

import contextlib
import dataclasses
import fcntl
import functools
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from collections.abc import Iterator

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
GIT = ["git", "-c", f"safe.directory={TOP}", "-C", TOP]
ARCHITECTURES = ("amd64", "arm64")
UBUNTU_KEYRING = "/usr/share/keyrings/ubuntu-archive-keyring.gpg"
# debootstrap has one script for all versions of Ubuntu, and may not know the newer names.
UBUNTU_SCRIPT = "/usr/share/debootstrap/scripts/gutsy"
# The settings of package clients: proxies, mirrors and CA certificates.
_CLIENT_VARIABLES = re.compile(r"\w+_proxy|npm_config_\w+|(CONDA|MAMBA)_SSL\w+|SSL_CERT_\w+"
                               r"|\w+_CA_(BUNDLE|CERTS)", re.IGNORECASE)
_CLIENT_FILES = ("/etc/hosts", "/etc/resolv.conf", "~/.condarc", "~/.mambarc", "~/.npmrc")
_CERTIFICATES = "/usr/local/share/ca-certificates"

# $1 is the root, and the rest is the command. The mounts and all processes end with the command.
_ENTER = """mount --rbind /dev "$1/dev" && mount -t proc proc "$1/proc" &&
cp --dereference --remove-destination /etc/resolv.conf /etc/hosts "$1/etc" && exec chroot "$@"
"""


@dataclasses.dataclass(frozen=True)
class Suite:
    name: str    # for apt
    vendor: str  # the label of its archive
    tag: str     # for the names of files


SUITES = {each.name: each for each in (Suite("bookworm", "Debian", "debian12"),
                                       Suite("trixie", "Debian", "debian13"),
                                       Suite("noble", "Ubuntu", "ubuntu24.04"))}


def output(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def native() -> str:
    """The architecture of this machine."""
    return output("dpkg", "--print-architecture")


def path(name: str) -> str:
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    os.makedirs(os.path.join(cache, "muster-roots"), exist_ok=True)
    return os.path.join(cache, "muster-roots", name)


@contextlib.contextmanager
def locked(root: str) -> Iterator[None]:
    with open(root + ".lock", "w", encoding="utf-8") as opened:
        try:
            fcntl.flock(opened, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print(f"waiting for another process that uses {root}", file=sys.stderr)
            fcntl.flock(opened, fcntl.LOCK_EX)
        yield


def write(root: str, name: str, text: str) -> None:
    with open(os.path.join(root, name), "w", encoding="utf-8") as opened:
        opened.write(text)


def run(root: str, script: str, **environment: str) -> None:
    """Runs a shell script in a root. All its output goes to stderr."""
    environment.update(PATH="/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", HOME="/root",
                       USER="root", LC_ALL="C.UTF-8", DEBIAN_FRONTEND="noninteractive")
    subprocess.run(["unshare", "--mount", "--pid", "--fork", "--kill-child",
                    "sh", "-c", _ENTER, "sh", root, "bash", "-euo", "pipefail", "-c", script],
                   env=environment, stdin=subprocess.DEVNULL, stdout=sys.stderr, check=True)


@functools.cache
def _mirror_of_apt(label: str) -> str:
    """Where this machine gets the archive with this label; empty if it does not use it."""
    return output("apt-get", "indextargets", "--format", "$(REPO_URI)",
                  f"Label: {label}").partition("\n")[0]


def _mirror(suite: Suite, architecture: str) -> str:
    """The mirror that this machine uses, or else the one that debootstrap knows."""
    if suite.vendor == "Debian":
        return _mirror_of_apt("Debian") or output(
            "sed", "-n", 's/^DEF_MIRROR="\\(.*\\)"$/\\1/p', shutil.which("debootstrap") or "")
    # Ubuntu keeps arm64 on other servers than amd64.
    return (architecture == native() and _mirror_of_apt("Ubuntu")) or output(
        "sh", "-c", 'ARCH=$1 SUITE=$2; default_mirror() { echo "$1"; exit; }; . "$3"',
        "sh", architecture, suite.name, UBUNTU_SCRIPT)


def _sources(suite: Suite, architecture: str) -> str:
    """With the fixes for security, because the program contains its libraries."""
    mirror = _mirror(suite, architecture)
    is_debian = suite.vendor == "Debian"
    security = _mirror_of_apt("Debian-Security") if is_debian else mirror
    if not security:
        print(f"apt has no source of Debian's security updates here, so {suite.name} gets only"
              " those of its last point release", file=sys.stderr)
    components = "main" if is_debian else "main universe"
    options = f"arch={architecture}" + ("" if architecture == native() else " arch-=all")
    return "".join(f"deb [{options}] {uri} {suite.name}{pocket} {components}\n"
                   for uri, pocket in ((mirror, ""), (mirror, "-updates"), (security, "-security"))
                   if uri)


def _debootstrap(suite: Suite, root: str) -> None:
    command = ["debootstrap", "--variant=minbase", "--force-check-gpg"]
    place = [suite.name, root, _mirror(suite, native())]
    with tempfile.TemporaryDirectory() as folder:
        if suite.vendor == "Ubuntu":
            command.append(f"--keyring={_ubuntu_keyring(folder)}")
            place.append(UBUNTU_SCRIPT)
        subprocess.run([*command, *place], stdout=sys.stderr, check=True)


def _ubuntu_keyring(folder: str) -> str:
    """Debian 12 has no package with Ubuntu's keys, but Debian 13 has one."""
    if os.path.exists(UBUNTU_KEYRING):
        return UBUNTU_KEYRING
    debian = clean(SUITES["trixie"])
    run(debian, "apt-get -qq update && cd /var/tmp && apt-get -qq download ubuntu-keyring &&"
                " mv ubuntu-keyring_*.deb keys.deb")
    output("dpkg-deb", "--extract", shutil.move(f"{debian}/var/tmp/keys.deb", folder), folder)
    return folder + UBUNTU_KEYRING


def _configure(suite: Suite, root: str) -> None:
    write(root, "etc/apt/sources.list", _sources(suite, native()))
    settings = output("apt-config", "dump", "Acquire::http", "Acquire::https",
                      "Acquire::Check-Date", "Acquire::Check-Valid-Until")
    write(root, "etc/apt/apt.conf.d/muster", f'{settings}\nAcquire::Languages "none";\n')
    write(root, "etc/dpkg/dpkg.cfg.d/muster", "force-unsafe-io\n")


def _kept(name: str, make: Callable[[str], None]) -> str:
    root = path(name)
    with locked(root):
        if not os.path.isdir(root):
            # Only a complete root gets the name.
            new = root + ".new"
            remove(new)
            make(new)
            os.rename(new, root)
    return root


def minimal(suite: Suite) -> str:
    """A root with apt alone, and without its lists, like the image of a container.

    Do not change it.
    """
    def make(root: str) -> None:
        _debootstrap(suite, root)
        _configure(suite, root)
        run(root, "apt-get clean && find /var/lib/apt/lists -type f -delete")

    return _kept(f"{suite.name}-minimal", make)


def clean(suite: Suite) -> str:
    """A root with apt and systemd alone. Do not change it."""
    def make(root: str) -> None:
        output("cp", "--archive", minimal(suite), root)
        run(root, "apt-get -qq update && apt-get -qq install --no-install-recommends systemd-sysv"
                  " && apt-get clean")

    return _kept(suite.name, make)


def remove(root: str) -> None:
    """debootstrap may have left /proc mounted."""
    output("rm", "-rf", "--one-file-system", root)


def copy(source: str, root: str) -> None:
    """Makes a root that may be changed. No package starts its service there."""
    remove(root)
    output("cp", "--archive", source, root)
    write(root, "usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n")
    os.chmod(os.path.join(root, "usr/sbin/policy-rc.d"), 0o755)


def client_variables() -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if _CLIENT_VARIABLES.fullmatch(name)}


def share_package_clients(root: str) -> None:
    """Gives a root this machine's micromamba, and its settings for package clients."""
    for name in _CLIENT_FILES:
        if os.path.exists(source := os.path.expanduser(name)):
            shutil.copyfile(source, root + name.replace("~", "/root"))
    if os.path.isdir(_CERTIFICATES):
        shutil.copytree(_CERTIFICATES, root + _CERTIFICATES, dirs_exist_ok=True)
    if micromamba := shutil.which("micromamba"):
        shutil.copy(micromamba, f"{root}/usr/local/bin")


def copy_sources(folder: str) -> None:
    """All files that git does not ignore, with the changes that are not committed."""
    shutil.rmtree(folder, ignore_errors=True)
    names = output(*GIT, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    for name in filter(None, names.split("\0")):
        source, target = os.path.join(TOP, name), os.path.join(folder, name)
        if os.path.isfile(source) or os.path.islink(source):
            os.makedirs(os.path.dirname(target), exist_ok=True)
            shutil.copy(source, target, follow_symlinks=False)


def foreign_script(suite: Suite, architecture: str) -> str:
    """Shell commands that let apt install packages of this architecture in a root."""
    if architecture == native():
        return ":"
    return (f"dpkg --add-architecture {architecture} && printf %s '{_sources(suite, architecture)}'"
            f" >/etc/apt/sources.list.d/{architecture}.list")
