"""Downloads the engines and the contents of the images, without installing them."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.harness import conda
from tests.harness import programs
from tests.harness import unpacked
from tools.debian import roots

CACHE = conda.CACHE / "muster-containers"
ENGINES = "docker.io containerd runc containernetworking-plugins iptables dnsmasq-base".split()
KUBERNETES = "1.34.3"


def check_machine() -> None:
    for is_met, need in (
            (os.geteuid() == 0, "root"),
            (shutil.which("micromamba"), "micromamba, to download Kubernetes and Compose"),
            (shutil.which("debootstrap"), "debootstrap; run tools/setup"),
            (os.access("/sys/fs/cgroup/cpu/tasks", os.W_OK), "writable cgroups of version 1"),
            (subprocess.call(["unshare", "--user", "true"]) == 0, "user namespaces")):
        if not is_met:
            sys.exit(f"this machine cannot run the container tests, because they need {need}")


def make_package() -> str:
    if given := os.environ.get("MUSTER_DEB"):
        return os.path.abspath(given)
    built = os.environ.get("BAZEL_BIN") or unpacked.output(
        f"{programs.TOP}/tools/build", "//:muster", "//tools/debian:linked")
    return unpacked.output("env", f"BAZEL_BIN={built}", "COMPRESSION=none",
                           f"{programs.TOP}/tools/package", str(CACHE))


def make_repository(base: str, package: str) -> Path:
    """With it, `apt-get install` in the unchanged Dockerfiles needs no network."""
    archives, repository = CACHE / "archives", CACHE / "repository"
    (archives / "partial").mkdir(parents=True, exist_ok=True)
    unpacked.output("apt-get", "install", "-qq", "--download-only", "--no-install-recommends",
                    f"-oDir::State::status={base}/var/lib/dpkg/status", "-oDir::Cache::pkgcache=",
                    f"-oDir::Cache::archives={archives}", "-oDebug::NoLocking=1",
                    "-oAPT::Sandbox::User=root", package, "ca-certificates", "libpq5", "nginx")
    shutil.rmtree(repository, ignore_errors=True)
    repository.mkdir()
    for each in archives.glob("*.deb"):
        os.link(each, repository / each.name.replace("%", "."))
    subprocess.run("dpkg-scanpackages . >Packages", shell=True, cwd=repository, check=True)
    return repository


def variables(_options: object) -> dict[str, str]:
    check_machine()
    base, package = roots.minimal(roots.SUITES["bookworm"]), make_package()
    return {
        "NODE_BASE": base,
        "NODE_PACKAGE": package,
        "NODE_REPOSITORY": str(make_repository(base, package)),
        "NODE_DEBIAN": unpacked.unpack("muster-engines", ENGINES),
        "NODE_CONDA": conda.install(
            "kubernetes-server", KUBERNETES, f"kubernetes-node={KUBERNETES}",
            f"kubernetes-client={KUBERNETES}", "etcd=3.4.16", "docker-compose=5.5.1"),
    }
