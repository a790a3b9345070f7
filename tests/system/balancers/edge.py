"""A host in front of the services, set up with the recipes of the manual."""

import os
import shlex
import shutil
import subprocess

from tests.harness import recipes
from tests.harness import unpacked
from tests.harness import warning_lines
from tests.harness.dns_client import CONFIG
from tests.harness.dns_client import Client
from tests.harness.rack import DEADLINE
from tests.harness.rack import read
from tests.harness.recipes import BALANCERS
from tests.harness.recipes import TUTORIAL
from tests.system.balancers import packages
from tests.system.balancers import units

FEEDS = "/etc/muster/feeds"
PROMETHEUS = "/etc/prometheus/prometheus.yml"
PROMETHEUS_PORT = 9090
SYSCTL = "/etc/sysctl.d/60-balancer.conf"
# The recipes leave these to the user. Both default to a minute.
INTERVALS = "global: {{ scrape_interval: {0}, evaluation_interval: {0} }}\n"


class Edge(Client):
    def __init__(self, rack, prefer_conda=False):
        super().__init__(rack)
        self.units = {}
        self.host.environment["PATH"] = f"{units.BIN}:{os.environ['PATH']}:/usr/sbin"
        self._add_script("systemctl", units.SYSTEMCTL)
        self._add_program("muster", self.host.command(""))
        prefer_conda = prefer_conda or packages.prefers_conda()
        for name in "nginx", "haproxy", "prometheus":
            self._add_program(
                name, prefer_conda and packages.conda_command(name) or unpacked.command(name))
        os.makedirs(f"{self.root}/var/tmp/nginx")  # for conda-forge's nginx

    def _add_script(self, name, text):
        os.chmod(self.root + self.write(f"{units.BIN}/{name}", f"#!/bin/sh\n{text}\n"), 0o755)

    def _add_program(self, name, words):
        self._add_script(name, f'exec {shlex.join(words)} "$@"')

    def succeeds(self, *command):
        done = subprocess.run([*self.host.namespace, *self.host.before, *command], text=True,
                              env=self.host.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, timeout=DEADLINE)
        assert done.returncode == 0, f"{shlex.join(command)}: {done.stdout}{done.stderr}"
        return done.stderr

    def follow(self, page, path, part=""):
        block = recipes.for_file(page, path, part)
        (self.append if "add" in block.attributes else self.write)(path, block.text)

    def type(self, page, start):
        printed = self.succeeds("sh", "-c", recipes.command(page, start))
        assert not warning_lines.unexpected(printed), f"{start}: {printed}"

    def enable(self, name, port=None, text=None):
        """Starts a unit. By default, it is that of Debian's package."""
        text = text or read(*unpacked.find(f"lib/systemd/system/{name}.service"))
        self.units[name] = units.Unit(self, name, text, port)
        self.units[name].start()

    def enable_feed(self, name):
        self.enable(f"muster-feed@{name}", text=recipes.source("tools/debian/muster-feed@.service"))

    def follow_feed(self, name, page=BALANCERS):
        self.follow(page, f"{FEEDS}/{name}.conf")
        self.enable_feed(name)

    def nginx_log(self):
        return read(f"{self.root}/var/log/nginx/error.log")

    # ---- tutorial-nginx.md and load-balancers.md ----

    def reuse_ports(self, page):
        if recipes.has(page, SYSCTL):  # an older manual lacks this step
            self.follow(page, SYSCTL)
            self.type(page, "sysctl ")

    def set_up_nginx(self):
        self.reuse_ports(TUTORIAL)
        self.install("nginx")
        self.type(TUTORIAL, "muster feed nginx --service web --to /etc/")
        self.follow(TUTORIAL, "/etc/nginx/conf.d/web.conf")
        self.enable("nginx", 80)
        self.follow_feed("web", TUTORIAL)
        self.follow(BALANCERS, "/etc/muster/all.template")
        self.follow_feed("all")

    def set_up_haproxy(self):
        self.install("haproxy")
        self.type(BALANCERS, "muster feed haproxy --service web --to /etc/")
        self.follow(BALANCERS, "/etc/haproxy/haproxy.cfg")
        self.follow(BALANCERS, "/etc/default/haproxy")
        self.enable("haproxy", 8000)
        self.follow_feed("haproxy")

    def set_up_traefik(self):
        self.reuse_ports(BALANCERS)
        self._add_program("traefik", packages.conda_command("traefik"))
        self.follow(BALANCERS, "/etc/muster/traefik.template")
        self.follow(BALANCERS, "/etc/traefik/traefik.yml")
        self.type(BALANCERS, "mkdir -p /etc/traefik")
        self._add_certificate()
        self.follow_feed("traefik")
        self.enable("traefik", 8090, "ExecStart=traefik")

    def _add_certificate(self):
        """Without one, Traefik generates an RSA key for each change, which is slow under load."""
        self.succeeds(*shlex.split(
            "openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
            " -subj /CN=example.com -keyout /etc/traefik/key -out /etc/traefik/certificate"))
        self.write("/etc/traefik/dynamic/tls.toml", """
            [tls.stores.default.defaultCertificate]
            certFile = "/etc/traefik/certificate"
            keyFile = "/etc/traefik/key"
            """)

    def set_up_discovery(self, by_feed, interval="2s"):
        """Prometheus scrapes the instances of `web`."""
        job = recipes.containing(BALANCERS, "file_sd_configs:")
        self.write(PROMETHEUS, "")
        if by_feed and recipes.has(BALANCERS, f"{FEEDS}/prometheus.conf"):
            self.follow_feed("prometheus")
        elif by_feed:  # the manual of 0.11.0 describes that file in words
            line = recipes.command(BALANCERS, "muster feed prometheus")
            self.write(f"{FEEDS}/prometheus.conf", line.replace("muster feed ", "FEED=").replace(
                "--to - --once", "--to /etc/prometheus/web.json"))
            self.enable_feed("prometheus")
        else:
            start, end = job.index("    file_sd_configs:"), job.index("    relabel_configs:")
            job = job[:start] + recipes.containing(BALANCERS, "http_sd_configs:") + job[end:]
        self._start_prometheus(job, interval)

    # ---- dns.md ----

    def set_up_dns_balancers(self):
        self.reuse_ports(BALANCERS)
        self.install("nginx")
        self.follow("dns", "/etc/nginx/conf.d/web.conf")
        self.enable("nginx", 80)
        self.install("haproxy")
        self.append("/etc/haproxy/haproxy.cfg", recipes.containing("dns", "resolvers muster\n"))
        self.enable("haproxy", 8000)

    # ---- monitoring.md ----

    def expose_metrics(self):
        """Call it before the agent starts."""
        self.follow("monitoring", CONFIG, "http-read")

    def set_up_alerts(self):
        os.makedirs(f"{self.root}/etc/prometheus")
        shutil.copy(recipes.TOP / "tools/examples/monitoring/alerts.yml",
                    f"{self.root}/etc/prometheus/muster-alerts.yml")
        self._start_prometheus(recipes.for_file("monitoring", PROMETHEUS).text, "2s")

    def _start_prometheus(self, config, interval):
        self.write(PROMETHEUS, INTERVALS.format(interval) + config)
        self.enable("prometheus", PROMETHEUS_PORT)
