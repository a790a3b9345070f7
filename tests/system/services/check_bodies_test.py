"""The status line decides an HTTP check. The start of a failed body is kept, and stays text."""

import re

from tests.harness import checked_services as checked
from tests.harness.checked_services import service
from tests.harness.rack import RackTest
from tests.harness.rack import sh
from tests.harness.rack import until

FAULT = "the database does not respond"
CONTROL = re.compile("[\x00-\x09\x0b-\x1f\x7f-\x9f\u202e]")


class CheckBodiesTest(RackTest):
    def test_no_body_delays_the_status_and_its_start_is_kept(self):
        """A check that waited for the end of these bodies would not end before the test does."""
        host = self.rack.add("--check-output=local")
        certificate = f"{self.rack.folder}/server.pem"
        sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a "
           f"-keyout {certificate} -out {certificate}")
        checked.serve(host, 8080)
        checked.serve(host, 8443, certificate=certificate)
        names, tables = [], []
        for path in "plain", "chunked", "endless", "stalled":
            names += [f"http-{path}", f"https-{path}"]
            tables += [service(names[-2], 8080, f"http:/{path}"),
                       service(names[-1], 8443, f"https:/{path}", check_insecure=True)]
        checked.configure(host, *tables)
        host.start()
        host.says(f"services --status up --expect {len(names)}", 0)
        assert [checked.failures(host, name) for name in names] == [{"n1": {}}] * len(names)

        checked.set_fault(host, FAULT)
        for name in names:
            wanted = FAULT.ljust(1024, ".") if "endless" in name else FAULT
            until(lambda: (name, checked.output(host, name)), (name, wanted))
            assert checked.failures(host, name)["n1"]["reason"] == "HTTP status 503"
        checked.set_fault(host, None)
        host.says(f"services --status up --expect {len(names)}", 0)
        assert max(map(len, host.log().splitlines())) < 2048
        for name in names:
            assert host.log().count(f"event=service.output service={name}:") == 1, host.log()

    def test_an_earlier_body_is_not_shown_for_a_response_without_one(self):
        host = self.rack.add("--check-output=local")
        checked.set_fault(host, FAULT)
        checked.configure(host, service("web", 8080, "http:/"))
        host.start()
        checked.run_server(host, "cart", 8080, "--check=http:/ --start-period=1ms")
        until(lambda: [checked.output(host, name) for name in ("web", "cart")], [FAULT, FAULT])
        checked.set_fault(host, "")
        until(lambda: [checked.output(host, name) for name in ("web", "cart")], ["", ""])

    def test_output_is_bounded_and_has_no_control_characters(self):
        host = self.rack.add("--check-output=local")
        checked.set_fault(host, "start\x1b[2J\x1b]0;title\x07\x00\x08\x9b\u202e\rerror: forged\n"
                                "level=error event=forged\n" + "\xe9" * 5000)
        checked.configure(host, service("web", 8080, "http:/"),
                          service("db", 1, f"exec:cat {checked.fault_file(host)}; exit 1"))
        host.start()
        checked.run_server(host, "cart", 8080, "--check=http:/ --start-period=1ms")
        for name in "web", "db", "cart":
            until(lambda: (name, bool(checked.output(host, name))), (name, True))
            assert len(checked.output(host, name).encode()) <= 1024
            for text in host.run(f"why {name}")[1], host.log():
                assert not CONTROL.search(text), text
                assert not re.search("^(error: |level=error event=)forged", text, re.M), text
        assert "\ufffd" not in host.says("why web", 0, r"Output start\x1b[2J", "\xe9" * 3)
