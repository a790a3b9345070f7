"""API errors have a specific `cause` code, and do not repeat the values of a request."""

import json
import re

from tests.harness import routes
from tests.harness.rack import RackTest

GENERAL = {"bad_value", "not_found", "conflict", "forbidden", "busy", "unavailable", "failed"}


class ErrorResponsesTest(RackTest):
    def test_each_error_of_each_route_has_a_specific_cause_code(self):
        host = self.rack.start(1)[0]
        causes = set()
        for route in routes.all_routes(host):
            if route in routes.ENDING:
                continue
            method, path = route.split()
            path = re.sub(r"{\w+}", "web:1" if "services" in path else "nobody", path)
            for query, body in ("", b"{}"), ("?odd=1", b"{}"), ("", b"["), ("", b'{"odd": 1}'):
                status, _, text = routes.ask(host, method, path + query, body)
                if status < 400:
                    continue
                error = json.loads(text)["error"]
                assert error["cause"] not in GENERAL, (route, error)
                assert error["cause"] != "bad_field" or "'" in error["message"], (route, error)
                causes.add(error["cause"])
        assert causes >= {"bad_parameter", "bad_json", "bad_field", "no_such_member"}, causes

    def test_an_error_names_the_field_and_never_its_value(self):
        host = self.rack.start(1)[0]
        for path, body, words in (
                ("user-events", {"name": "a", "payload": {"id": "SECRET"}},
                 "'payload' must be a str"),
                ("user-events", {"payload": "SECRET"}, "the field 'name' is missing"),
                ("user-events", {"name": "a", "ttl": "SECRET"}, "unknown field 'ttl'"),
                ("join", {"addresses": ["a"], "keys": "SECRET"}, "'keys' must be an array"),
                ("join", ["SECRET"], "the body is a JSON array")):
            error = host.get(f"/v1/{path}", "POST", json.dumps(body))["error"]
            assert words in error["message"] and "SECRET" not in str(error), error
