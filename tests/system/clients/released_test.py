"""The current clients with a released agent, and in the programs of the tutorials of 1.0.0."""

import json
import os
import subprocess
import urllib.request
from pathlib import Path

from tests.compat import releases
from tests.harness import programs
from tests.harness import rack
from tests.harness.rack import until
from tests.manual import blocks
from tests.system.clients import calls_test
from tests.system.clients import conformance_test

SOURCES = Path(programs.TOP, "src")


def with_released_agent(base, *words):
    """Returns a subclass with the tests of `base` that have these words in their names."""
    class Test(rack.ReleasedTest, base):
        def setUp(self):
            super().setUp()
            self.rack.program = self.last_release

    tests = {name for name in dir(base) if name.startswith("test_")}
    chosen = {name for name in tests for word in words if word in name}
    assert len(chosen) == len(words), f"{words} must each match one test, but match {chosen}"
    return type(f"Released{base.__name__}", (Test,), dict.fromkeys(tests - chosen))


ReleasedConformanceTest = with_released_agent(conformance_test.ConformanceTest, "cursors")
ReleasedRegistrationTest = with_released_agent(calls_test.RegistrationTest, "until_the_drain")
ReleasedUrlTest = with_released_agent(calls_test.UrlTest, "what_is_a_service")


class TutorialTest(rack.ReleasedTest, rack.RemovedRackTest):
    def start(self, page):
        """Starts one host, whose working directory has the files of the released page."""
        self.host, = self.rack.start(1)
        self.host.directory = Path(self.rack.folder, "home")
        self.host.environment["MUSTER_AGENT"] = self.host.socket
        text = subprocess.check_output(
            [*releases.GIT, "show", f"{releases.WITH_CLIENTS[0]}:src/manual/{page}.md"], text=True)
        for block in blocks.read(text)[0]:
            if block.path:
                path = self.host.directory / block.path
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(block.text)
        return self.host

    def request(self, target, method="GET"):
        """Returns the body, or None if the request fails."""
        request = urllib.request.Request(f"http://127.0.0.1:{target}", method=method)
        try:
            with self.host.entered(), urllib.request.urlopen(request, None, rack.DEADLINE) as body:
                return body.read().decode()
        except OSError:
            return None

    def assert_stops(self, process):
        process.terminate()
        self.assertEqual(process.wait(rack.DEADLINE), 0)

    def test_python(self):
        host = self.start("python")
        host.environment["PYTHONPATH"] = f"{SOURCES}/python:{os.environ['TUTORIAL_PACKAGES']}"

        def serve(service, server):
            return host.spawn(*host.command(
                f"run --service {service} -- /usr/bin/python3 -m {server}"))

        def price(item):
            return json.loads(self.request(f"8080/{item}") or "{}").get("price")

        prices = serve("prices:8000", "uvicorn --host 0.0.0.0 prices:app")
        serve("shop:8080", "gunicorn --bind 0.0.0.0:8080 --workers 2 --preload shop:app")
        until(lambda: {price(7) for _ in range(20)}, {10})
        self.assert_stops(prices)
        rack.sh(f"sed -i 's/: 10/: 12/' {host.directory}/prices.py")
        serve("prices:8000", "uvicorn --host 0.0.0.0 prices:app")
        until(lambda: price(8), 12)
        self.assertEqual(self.request("8000/invalidate", "POST"), "null")
        until(lambda: {price(7) for _ in range(20)}, {12})

    def test_go(self):
        host = self.start("go")
        module = (Path(__file__).parent / "go/go.mod").read_text()
        (host.directory / "go.mod").write_text(module.replace("../../../../src", str(SOURCES)))
        subprocess.run(["go", "build", "-o", "bin/", "./prices", "./shop"],
                       cwd=host.directory, check=True)
        subprocess.run(["go", "build", "./stock"], cwd=host.directory, check=True)
        prices = host.spawn("bin/prices")
        host.spawn("bin/shop")
        until(lambda: "3 euros" in (self.request("8000/tea") or ""))
        cached = self.request("8000/tea")
        self.assert_stops(prices)
        self.assertEqual(self.request("8000/tea"), cached)
        host.spawn("bin/prices")
        until(lambda: bool(self.request("8080/tea", "PUT")))
        until(lambda: self.request("8000/tea") not in (None, cached))

    def test_javascript(self):
        host = self.start("javascript")
        (host.directory / "node_modules").mkdir()
        (host.directory / "node_modules/muster-client").symlink_to(SOURCES / "js/client")
        shop = host.spawn("node", "shop.mjs")
        host.succeeds("wait --for service=shop>=1")
        for name in "members", "call", "ask":
            self.assertEqual(host.spawn("node", f"{name}.mjs").wait(rack.DEADLINE), 0, name)
        for name in "watch", "cache":
            host.spawn("node", f"{name}.mjs")
        output = ["n1 alive\n", "3 in stock\n", "n1 answered v", "n1\n", "1 of 1 hosts have it\n",
                  "0 entries are left\n"]
        until(lambda: [line for line in output if f"\n{line}" not in host.log()], [])
        self.assert_stops(shop)
