"""Config file fragments, and a cluster in which one agent has a drop-in directory (muster.d)."""

from pathlib import Path

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import until


def service(name, more="", check="true"):
    more += "" if "check-timeout" in more else f'\ncheck-timeout = "{DEADLINE}s"'
    return f'[[service]]\nname = "{name}"\nport = 80\ncheck = "exec:{check}"\n{more}\n'


def handler(script, kind="user", more=""):
    return (f'[[handler]]\nmatch = {{ type = "{kind}" }}\nrun = ["/bin/sh", "-c", "{script}"]\n'
            f'{more}\n')


def shown(host):
    return {each["service"]: each["status"] for each in host.get("/v1/services")["services"]}


def changes(host, name):
    return [each["type"] for each in host.get(f"/v1/history?name={name}")]


class DropInTest(RackTest):
    """`host` has the service `web` and the drop-in directory `folder`. `other` observes it."""

    def setUp(self):
        super().setUp()
        self.folder = Path(f"{self.rack.folder}/muster.d")
        self.folder.mkdir()
        config = self.folder.with_suffix(".toml")
        config.write_text(service("web"))
        self.other = self.rack.add("--dns=127.0.0.1:53")
        self.host = self.rack.add(f"--config={config}", "--socket-group=nogroup")
        for host in self.rack.hosts:
            host.start()
        meet(self.rack.hosts)
        until(lambda: shown(self.other), {"web": "up"})

    def reload(self, **files):
        for name, text in files.items():
            (self.folder / f"{name}.toml").write_text(text)
        return self.host.muster("reload")
