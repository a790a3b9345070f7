"""What stands in the agent's closed files stays there, and only the file changes it."""

import contextlib
import os
import re
import subprocess

from tests.harness import agents
from tests.harness import routes
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until

MARK = "hunter2"
TOKEN = f"token-{MARK}-0123456789"
SECRETS = {
    "datastore": f'datastore = "redis://ann:url-{MARK}@127.0.0.1:1/0"',
    "join": f'join = ["exec:false --token join-{MARK}", "exec:PASSWORD=env-{MARK} false"]',
    "service": f'[[service]]\nname = "db"\nport = 5432\ncheck = "exec:PW=check-{MARK} false"\n'
               f'check-timeout = "{DEADLINE}s"',
    "url": f'[[service]]\nname = "web"\nport = 80\ncheck = "http:/health?token=query-{MARK}"',
    "handler": f'[[handler]]\nmatch = {{ type = "user" }}\nrun = ["/bin/false", "run-{MARK}"]',
}
# Mistakes that people make in these settings.
MISTAKES = [
    f'datastore = "redis://ann:{MARK}@127.0.0.1:port"',
    f'datastore = "rediz://ann:{MARK}@127.0.0.1"',
    f'datastore = "ann:{MARK}@127.0.0.1"',
    f'datastore = "redis://ann:a/{MARK}@127.0.0.1:1"',
    f'datastore = "postgresql://127.0.0.1:1/db?password={MARK}&x=1"',
    f'datastore = "host=127.0.0.1 password={MARK}"',
    f'datastore = redis://ann:{MARK}@127.0.0.1',
    f'datastore = "redis://ann:{MARK}@127.0.0.1',
    f'datastore = ["redis://ann:{MARK}@127.0.0.1", "none"]',
    f'data-store = "redis://ann:{MARK}@127.0.0.1"',
    f'datastore-password = "{MARK}"',
    f'join = ["aws --token {MARK}"]',
    f'join = "exec:true {MARK}" x',
    f'http-tokens = "{TOKEN}"',
    f'[[service]]\nname = "db"\nport = 1\ncheck = "exce:true {MARK}"',
    f'[[service]]\nname = "db"\nport = 1\ncheck = ["true", "{MARK}"]',
    f'[[service]]\nname = "db"\nport = 1\ncheck = "http://ann:{MARK}@db/ x"',
    f'[[service]]\nname = "db"\nport = 0\ncheck = "exec:true {MARK}"',
    f'[[service]]\nname = "db"\nport = 1\ncheck = "exec:true {MARK * 1000}"',
    f'[[handler]]\nrun = "/bin/true {MARK}"',
    f'[[handler]]\nrun = ["/bin/true {MARK}"]',
    f'[[handler]]\nrun = ["/missing", "{MARK}"]',
    f'[[handler]]\nrun = ["true", "{MARK}"]',
    f'[[handler]]\nrun = ["/bin/true", "{MARK}", 7]',
    f'[[handler]]\nrun = ["/bin/true", "{MARK}"]\ntimeout = "soon"',
]
WRONG_TOKENS = [TOKEN, f"{TOKEN} read", f"read {MARK}", f"read={TOKEN}", f"read {TOKEN} x",
                f"read {TOKEN}\nuse {TOKEN}"]
BODIES = ["", "{", {}, {"status": "up"}, {"check": ""}, {"check": "tcp", "every": "1s"},
          {"tags": {"a": "b"}}, {"name": "hello"}, {"reason": "x"}]


def write(path, text):
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
        file.write(text + "\n")


def start_with_secrets(rack):
    host = rack.add(f"--config={rack.folder}/muster.toml", "--log-level=debug",
                    "--http=127.0.0.1:7980", f"--http-tokens={rack.folder}/tokens",
                    f"--key-file={rack.folder}/keys")
    host.flags.remove("--join=10.22.0.1")
    write(f"{rack.folder}/muster.toml", "\n".join(SECRETS.values()))
    write(f"{rack.folder}/tokens", f"operate {TOKEN}")
    write(f"{rack.folder}/keys", host.muster("keygen").split()[1])
    host.start()
    return host


def shown(text, key):
    return re.findall(rf".{{0,60}}(?:{MARK}|{re.escape(key[-20:-4])}).{{0,20}}", text)[:1]


class SecretsTest(RackTest):
    def test_no_answer_and_no_log_shows_a_secret(self):
        host = start_with_secrets(self.rack)
        key = read(f"{self.rack.folder}/keys").strip()
        host.says("send hello", 0)
        until(lambda: "handler.failed" in host.log())
        cursor = host.get("/v1/cursors")["cursors"][0]["name"]
        answers = list(routes.walk(host, ["db:5432", "web:80", "n1", cursor], BODIES))
        assert len(answers) > 300
        leaks = [(request, shown(str(answer), key)) for request, answer in answers]
        assert not any(each[1] for each in leaks), [each for each in leaks if each[1]]
        assert shown(host.log() + read(f"{host.data}/history.jsonl"), key) == []

    def test_config_show_hides_what_its_help_says(self) -> None:
        host = self.rack.add()
        write(f"{self.rack.folder}/muster.toml", "\n".join(SECRETS.values()))
        said = host.says(f"config show --config {self.rack.folder}/muster.toml", 0)
        assert set(re.findall(rf"(\w+)-{MARK}", said)) == {"join", "env", "check", "query", "run"}
        host.says("config show --help", 0, "Passwords in the datastore URL are hidden",
                  "Everything else is printed as written")

    def test_no_mistake_in_a_closed_file_shows_its_secret(self):
        host = start_with_secrets(self.rack)
        key = read(f"{self.rack.folder}/keys").strip()
        files = [*(("muster.toml", each) for each in MISTAKES),
                 *(("tokens", each) for each in WRONG_TOKENS),
                 *(("keys", each)
                   for each in (key[:-1], key + "x", f"key = {key}", f"{key} {key}"))]
        leaks = []
        for name, text in files:
            good, logged = read(f"{self.rack.folder}/{name}"), len(host.log())
            write(f"{self.rack.folder}/{name}", text)
            said = str([routes.ask(host, "POST", path) for path in ("/v1/reload", "/v1/restart")])
            until(lambda: "live" in host.get("/v1/health/live"))
            said += str([routes.ask(host, "GET", path) for path in ("/v1/status", "/v1/history")])
            leaks += [(text[:80], each) for each in shown(said + host.log()[logged:], key)]
            write(f"{self.rack.folder}/{name}", good)
        assert leaks == [], "\n".join(map(str, leaks))

    def test_no_message_quotes_a_secret_in_the_wrong_place(self):
        host = start_with_secrets(self.rack)
        key = "q3Zk+8vT1/xLw0aYb7NcR5mUe2HsJd9PfG4oKi6tXyA="
        config = f"{self.rack.folder}/wrong.toml"
        leaks = []

        def look(secret, words, **variables):
            run = subprocess.run([self.rack.program, *words], env={**os.environ, **variables},
                                 cwd=self.rack.folder, stdin=subprocess.DEVNULL, text=True,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE)
            assert run.returncode != 0, (words, run.stdout)
            if secret[10:24].lower() in run.stdout.lower():
                leaks.append((words, run.stdout))

        agent = [f"--agent={host.socket}"]
        for secret in key, TOKEN:
            for name in ("encryption", "key-file", "http-tokens", "http-read", "datastore-file",
                         "datastore", "bind", "tolerance", "profile", "tag", "log-level"):
                write(config, f'http = "127.0.0.1:7981"\n{name} = "{secret}"')
                look(secret, ["config", "check", config, "-o", "json"])
                look(secret, ["config", "show", "--http=127.0.0.1:7981", f"--{name}={secret}"])
            for table in ('[[handler]]\nrun = ["/bin/true"]\ntimeout',
                          '[[service]]\nname = "db"\nport'):
                write(config, f'{table} = "{secret}"')
                look(secret, ["config", "check", config])
            look(secret, ["config", "check"], MUSTER_KEY_FILE=secret)
            look(secret, ["members", *agent], MUSTER_TOKEN_FILE=secret)
            for words in ([secret], ["status", secret], ["config", "check", secret],
                          ["members", "-o", secret], ["members", "--token-file", secret],
                          ["keys", "use", secret], ["join", "10.22.0.2", "--key-file", secret]):
                look(secret, [*words, *agent])
        for command in "why", "member", "join", "force-leave":
            look(key, [command, key, "-v", *agent])
        assert leaks == [], "\n".join(map(str, leaks))

        write(f"{self.rack.folder}/muster.toml", f'encryption = "{key}"')
        said = host.says("restart", 1, "a key belongs in a file") + host.muster("reload")
        said += str(routes.ask(host, "GET", f"/v1/members?status={key}"))
        until(lambda: "reload.failed" in host.log())
        assert shown(said + host.log(), key) == []

    def test_no_request_changes_what_the_config_file_names(self):
        host = start_with_secrets(self.rack)

        def state():
            service = host.get("/v1/services?name=db&status=down")["services"]
            cursors = host.get("/v1/cursors?name=handler:*")["cursors"]
            return ([(each["status"], each["reason"], each["tags"]) for each in service],
                    [(each["name"], each["after"]) for each in cursors])

        until(lambda: "exit" in str(state()))
        before = state()
        cursor = before[1][0][0]
        host.says("tags set a=b", 0)  # an event that the handler passes over
        with contextlib.closing(agents.Connection(host.socket)) as connection:
            connection.request("GET", "/v1/events")
            newest = next(line.split()[1].decode() for line in connection.getresponse()
                          if line.startswith(b"id: "))
        bodies = [each for each in BODIES if each != {"name": "hello"}] + [{"after": newest}]
        list(routes.walk(host, ["db:5432", "db", "*", cursor], bodies, values=("1", cursor)))
        status, _, text = routes.ask(host, "GET", f"/v1/events?cursor={cursor}",
                                     headers={"Last-Event-ID": newest})
        assert (status, "[[handler]]" in text) == (409, True), text
        assert state() == before

    def test_cursors_of_programs_leave_room_for_a_new_handler(self):
        host = self.rack.add(f"--config={self.rack.folder}/muster.toml")
        write(f"{self.rack.folder}/muster.toml", "")
        host.start()
        for number in range(1024):
            routes.open_stream(host, f"/v1/events?cursor=reader{number}")
        host.says("doctor", 3, "1024 of 1024 cursors")
        write(f"{self.rack.folder}/muster.toml", SECRETS["handler"])
        host.says("restart", 0)
        assert len(host.get("/v1/cursors?name=handler:*")["cursors"]) == 1
