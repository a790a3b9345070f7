"""Downloads the servers that tools/setup does not install, while the machine's network is there."""

import re
import subprocess

from tests.harness import unpacked
from tests.harness.conda import CACHE

PM2_VERSION = "7.0.4"


def unpack_php_fpm():
    """Its package would start a service. The names of package and program contain the version."""
    version, = re.findall(r"Depends: php([\d.]+)-fpm",
                          unpacked.output("env", "LC_ALL=C", "apt-cache", "depends", "php-fpm"))
    root = unpacked.unpack("muster-php", [f"php{version}-fpm"])
    return " ".join(unpacked.command(f"php-fpm{version}", [root]))


def install_pm2():
    prefix = CACHE / f"muster-pm2-{PM2_VERSION}"
    if not (prefix / "complete").exists():
        subprocess.run(["npm", "install", "--silent", "--ignore-scripts", "--prefix", prefix,
                        f"pm2@{PM2_VERSION}"], check=True)
        (prefix / "complete").touch()
    return str(prefix / "node_modules/.bin/pm2-runtime")


def variables(options):
    more = {"PHP_FPM": unpack_php_fpm(), "PM2_RUNTIME": install_pm2()} if options.long else {}
    return unpacked.variables() | more
