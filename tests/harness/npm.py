"""Installs packages from npm into the user's cache."""

import subprocess

from tests.harness.conda import CACHE


def install(name: str, version: str) -> str:
    """Returns the directory node_modules of the installation."""
    prefix = CACHE / f"muster-npm-{name}-{version}"
    if not (prefix / "complete").exists():
        subprocess.run(["npm", "install", "--silent", "--ignore-scripts", "--prefix", prefix,
                        f"{name}@{version}"], check=True)
        (prefix / "complete").touch()
    return str(prefix / "node_modules")
