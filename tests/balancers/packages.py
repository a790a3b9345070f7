"""Downloads the balancers and Prometheus, while the machine's network is there."""

import fcntl
import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.dns import unpacked

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
# The newest versions of conda-forge, which has no HAProxy. Debian has no Traefik.
CONDA_VERSIONS = {"nginx": "1.31.1", "prometheus": "2.34.0", "traefik": "3.7.1"}
# With these arguments, conda-forge's programs use the same files as Debian's.
CONDA_COMMANDS = {
    "nginx": "sbin/nginx -p /",
    "prometheus": "bin/prometheus --config.file=/etc/prometheus/prometheus.yml"
                  " --storage.tsdb.path=/var/lib/prometheus",
    "traefik": "bin/traefik",
}


def install_from_conda(name):
    """Returns the directory of the installation, or an empty string without micromamba."""
    prefix = CACHE / f"muster-{name}-{CONDA_VERSIONS[name]}"
    with open(f"{prefix}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (prefix / "complete").exists():
            if not shutil.which("micromamba"):
                print(f"skipped: conda-forge's {name}, which needs micromamba", flush=True)
                return ""
            shutil.rmtree(prefix, ignore_errors=True)
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                            "--override-channels", "--channel", "conda-forge",
                            f"{name}={CONDA_VERSIONS[name]}"], check=True)
            (prefix / "complete").touch()
    return str(prefix)


def variables(prefer_conda=False):
    roots = [unpacked.variables()["UNPACKED"], unpacked.unpack("muster-prometheus", ["prometheus"])]
    names = CONDA_VERSIONS if prefer_conda else ["nginx", "traefik"]
    prefixes = {f"CONDA_{name}": install_from_conda(name) for name in names}
    if prefer_conda and not all(prefixes.values()):
        sys.exit("--conda needs micromamba on the PATH")
    return {"UNPACKED": ":".join(roots), "PREFER_CONDA": "1" if prefer_conda else "", **prefixes}


def prefers_conda():
    return bool(os.environ["PREFER_CONDA"])


def conda_command(name):
    """The words that start conda-forge's program. Empty if it is not installed."""
    prefix = os.environ.get(f"CONDA_{name}")
    if not prefix:
        return []
    program, *arguments = CONDA_COMMANDS[name].split()
    return [f"{prefix}/{program}", *arguments]
