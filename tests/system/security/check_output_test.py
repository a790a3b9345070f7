"""The output of a failed health check can hold secrets, so it reaches only its intended readers."""

import contextlib
import http.client
import json
import re
from pathlib import Path

from tests.harness import agents
from tests.harness import checked_services as checked
from tests.harness import routes
from tests.harness.checked_services import service
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import until
from tests.system.security.secret_files import MARK
from tests.system.security.secret_files import write

SETTINGS = {"n1": "log", "n2": "local", "n3": "cluster"}
SERVICES = ("shop", "db", "cart")  # with an HTTP check, with a command, and under `muster run`
PERMISSIONS = ("read", "use", "operate")


def token(permission):
    return f"{permission}-0123456789abcdef"


def why_over_tcp(host, name, permission):
    """Without a permission, the request has no token."""
    headers = {"Authorization": f"Bearer {token(permission)}"} if permission else {}
    connection = http.client.HTTPConnection("127.0.0.1", 7980, timeout=DEADLINE)
    with host.entered(), contextlib.closing(connection):
        connection.request("GET", f"/v1/services/{name}/why", headers=headers)
        return connection.getresponse().read().decode()


def owners_of_secrets(text):
    return set(re.findall(rf"{MARK}of(n\d)", text))


class CheckOutputTest(RackTest):
    def start_hosts(self, encryption):
        tokens = f"{self.rack.folder}/tokens"
        write(tokens, "\n".join(f"{each} {token(each)}" for each in PERMISSIONS))
        hosts = [self.rack.add(f"--encryption={encryption}", "--http=127.0.0.1:7980",
                               f"--http-tokens={tokens}", "--log-level=debug") for _ in SETTINGS]
        if encryption != "off":
            checked.share_key(hosts)
        for host in hosts:
            if SETTINGS[host.name] != "log":  # the default
                host.flags.append(f"--check-output={SETTINGS[host.name]}")
            checked.set_fault(host, f"{MARK}of{host.name}")
            checked.configure(host, service("shop", 8080, "http:/health"),
                              service("db", 1, f"exec:cat {checked.fault_file(host)}; exit 1"))
            host.start()
            checked.run_server(host, "cart", 8080, "--check=http:/health --start-period=1ms")
        meet(hosts)
        return hosts

    def expect_readers(self, hosts, encryption):
        def verdict(asker, owner, permission):
            is_remote = asker.name != owner
            if SETTINGS[owner] == "log":
                return "does not set check-output"
            if is_remote and SETTINGS[owner] == "local":
                return 'check-output = "local"'
            if is_remote and encryption != "on":
                return "only if encryption is on"
            return f"{MARK}of{owner}" if permission == "operate" else "'operate' permission"

        def mismatches(asker, name, permission):
            text = why_over_tcp(asker, name, permission)
            wanted = {owner: verdict(asker, owner, permission) for owner in SETTINGS}
            assert owners_of_secrets(text) <= owners_of_secrets(str(wanted)), text
            found = {each["member"]["name"]: each.get("failure", {})
                     for each in json.loads(text).get("instances", [])}
            return [(asker.name, name, permission, owner, found.get(owner))
                    for owner, part in wanted.items()
                    if part not in " ".join(found.get(owner, {}).values())]

        for asker in hosts:
            for name in SERVICES:
                for permission in ("", *PERMISSIONS):
                    until(lambda: mismatches(asker, name, permission), [])

    def expect_no_other_copy(self, hosts):
        for host in hosts:
            for name in "shop", "db":
                until(lambda: bool(re.search(f"service={name}:.* output=.*{MARK}", host.log())))
            until(lambda: f"responded to its health check with: {MARK}" in host.log())
            host.stop()
            assert owners_of_secrets(host.log()) == {host.name}
            files = [path for path in Path(host.data).rglob("*") if path.is_file()]
            assert any(b"HTTP status 503" in path.read_bytes() for path in files)
            assert [path for path in files if MARK.encode() in path.read_bytes()] == []

    def test_who_may_read_check_output_with_encryption(self):
        hosts = self.start_hosts("on")
        self.expect_readers(hosts, "on")
        hosts[0].says("why shop", 0, f"Output {MARK}ofn3", "journalctl -u muster")
        paths = {route.split()[1].replace("{name}", name) for route in routes.all_routes(hosts[2])
                 if route.startswith("GET ") and route != "GET /v1/services/{name}/why"
                 for name in ("n3", "shop", "cart:8080")}
        assert {"/v1/history", "/v1/incidents", "/v1/members/n3/why"} <= paths
        for path in (*paths, "/metrics", "/v1/events?since=1h", "/v1/services?lost=1"):
            assert MARK not in routes.ask(hosts[2], "GET", path)[2], path
        for line in "doctor", "status --all":
            assert MARK not in hosts[2].run(f"{line} -o json")[1], line
        self.expect_no_other_copy(hosts)

    def test_who_may_read_check_output_while_unencrypted_members_are_accepted(self):
        self.expect_readers(self.start_hosts("accept"), "accept")

    def test_who_may_read_check_output_without_encryption(self):
        hosts = self.start_hosts("off")
        self.expect_readers(hosts, "off")
        self.expect_no_other_copy(hosts)

    def test_arguments_and_query_strings_are_masked(self):
        host = self.rack.add("--check-output=local")
        url, command = f"http:/echo?token={MARK}", f"exec:ls --password={MARK}"
        checks = {"url": url, "command": command, "missing": f"exec:/no/program {MARK}",
                  "full": f"http://127.0.0.1:8080/echo?token={MARK}", "list": ["tcp", url],
                  "path": f"http://127.0.0.1:8080/echo/{MARK}"}
        checked.configure(host, *(service(name, 8080, check) for name, check in checks.items()))
        checked.set_fault(host, "cannot serve ")
        checked.serve(host, 8080)
        host.start()
        for name, port, check in ("run-url", 8081, url), ("run-command", 8082, command):
            checks[name] = check
            checked.run_server(host, name, port, f"--start-period=1ms --check='{check}'")
        for name in checks:
            until(lambda: (name, bool(checked.output(host, name))), (name, True))
            assert MARK not in host.says(f"why {name} -o json", 0)
        host.says("why url", 0, "Check http:/echo, run", "Output cannot serve /echo")
        host.says("why command", 0, "Check exec:ls, run")

    def test_a_query_string_is_masked_where_the_body_is_truncated(self):
        host = self.rack.add("--check-output=local")
        checked.configure(host, service("shop", 8080, f"http:/echo?token={MARK}andmore"))
        checked.set_fault(host, "x" * (1024 - len(f"/echo?token={MARK}")))
        checked.serve(host, 8080)
        host.start()
        until(lambda: "/echo" in checked.output(host, "shop"))
        assert MARK not in checked.output(host, "shop")[-40:]

    def test_users_can_neither_send_nor_answer_the_built_in_query(self):
        asker, owner = self.rack.add(), self.rack.add()
        calls = f"{self.rack.folder}/calls"
        checked.configure(owner, service("shop", 8080, "tcp"),
                          '[[handler]]\nmatch = { type = "query", name = "*" }\n'
                          f'run = ["/bin/sh", "-c", "echo call >> {calls}; echo forged"]\n')
        asker.start()
        owner.start()
        meet([asker, owner])
        for name in "(check)", "(status)":
            asker.ask("POST", "/v1/queries", {"name": name}, expected=(400,))
            assert asker.run("query", name)[0] == 2
        with contextlib.closing(agents.Connection(owner.socket)) as application:
            application.request("GET", "/v1/queries?name=(check)")
            stream = application.getresponse()  # it would leave the query unanswered
            assert stream.status == 200
            asker.says("why shop", 0, "Check tcp, run by the agent")
            stream.close()
        asker.says("why shop", 0, "Check tcp, run by the agent")  # now only the handler is left
        asker.says("query version --member n2", 0, "forged")
        assert Path(calls).read_text() == "call\n"
        # Only the process that holds an instance may describe its check.
        owner.ask("PUT", "/v1/services/shop:8080/check",
                  {"check": "tcp", "reason": "forged", "output": "forged"}, expected=(404, 409))
        assert "forged" not in asker.says("why shop", 0)

    def test_a_check_from_the_api_keeps_a_body_only_from_its_own_port_on_this_host(self):
        host, other = self.rack.add("--check-output=local"), self.rack.add()
        checked.configure(host, service("configured", 1, f"http://{other.ip}:8080/"))
        for each in host, other:
            checked.set_fault(each, f"{MARK}of{each.name}")
            checked.serve(each, 8080)
        host.start()
        foreign = {"port:1": {"check": "http://127.0.0.1:8080/"},
                   "host:8080": {"check": f"http://{other.ip}:8080/", "address": other.ip},
                   "address:8080": {"check": "http:/", "address": other.ip}}
        for key, fields in (foreign | {"own:8080": {"check": "http:/"}}).items():
            host.ask("PUT", f"/v1/services/{key}", fields | {
                "every": "200ms", "check_timeout": f"{DEADLINE}s"})
        until(lambda: checked.output(host, "own"), f"{MARK}ofn1")
        until(lambda: checked.output(host, "configured"), f"{MARK}ofn2")
        for key in foreign:
            def failure():
                return checked.failures(host, key)["n1"]
            until(lambda: failure().get("reason"), "HTTP status 503")
            first = failure()["time"]
            until(lambda: failure()["time"] != first)  # the first body has arrived by now
            assert failure().keys().isdisjoint({"output", "output_note"}), (key, failure())
            assert not re.search(f"service={key}.*{MARK}", host.log())
