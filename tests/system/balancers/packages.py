"""Downloads the balancers and Prometheus, while the machine's network is there."""

import os
import sys

from tests.harness import conda
from tests.harness import unpacked

# With these arguments, conda-forge's programs use the same files as Debian's.
CONDA_COMMANDS = {
    "nginx": "sbin/nginx -p /",
    "prometheus": "bin/prometheus --config.file=/etc/prometheus/prometheus.yml"
                  " --storage.tsdb.path=/var/lib/prometheus",
    "traefik": "bin/traefik",
}


def variables(prefer_conda=False):
    roots = [unpacked.variables()["UNPACKED"], unpacked.unpack("muster-prometheus", ["prometheus"])]
    names = CONDA_COMMANDS if prefer_conda else ["nginx", "traefik"]  # Debian has no Traefik
    prefixes = {f"CONDA_{name}": conda.install(name, conda.SERVER_VERSIONS[name]) for name in names}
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
