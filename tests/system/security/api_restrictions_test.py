"""API clients cannot change or block the services and handlers of the config file."""

import contextlib

from tests.harness import agents
from tests.harness import routes
from tests.harness.rack import RackTest
from tests.harness.rack import until
from tests.system.security.secret_files import BODIES
from tests.system.security.secret_files import SECRETS
from tests.system.security.secret_files import start_with_secrets
from tests.system.security.secret_files import write


class ApiRestrictionsTest(RackTest):
    def test_no_request_changes_a_service_or_handler_cursor_of_the_config_file(self):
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

    def test_a_new_handler_gets_a_cursor_although_clients_have_reached_the_limit(self):
        host = self.rack.add(f"--config={self.rack.folder}/muster.toml")
        write(f"{self.rack.folder}/muster.toml", "")
        host.start()
        for number in range(1024):
            routes.open_stream(host, f"/v1/events?cursor=reader{number}")
        host.says("doctor", 3, "1024 of 1024 cursors")
        write(f"{self.rack.folder}/muster.toml", SECRETS["handler"])
        host.says("restart", 0)
        assert len(host.get("/v1/cursors?name=handler:*")["cursors"]) == 1
