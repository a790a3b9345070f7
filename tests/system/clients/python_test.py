"""What only the Python client has, such as forks, `with` blocks and asyncio cancellation."""

from tests.harness import rack
from tests.system.clients import python_programs
from tests.system.clients.python_programs import GEVENT, SERVER_PYTHON


class PythonTest(python_programs.ProgramTest):
    def test_python_forked_child_works_without_disturbing_its_parent(self):
        self.execute("""
            muster, events = Muster(), queue.SimpleQueue()
            registration = muster.register("web", server.server_port)
            muster.on_event("drop", events.put)
            http = httpx.Client(transport=muster.transport())
            until(muster.resolve("web").instances)
            peer = http.get("http://web/").headers["Peer"]
            other = muster.resolve("other")
            assert other.instances() == []
            if os.fork() == 0:
                assert http.get("http://web/").headers["Peer"] != peer
                muster.register("other", 81, drain=0)
                until(other.instances)
                muster.send("drop", "7")
                assert events.get(timeout=100).text == "7"
                muster.close()
                http.close()
                raise SystemExit
            assert os.wait()[1] == 0
            assert events.get().text == "7"
            assert registration.is_registered and http.get("http://web/").is_success
        """)
        self.assertNotIn("draining", "".join(
            line for line in self.host.log().splitlines() if "web" in line))

    def test_python_forked_child_does_not_keep_a_dead_parent_registered(self):
        self.assertEqual("gone\n", self.execute("""
            muster = Muster()
            muster.register("web", server.server_port)
            until(muster.resolve("web").instances)
            if os.fork():
                os._exit(0)
            until(lambda: not muster.resolve("web").instances())
            print("gone")
        """))

    def test_python_asyncio_cancellation_handlers_and_calls(self):
        self.execute("""
            async def main():
                async with AsyncMuster() as muster:
                    events, handled = await muster.subscribe("a"), asyncio.Queue()
                    await muster.on_event("a", handled.put)
                    with raises(asyncio.TimeoutError, ""):
                        await asyncio.wait_for(anext(events), 0.05)
                    assert (await muster.send("a", "1", wait="all")).enough
                    assert (await anext(events)).text == (await handled.get()).text == "1"
                    for port in 1, server.server_port:
                        await muster.register("web", port, drain=0)
                    while len(await muster.resolve("web").instances()) < 2:
                        await asyncio.sleep(0.05)
                    async with httpx.AsyncClient(transport=muster.transport()) as http:
                        for _ in range(20):
                            response = await http.get("http://web/a%2Fb?c=%20")
                            assert response.headers["Target"] == "web/a%2Fb?c=%20"
                    reader = asyncio.ensure_future(anext(events, "closed"))
                assert await reader == "closed"
            asyncio.run(main())
            until(lambda: all(each.name != "muster" for each in threading.enumerate()))
        """)

    def test_python_cursor_redelivers_only_unconfirmed_events(self):
        self.execute(r"""
            muster = Muster()
            with muster.subscribe("a", cursor="c") as events:
                assert isinstance(next(events), Gap)
                for payload in "x\u2028y", b"\xff":
                    muster.send("a", payload)
                assert next(events).text == "x\u2028y" and next(events).payload == b"\xff"
            assert next(muster.subscribe("a", cursor="c")).payload == b"\xff"
        """)

    def test_python_errors_and_unusual_input(self):
        self.execute("""
            warnings = []
            muster = Muster(on_warning=warnings.append)
            http = httpx.Client(transport=muster.transport())
            for key in "..", "a/b?c#d %", "\u00fc":
                assert muster.owners(key)[0].member == "n1"
            assert muster.members(tags="role:web") == [] and "role:web" in warnings[-1]
            raises(MusterError, "999", muster.register, "web", 80, weight=999)
            raises(MusterError, "not the address", Muster, "n1")
            raises(ValueError, "must be a dict", muster.register, "web", 80, tags=["v=2"])
            for entry in "http://a", "a:80", "*.a":
                raises(ValueError, "invalid entry", muster.transport, direct_hosts=[entry])
            raises(TypeError, "httpx.Client", muster.transport().handle_request, object())
            raises(TypeError, "json.dumps", muster.send, "a", {})
            raises(httpx.ConnectError, "no usable instance", http.get, "http://none/")
            raises(httpx.ConnectError, "direct_hosts", http.get, "http://web:8080/")
            first, second = (muster.register("web", 1, drain=0) for _ in range(2))
            assert first.is_registered and not second.is_registered
            first.close()
            until(lambda: second.is_registered and muster.resolve("web").instances())
            raises(httpx.ConnectError, "'web' at 10.22.0.1:1:", http.get, "http://web/")
            muster.register("Shop", server.server_port)
            until(muster.resolve("Shop").instances)
            assert http.get("http://Shop/").is_success
        """)

    def test_python_token_file_can_have_comments(self):
        self.execute(r"""
            def respond(self):
                seen.append(self.headers["Authorization"])
                self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n{"members": []}')
                self.close_connection = True

            def members(content):
                with open(path, "w", encoding="utf-8") as file:
                    file.write(content)
                Muster(f"127.0.0.1:{server.server_port}").members()

            Echo.do_GET, seen = respond, []
            path = os.environ["MUSTER_TOKEN_FILE"] = os.environ["MUSTER_AGENT"] + ".token"
            members("\ufeff# CI\r\na#b # new\r\n")
            members("#a\n")
            for content in "", "a b":
                raises(MusterError, "one token", members, content)
            assert seen == ["Bearer a#b", "Bearer #a"]
        """)

    def test_python_handler_that_forks_does_not_run_in_its_child(self):
        self.execute("""
            def handle(event):
                if os.fork() == 0:
                    os._exit(0 if listener.closed else 1)
                statuses.put(os.wait()[1])

            muster, statuses = Muster(), queue.SimpleQueue()
            listener = muster.on_event("job", handle)
            muster.send("job")
            assert statuses.get() == 0 and not listener.closed
        """)

    def test_python_finds_the_users_running_agent(self):
        self.execute("""
            agent = os.environ.pop("MUSTER_AGENT")
            state = os.environ["XDG_STATE_HOME"] = os.path.dirname(agent) + "-state"
            os.geteuid = lambda: 1000
            os.makedirs(f"{state}/muster/127.0.0.2")
            os.symlink(agent, f"{state}/muster/127.0.0.2/agent.sock")
            muster = Muster()
            with socket.create_server(f"{state}/muster/agent.sock", family=socket.AF_UNIX):
                raises(MusterError, "several agents", muster.members)
            assert muster.members()[0].name == "n1"
        """)

    def test_python_with_block_is_a_crash_only_with_a_check_and_an_exception(self):
        self.execute("""
            def register(muster, name, check="http:/health"):
                registration = muster.register(name, server.server_port, check=check, drain=0)
                until(muster.resolve(name).instances)
                return registration

            async def main():
                async with await AsyncMuster().register("async", server.server_port, check="tcp"):
                    until(Muster().resolve("async").instances)
                    raise KeyError

            with raises(KeyError, ""), register(Muster(), "error"):
                raise KeyError
            with raises(SystemExit, ""), register(Muster(), "exit"):
                raise SystemExit
            with raises(KeyError, ""), Muster() as muster:
                register(muster, "client", ["tcp", "http:/health"])
                register(muster, "unchecked", None)
                raise KeyError
            raises(KeyError, "", asyncio.run, main())
        """)
        rack.until(lambda: {each["service"]: each.get("phase")
                            for each in self.host.get("/v1/services")["services"]},
                   {"error": "broken", "client": "broken", "async": "broken",
                    "exit": "stopped", "unchecked": "stopped"})

    def test_python_registers_and_drains_although_the_agent_is_busy(self):
        self.execute(r"""
            import json, muster_client._registration
            muster_client._registration.BUSY_TIMEOUT = 100

            def respond(self):
                seen.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                status = (200, 429, 503)[len(seen) % 3]
                self.wfile.write(b"HTTP/1.0 %d X\r\n\r\n{}\n" % status)
                self.close_connection = status != 200 or "hold" not in self.path

            Echo.do_PUT, seen = respond, []
            with Muster(f"127.0.0.1:{server.server_port}").register("web", 80, drain=0) as held:
                until(lambda: held.is_registered)
            assert [each["status"] for each in seen] == 3 * ["up"] + 3 * ["draining"], seen
        """)

    def test_python_background_work_survives_and_reports_any_failure(self):
        self.execute("""
            import logging.handlers, sys, muster_client._streams
            from unittest import mock
            muster_client._streams.SLOW_HANDLER_SECONDS = 0.05
            log = logging.handlers.BufferingHandler(1000)
            logging.getLogger("muster").addHandler(log)

            def count(text):
                return sum(text in each.getMessage() for each in log.buffer)

            muster, release = Muster(), threading.Event()
            first, second = (muster.register("web", 80, drain=0) for _ in range(2))
            with mock.patch("httpx.HTTPTransport", side_effect=TypeError("surprise")):
                web = muster.resolve("web")
                until(lambda: count("surprise") == 2)
            first.close()
            until(lambda: second.is_registered and web.instances())

            muster.on_event("job", lambda event: sys.exit(release.wait()))
            for _ in range(2):
                muster.send("job")
            until(lambda: count("has not finished"))
            release.set()
            until(lambda: count("the handler failed") == 2)
        """)

    def test_python_call_without_a_list_lets_other_tasks_run(self):
        setup = """
            import muster_client._resolver
            muster_client._resolver.FIRST_LIST_TIMEOUT = 0
        """
        self.execute(setup, """
            async def main():
                other = asyncio.create_task(asyncio.Queue().join())
                with raises(ResolveError, ""):
                    await AsyncMuster("/missing.sock").resolve("web").pick()
                assert other.done()
            asyncio.run(main())
        """)
        self.execute(setup, """
            import gevent
            resolver = Muster("/missing.sock").resolve("web")
            other = gevent.spawn(int)
            raises(ResolveError, "", resolver.pick)
            assert other.ready()
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_on_warning_can_close_the_client_after_a_failed_drain(self):
        self.execute("""
            warnings = []
            muster = Muster(on_warning=lambda text: (warnings.append(text), muster.close()))
            muster.register("web", 1, drain=0)
            muster._api._token = "not a token"
            muster.close()
            assert len(warnings) == 1 and "cannot drain" in warnings[0]
        """)

    def test_python_requests_adapter_applies_max_retries(self):
        self.execute("""
            import requests, urllib3
            from muster_client.requests import session

            class Retry(urllib3.Retry):
                def sleep(self):
                    pauses.append(self.total)

            muster, pauses = Muster(), []
            muster.register("web", 1)
            until(muster.resolve("web").instances)
            http = session(muster, max_retries=Retry(2))
            raises(requests.ConnectionError, "'web' at 10.22.0.1:1: ", http.post, "http://web/")
            assert pauses == [1, 0]
            raises(TypeError, "needs a Muster", session, AsyncMuster())
        """)
