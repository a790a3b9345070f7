"""Downloads Consul and its clients, while the machine's network is reachable."""

import argparse
import sys

from tests.harness import conda
from tests.harness import npm
from tests.harness import unpacked

# Debian has neither Consul nor Traefik, and builds Prometheus without Consul discovery.
FROM_CONDA = ("consul", "prometheus", "traefik")


def variables(options: argparse.Namespace) -> dict[str, str]:
    if options.released:
        return {}
    found = {"UNPACKED": unpacked.unpack("muster-consul-clients",
                                         ["victoria-metrics", "python3-consul2"])}
    if options.conda:
        for name in FROM_CONDA:
            if not (prefix := conda.install(name, conda.SERVER_VERSIONS[name])):
                sys.exit("--conda needs micromamba on the PATH")
            found[f"{name.upper()}_PROGRAM"] = f"{prefix}/bin/{name}"
        found["CONSUL_NODE_MODULES"] = npm.install("consul", "2.0.1")
    return found
