"""doctor names the limits of the sandbox, and its lines lift them."""

import re

PACKAGES = ["iputils-ping"]
CHECKS = {"write": "touch /srv/open/mark", "tmp": "test -e /tmp/mark", "home": "ls /home",
          "ping": "ping -c 1 127.0.0.1", "spaces": "unshare -U true"}


def finish(page):
    host = page.web1
    host.run("install -d -m 777 /srv/open; touch /tmp/mark")
    for name, check in CHECKS.items():
        host.write(f"/etc/muster/muster.d/{name}.toml",
                   f'[[service]]\nname = "{name}"\nport = 80\ncheck = "exec:{check}"\n')
    host.run("muster reload")
    for name in CHECKS:
        said = host.expect("muster doctor -o json || true", f"for {name}:80: if it works in a")
    lines = "\n".join(re.findall(r"\b[A-Z]\w+=[\w@-]*", said)).replace("=DIR", "=/srv/open")
    host.run("mkdir -p /etc/systemd/system/muster.service.d")
    host.write("/etc/systemd/system/muster.service.d/lifted.conf", f"[Service]\n{lines}\n")
    host.write("/etc/muster/muster.d/greedy.toml", '[[handler]]\nmatch = { type = "query" }\n'
               'run = ["/bin/cat", "/proc/self/oom_score_adj"]\n')
    host.run("systemctl daemon-reload; systemctl restart muster")
    host.expect(f"muster services --status up --expect {len(CHECKS) + 1}")
    host.expect("muster query score --member web-1", "1000")
    assert int(host.run("cat /proc/$(systemctl show -P MainPID muster)/oom_score_adj")) < 1000
    host.expect("systemctl show muster", "OOMPolicy=continue")
