"""How to install, ask and command Muster."""

import contextlib
import dataclasses
import http.client
import json
import re
import socket
import struct
import sys
import threading
from pathlib import Path
from typing import Any

from convergence_checks import Survey
from diary import ScenarioLog
from history import History
from ledger import HANDLER, PLAIN, READER
from machines import AGENT, Machine
from products import Product, Result
from tests.harness import agents
from threads import background
from units import UnitFile
from views import Row, Rows

REDIS = "10.9.0.250"
WEB, FEED, QUERIES = "web", "feed", "queries"
_SERVER = [sys.executable, "-SIc", "import socket\n"
           "server = socket.create_server(('', 8080), reuse_port=True)\n"
           "while True: server.accept()[0].close()"]


@dataclasses.dataclass(frozen=True)
class Answer:
    status: int
    body: Any
    is_in_memory: bool  # the agent warns that it could not write the change


@dataclasses.dataclass
class Settings:
    """What operators change on one host."""
    is_rolled_back: bool = False
    encryption: str = ""
    cluster: str = ""
    join: tuple[str, ...] = ()  # in place of the seeds of the history
    conf: str = ""  # the value of a tag in the config file


def has_handler(host: Machine) -> bool:
    return host.facts.number % 2 == 0


def lines_of(host: Machine, program: str) -> Path:
    """The file to which a reader or a handler writes what it gets."""
    return Path(f"{host.logs}.{program}.out")


def rows_of(members: list[Any], services: list[Any]) -> Rows:
    return {member["id"]: Row(
        member["name"], member["status"], (member["address"] or "").split(":")[0], member["tags"],
        frozenset((each["service"], each["address"], each["tags"].get("v", ""))
                  for each in services if each["member"]["id"] == member["id"]),
        member["reason"] or "") for member in members}


class Muster(Product):
    """Each host has a reader. Even hosts have a handler, odd ones a feed, and n1 to n3 a server."""
    names_sick_hosts = True

    def __init__(self, history: History, diary: ScenarioLog, folder: Path, program: str,
                 release: str, is_mixed: bool) -> None:
        """`is_mixed`: the even hosts run `release` from the start."""
        super().__init__(history, diary)
        self._program, self._release, self._is_mixed = program, release, is_mixed
        self.cluster = ""  # the name that a new host gets; empty: the default
        self._settings: dict[Machine, Settings] = {}
        self._configuring = threading.Lock()
        self._notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)  # that of systemd
        self._notify.bind(f"{folder}/notify")
        background(self._drain_notifications)

    def _drain_notifications(self) -> None:
        while True:
            self._notify.recv(4096)

    # ---- installing ----

    def _command(self, host: Machine, *words: str) -> list[str]:
        return [f"{host.home}/muster", *words]

    def install(self, host: Machine) -> None:
        def unit(line: str, *words: str) -> list[str]:
            return self._command(host, *line.split(), *words)

        self._settings[host] = Settings(self._is_mixed and host.facts.number % 2 == 0,
                                        cluster=self.cluster)
        self.configure(host)
        host.environment |= {"MUSTER_AGENT": f"unix:{host.home}/sock",
                             "NOTIFY_SOCKET": self._notify.getsockname()}
        host.install(AGENT, UnitFile(unit(f"agent --config {host.home}/toml"), 2, (0, 2, 6)))
        if not self._history.work:
            return
        host.install(READER, UnitFile(unit(f"events --cursor {READER} --type user -o jsonl"), 5))
        if not has_handler(host):
            host.install(FEED, UnitFile(unit(f"feed nginx --service web --to {host.home}/feed"), 5))
        if host.facts.number == 1:  # its config file has the service
            host.install(WEB, UnitFile(_SERVER, 1))
        elif host.facts.number <= 3:
            host.install(WEB, UnitFile(unit("run --service web:8080 --", *_SERVER), 1))

    def settings(self, host: Machine) -> Settings:
        return self._settings[host]

    def configure(self, host: Machine, **changes: Any) -> None:
        """Changes the Settings, and writes the config file and the link to the program."""
        with self._configuring:
            own = self._settings[host] = dataclasses.replace(self._settings[host], **changes)
            (host.home / "link").symlink_to(self._release if own.is_rolled_back else self._program)
            host.write("toml", self._config_file(host, own))
            (host.home / "link").replace(host.home / "muster")

    def _config_file(self, host: Machine, own: Settings) -> str:
        def handler(match: str, program: str) -> str:
            return (f"[[handler]]\nmatch = {{ {match} }}\n"
                    f'run = ["/usr/bin/tee", "-a", "{lines_of(host, program)}"]\n')

        history = self._history
        top = {"name": host.facts.name, "data-dir": str(host.data), "socket": f"{host.home}/sock",
               "join": own.join or self.seeds,
               "datastore": history.join == "redis" and f"redis://{REDIS}",
               "encryption": own.encryption, "dns": history.work and "127.0.0.1:53",
               "forget-after": history.forget and f"{history.forget}s",
               "event-history": history.keep, "cluster": own.cluster}
        text = "".join(f"{name} = {json.dumps(value)}\n" for name, value in top.items() if value)
        text += '[tags]\nrole = "field"\n' + (f'conf = "{own.conf}"\n' if own.conf else "")
        if history.work and has_handler(host):
            text += handler(f'type = ["user", "gap"], name = "{PLAIN}"', HANDLER)
        if history.work and not own.is_rolled_back:  # the release has no queries
            text += handler('type = "query"', QUERIES)
        if history.work and host.facts.number == 1:
            text += '[[service]]\nname = "web"\nport = 8080\n'
        return text

    def give_key(self, host: Machine) -> None:
        if self.key:
            with host.disk.with_room():
                (host.data / "keys.given").write_text(f"{self.key}\n")
                (host.data / "keys.given").replace(host.data / "keys")

    # ---- the API and DNS ----

    def ask(self, host: Machine, method: str, path: str, body: object = None,
            seconds: float = 8) -> Answer:
        """Raises OSError if no whole answer comes."""
        with contextlib.closing(agents.Connection(f"{host.home}/sock", seconds)) as connection:
            try:
                connection.request(method, path, None if body is None else json.dumps(body))
                answer = connection.getresponse()
                warnings = " ".join(answer.headers.get_all("Muster-Warning", []))
                return Answer(answer.status, json.loads(answer.read()), "memory" in warnings)
            except (http.client.HTTPException, ValueError) as error:
                raise OSError(f"{path}: no whole answer: {error!r}") from error

    def get(self, host: Machine, path: str, body: object = None, seconds: float = 8) -> Any:
        """Raises OSError for an error, too. With a body, it is a POST."""
        answer = self.ask(host, "GET" if body is None else "POST", path, body, seconds)
        if answer.status != 200:
            raise OSError(f"{path}: {answer.status} {answer.body}")
        return answer.body

    def look(self, host: Machine) -> tuple[str, Rows]:
        answer = self.get(host, "/v1/members")
        has_services = self._history.work
        services = self.get(host, "/v1/services?status=up")["services"] if has_services else []
        return answer["self"], rows_of(answer["members"], services)

    def _resolve(self, host: Machine, name: str) -> set[str]:
        labels = f"{name}.muster.internal.".split(".")
        question = b"".join(bytes([len(each)]) + each.encode() for each in labels) + b"\0\1\0\1"
        query = struct.pack(">6H", 1, 0, 1, 0, 0, 0) + question
        with host.entered(), socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(3)
            client.sendto(query, ("127.0.0.1", 53))
            records = client.recv(4096)[len(query):]
        # Each record has the type A, the class IN, a TTL, and four bytes of data.
        return set(map(socket.inet_ntoa, re.findall(b"(?s)\0\1\0\1....\0\4(....)", records)))

    # ---- commands ----

    def set_tag(self, host: Machine, value: str) -> bool:
        result = self.run(host, "tags", "set", f"tag={value}")
        return bool(result) and "memory" not in result.said

    def force_leave(self, host: Machine, name: str, prunes: bool) -> Result:
        return self.run(host, "force-leave", name, *(["--prune"] if prunes else []))

    def alarm(self, host: Machine) -> str:
        result = self.run(host, "status", "--check")
        return "" if result else f"exit code {result.code}: {' '.join(result.said.split())}"

    def survey(self, host: Machine, members: list[Machine]) -> Survey:
        survey = Survey(self.alarm(host), [
            f"{check['name']}: {check['finding']}"
            for check in self.get(host, "/v1/doctor", {}, 30)["checks"]
            if check["result"] == "wrong"])
        if self.key:
            state = self.get(host, "/v1/status")["encryption"]
            survey.keys = state["mode"], state["keys"]
        if self._history.join == "redis" and host is members[0]:
            survey.presence = {row["id"]: (row["name"], row["address"].split(":")[0], row["tags"])
                               for row in self.get(host, "/v1/presence")["rows"]}
        if self._history.work:
            self._survey_work(host, members, survey)
        return survey

    def _survey_work(self, host: Machine, members: list[Machine], survey: Survey) -> None:
        survey.values = {each["key"]: int(each["payload"])
                         for each in self.get(host, "/v1/retained")["events"]}
        services = self.get(host, "/v1/services?name=web&status=up")["services"]
        survey.web = {"API": {each["address"].split(":")[0] for each in services},
                      "DNS": self._resolve(host, "web.service")}
        if FEED in host.units:
            text = (host.home / "feed").read_text()
            survey.web[FEED] = set(re.findall(r"server ([\d.]+):8080", text))
        survey.nodes = {each.facts.name: self._resolve(host, f"{each.facts.name}.node")
                        for each in members}
        survey.owners = {key: self.get(host, f"/v1/owner/{key}")["member"]["name"] for key in "abc"}
        with contextlib.suppress(FileNotFoundError):
            survey.queries_run = re.findall(r'"payload": ?"(\d+)"',
                                            lines_of(host, QUERIES).read_text())
        if host is members[-1]:
            results = self.get(host, "/v1/queries", {"name": "q", "payload": "calm"})["results"]
            survey.query_results = [each["result"] for each in results]
