"""Secrets from the config, token and key files never appear in responses, logs or errors."""

import os
import re
import subprocess

from tests.harness import routes
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until
from tests.system.security.secret_files import BODIES
from tests.system.security.secret_files import MARK
from tests.system.security.secret_files import SECRETS
from tests.system.security.secret_files import TOKEN
from tests.system.security.secret_files import start_with_secrets
from tests.system.security.secret_files import write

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


def shown(text, key):
    return re.findall(rf".{{0,60}}(?:{MARK}|{re.escape(key[-20:-4])}).{{0,20}}", text)[:1]


class SecretsTest(RackTest):
    def test_no_response_and_no_log_shows_a_secret(self):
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

    def test_config_show_hides_only_the_datastore_password_as_its_help_states(self) -> None:
        host = self.rack.add()
        write(f"{self.rack.folder}/muster.toml", "\n".join(SECRETS.values()))
        said = host.says(f"config show --config {self.rack.folder}/muster.toml", 0)
        assert set(re.findall(rf"(\w+)-{MARK}", said)) == {"join", "env", "check", "query", "run"}
        host.says("config show --help", 0, "Passwords in the datastore URL are hidden",
                  "Everything else is printed as written")

    def test_no_error_about_an_invalid_config_token_or_key_file_shows_its_secret(self):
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

    def test_no_error_quotes_a_secret_that_was_passed_as_another_setting_or_argument(self):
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
