"""Config, token and key files whose secrets are easy to recognize in any output."""

import os

from tests.harness.rack import DEADLINE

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
