"""Each row of the manual's table lets its server finish a request that outlasts the drain."""

import dataclasses
import os
import re
import shlex
import signal
import time

from tests.harness import rack
from tests.harness import recipes
from tests.harness import timing
from tests.system.deploy import stacks
from tests.system.deploy.deployment import DRAIN, IS_LONG, PORT, Instance
from tests.system.deploy.stacks import Stack

HEADING = "### Graceful stop of common servers"
TOMCAT = "/usr/share/tomcat10"


@dataclasses.dataclass(frozen=True)
class Server:
    """The row's setting replaces {setting} in the command or in `file`, or is code in `file`."""
    stack: Stack
    file: str = ""
    port: int = PORT
    front: str = ""  # the command of a web server on PORT, for a server that does not use HTTP
    hold: float = 3  # seconds after the signal; without the setting, the server must end sooner


SHORT = {
    "nginx": Server(stacks.ALL["nginx"]),
    "Node.js": Server(stacks.ALL["node"], "server.cjs"),
}

ALL = SHORT | {
    "Apache httpd": Server(Stack("apache2 -d . -f apache.conf -DFOREGROUND")),
    "PHP-FPM": Server(Stack("$PHP_FPM -n --nodaemonize --prefix . --fpm-config php-fpm.conf"),
                      "php-fpm.conf", 9001, "nginx -e stderr -p . -c php-front.conf"),
    "gunicorn": Server(Stack(f"{stacks.GUNICORN} {{setting}}")),
    "uvicorn": Server(stacks.ALL["uvicorn"]),
    "uWSGI": Server(Stack("uwsgi_python3 --processes 2 --http-socket :8080 --module views:wsgi "
                          "{setting}")),
    "Puma": Server(stacks.ALL["puma"]),
    "pm2-runtime": Server(Stack("$PM2_RUNTIME start pm2/ecosystem.yml"), "pm2/ecosystem.yml"),
    "Tomcat": Server(Stack(
        f"env CATALINA_BASE=tomcat CATALINA_TMPDIR=. {TOMCAT}/bin/catalina.sh run",
        build=f"javac -cp {TOMCAT}/lib/servlet-api.jar -d tomcat/webapps/ROOT/WEB-INF/classes "
              "tomcat/Hold.java"), "tomcat/conf/context.xml", hold=10),
    "Java HttpServer": Server(stacks.ALL["java"], "Server.java"),
    "Go": Server(stacks.ALL["go"], "server.go"),
}


def read_table():
    """The signal and the setting of each server. The setting is the first code span of its cell."""
    section = recipes.source("src/manual/supervisors.md").partition(HEADING)[2].partition("\n#")[0]
    rows = {name: (signal.Signals[f"SIG{stop}"], "".join(re.findall("`(.*?)`", cell)[:1]))
            for name, stop, cell in re.findall(r"^\| (.*?) \| `(\w+)` \|(.*)\|$", section, re.M)}
    assert len(rows) == section.count("\n| ") - 1, "a row of the table has no signal"
    assert rows.keys() == ALL.keys(), f"not both in the table and tested: {rows.keys() ^ ALL}"
    return rows


SERVER_OF_TEST = {"test_" + re.sub(r"\W", "_", name.lower()): name
                  for name in (ALL if IS_LONG else SHORT)}


class GracefulStopTest(rack.RemovedRackTest):
    """Has one test for each server."""

    def setUp(self):
        super().setUp()
        self.name = SERVER_OF_TEST[self._testMethodName]
        self.server = ALL[self.name]

    def configure(self):
        stop, setting = read_table()[self.name]
        command = os.path.expandvars(self.server.stack.command).replace("{setting}", setting)
        instance = Instance(self.rack,
                            dataclasses.replace(self.server.stack, command=command, stop=stop))
        text = ""
        if self.server.file:
            path = instance.host.directory / self.server.file
            text = path.read_text().replace("{setting}", setting)
            path.write_text(text)
        self.assertIn(setting, command + text, "the server does not use the table's setting")
        return instance

    @timing.test(limit=1)  # some servers limit the time for open requests
    def open_request_completes(self):
        instance = self.configure()
        instance.host.start()
        if self.server.front:
            instance.host.spawn(*shlex.split(self.server.front))
        instance.launch(f"--service web:{self.server.port}")
        instance.host.succeeds("wait --for service=web>=1")
        rack.until(instance.is_listening)
        with instance.open_request():
            instance.run.terminate()
            time.sleep(DRAIN + self.server.hold)
        instance.run.wait(rack.DEADLINE)
        self.assertFalse(instance.is_listening(self.server.port))


for test_name in SERVER_OF_TEST:
    setattr(GracefulStopTest, test_name, GracefulStopTest.open_request_completes)
