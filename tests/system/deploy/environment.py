"""Downloads the servers that tools/setup does not install, while the machine's network is there."""

import re

from tests.harness import npm
from tests.harness import unpacked

PM2_VERSION = "7.1.5"


def unpack_php_fpm():
    """Its package would start a service. The names of package and program contain the version."""
    version, = re.findall(r"Depends: php([\d.]+)-fpm",
                          unpacked.output("env", "LC_ALL=C", "apt-cache", "depends", "php-fpm"))
    root = unpacked.unpack("muster-php", [f"php{version}-fpm"])
    return " ".join(unpacked.command(f"php-fpm{version}", [root]))


def install_pm2():
    return f"{npm.install('pm2', PM2_VERSION)}/.bin/pm2-runtime"


def variables(options):
    more = {"PHP_FPM": unpack_php_fpm(), "PM2_RUNTIME": install_pm2()} if options.long else {}
    return unpacked.variables() | more
