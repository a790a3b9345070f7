"""The Python client under gevent: in its main thread, its pool and native threads."""

from tests.system.clients import python_programs
from tests.system.clients.python_programs import DEBIAN_PYTHON, GEVENT, SERVER_PYTHON

# gevent handles SIGCHLD only after its first fork. If that child has already exited, os.waitpid()
# hangs, also without Muster.
GEVENT_WITH_WAITPID = GEVENT + "; import gevent; gevent.get_hub().loop.install_sigchld()"


class PythonGeventTest(python_programs.ProgramTest):
    def test_python_gevent_cancels_despite_a_closed_socket(self):
        self.execute("""
            with raises(MusterError, "weight '999'"):
                Muster().register("web", 80, weight=999)
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_repeats_no_work_after_a_fork(self):
        self.execute("""
            import gevent, subprocess, tempfile
            warnings, events, ledger = [], [], tempfile.TemporaryFile(buffering=0)
            muster = Muster(on_warning=warnings.append)
            held = muster.register("web", 80, drain=0)
            muster.on_event("a", lambda event: events.append(event.text))
            until(muster.resolve("web").instances)
            for _ in range(5):
                job = gevent.spawn(ledger.write, b"x")
                subprocess.run(["true"])
                job.join()
            assert ledger.tell() == 5
            if child := os.fork():
                assert os.waitpid(child, 0)[1] == 0 and held.is_registered
                held.close()
                until(lambda: not muster.resolve("web").instances())
            else:
                for text in "12":
                    muster.send("a", text)
            until(lambda: "2" in events)
            assert (events, warnings) == (["1", "2"], []), (events, warnings)
        """, first=GEVENT_WITH_WAITPID, python=SERVER_PYTHON)

    def test_python_gevent_warns_if_a_registration_cannot_run(self):
        self.execute("""
            import gevent.monkey, muster_client._threads
            muster_client._threads.STALL_CHECK_INTERVAL = 0.02
            warnings = []
            Muster(on_warning=warnings.append).register("web", 80)
            time.sleep = gevent.monkey.get_original("time", "sleep")  # blocks all greenlets
            until(lambda: warnings)
            assert "web:80 may lose its registration" in warnings[0], warnings
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_child_of_a_blocked_parent_begins_with_a_gap(self):
        self.execute("""
            events, monotonic = [], time.monotonic
            Muster().on_event("a", events.append)
            time.monotonic = lambda: monotonic() + 3600
            if child := os.fork():
                assert os.waitpid(child, 0)[1] == 0
            else:
                until(lambda: events)
                assert isinstance(events[0], Gap)
        """, first=GEVENT_WITH_WAITPID, python=SERVER_PYTHON)

    def test_python_gevent_child_waits_only_if_its_list_may_be_stale(self):
        self.execute(f"agent = {self.host.agent.pid}", """
            import signal, muster_client._resolver as limits
            limits.FIRST_LIST_TIMEOUT = limits.REFRESH_TIMEOUT = 3600

            def check_child(count, is_frozen):
                os.kill(agent, signal.SIGSTOP if is_frozen else 0)
                if not (child := os.fork()):
                    found = web.instances()
                    # A wait for the frozen agent would end with a warning.
                    assert (len(found), found.warning) == (count, None), (found, found.warning)
                    os._exit(0)
                status = os.waitpid(child, 0)[1]
                os.kill(agent, signal.SIGCONT)
                assert status == 0

            def register_without_yielding(port):
                def run():
                    muster.register("web", port)
                    until(lambda: not web._scope.awaits_response())
                    done.put(None)

                done = monkey.get_original("queue", "SimpleQueue")()
                monkey.get_original("_thread", "start_new_thread")(run, ())
                done.get(timeout=100)

            muster = Muster()
            web = muster.resolve("web")
            assert web.instances() == []
            check_child(0, is_frozen=True)
            register_without_yielding(81)
            check_child(1, is_frozen=False)
            until(web.instances)
            register_without_yielding(82)
            limits.REFRESH_TIMEOUT = 0.01
            check_child(1, is_frozen=True)
            muster.close()
        """, first=GEVENT_WITH_WAITPID, python=SERVER_PYTHON)

    def test_python_gevent_resources_move_between_native_threads(self):
        program = """
            import gevent.threadpool, muster_client._threads
            muster_client._threads.MAIN_THREAD_HANDLER_TIMEOUT = 3600

            def here(function, *arguments):
                return function(*arguments)

            def in_pool(function, *arguments):
                return pool.apply(function, arguments)

            server.shutdown()  # A native thread that serves during the exit can crash greenlet 2.
            pool, warnings = gevent.threadpool.ThreadPool(1), []
            for name, create, use in ("a", here, in_pool), ("b", in_pool, here):
                muster, handled = Muster(on_warning=warnings.append), []
                held = create(lambda: muster.register(name, server.server_port, drain=0.01))
                create(muster.on_event, name, lambda _: handled.append(threading.get_native_id()))
                events, members = create(muster.subscribe, name), create(muster.watch_members)
                until(lambda: use(create(muster.resolve, name).instances))
                assert use(next, members)
                for read in use, create:
                    gevent.spawn_later(0.05, muster.send, name, read.__name__)
                    assert read(next, events).text == read.__name__
                until(lambda: len(handled) == 2)
                assert held.is_registered
                reader = gevent.spawn(create, list, events)
                use(muster.close)
                assert (reader.get(), warnings) == ([], []), warnings
        """
        self.execute(program, "assert handled == 2 * [os.getpid()]", first=GEVENT,
                     python=SERVER_PYTHON)
        self.execute(program, first=GEVENT.replace("()", "(thread=False)"), python=SERVER_PYTHON)

    def test_python_gevent_close_wakes_and_frees_each_native_thread(self):
        self.execute("""
            import gevent, muster_client._resolver
            muster_client._resolver.FIRST_LIST_TIMEOUT = 3600

            def wait_and_close():
                created = []
                monkey.get_original("_thread", "start_new_thread")(
                    lambda: created.append(Muster("/missing.sock").resolve("web")), ())
                until(lambda: created)
                resolver, = created
                waiters = [each.spawn(raises, ResolveError, "closed", resolver.pick)
                           for each in (gevent, pool)]
                gevent.spawn_later(0.05, resolver.close)
                for each in waiters:
                    each.get()

            pool = gevent.get_hub().threadpool
            pool.maxsize = 1
            for _ in range(3):
                wait_and_close()
            # Only the main thread and the pool keep an event loop.
            until(lambda: os.popen(f"ls -l /proc/{os.getpid()}/fd").read().count("eventpoll") <= 2)
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_close_leaves_no_thread_that_could_crash_the_exit(self):
        program = """
            import sys, muster_client._threads
            muster_client._threads.JOIN_TIMEOUT = 3600

            def create():
                muster.register("web", 81, drain=0)
                muster.resolve("web").instances()
                muster.on_event("unused", print)
                once = muster.on_event("stop", lambda _: steps.append(once.close()))
                steps.append(muster.send("stop"))

            server.shutdown()
            muster, steps = Muster(), []
            monkey.get_original("_thread", "start_new_thread")(create, ())
            until(lambda: len(steps) == 2)
            muster.close()
            running = [each.f_globals["__name__"] for each in sys._current_frames().values()]
            assert "gevent.hub" not in running, running
        """
        for patch in GEVENT, GEVENT.replace("()", "(thread=False)"):
            self.execute(program, first=patch, python=SERVER_PYTHON)

    def test_python_gevent_native_thread_can_wake_while_python_exits(self):
        self.assertEqual("ended\n", self.execute("""
            import gc, sys
            from muster_client._threads import Flag

            class WakeAtExit:
                def __del__(self):
                    exiting.set()
                    time.sleep(0.3)  # lets the thread wake
                    os.write(1, b"ended\\n")

            def pause_twice(event):
                exiting.wait(0.001)
                threads.append(threading.get_native_id())
                exiting.wait(3600)

            muster, threads, exiting = Muster(), [], Flag()
            monkey.get_original("_thread", "start_new_thread")(
                lambda: (muster.on_event("pause", pause_twice), muster.send("pause")), ())
            until(lambda: threads and any(each.f_globals["__name__"] == "gevent.hub"
                                          for each in sys._current_frames().values()))
            time.sleep = monkey.get_original("time", "sleep")
            gc.set_threshold(10**9)  # Only the exit collects this cycle.
            garbage = WakeAtExit()
            garbage.cycle = garbage
            del garbage
        """, first=GEVENT, python=DEBIAN_PYTHON))  # Python 3.14 never ends such a thread.

    def test_python_gevent_registration_that_wakes_at_exit_raises_nothing_in_the_program(self):
        self.assertEqual("ended\n", self.execute("""
            import sys

            class WakeAtExit:
                def __del__(self):
                    held[0]._scope.cancel()
                    time.sleep(0.3)  # lets the thread wake
                    os.write(1, b"ended\\n")

            muster, held = Muster(), []
            monkey.get_original("_thread", "start_new_thread")(
                lambda: held.append(muster.register("web", 81)), ())
            until(lambda: held and any(each.f_code.co_name == "recv"
                                       for each in sys._current_frames().values()))
            time.sleep = monkey.get_original("time", "sleep")
            sys.modules["last"] = type(sys)("last")  # Python frees this after disabling imports.
            sys.modules["last"].garbage = WakeAtExit()
        """, first=GEVENT, python=DEBIAN_PYTHON))

    def test_python_gevent_resolvers_and_registrations_wait_outside_the_event_loop(self):
        program = """
            import sys

            def create():
                for each in muster, missing:
                    each.register("native", 80, drain=0)
                    each.resolve("native")

            def waits():
                return [each.f_code.co_name for each in sys._current_frames().values()]

            server.shutdown()
            warnings = []
            muster, missing = Muster(), Muster("/missing.sock", on_warning=warnings.append)
            monkey.get_original("_thread", "start_new_thread")(create, ())
            until(lambda: len(warnings) == 2 and muster.resolve("native").instances())
            until(lambda: waits().count("recv") == 2 and waits().count("wait") >= 2)
            muster.close()
            missing.close()
        """
        for patch in GEVENT, GEVENT.replace("()", "(thread=False)"):
            self.execute(program, first=patch, python=SERVER_PYTHON)

    def test_python_gevent_runs_a_greenlet_that_a_warning_starts_in_a_native_thread(self):
        self.execute("""
            import gevent, sys
            from muster_client._threads import Flag

            def send(warning):
                time.sleep(0.1)
                sent.append(warning)

            sent = []
            with Muster("/missing.sock", on_warning=lambda text: gevent.spawn(send, text)) as lost:
                monkey.get_original("_thread", "start_new_thread")(lost.resolve, ("web",))
                until(lambda: sent)
                # The thread then leaves the event loop, where it could crash the exit.
                until(lambda: any(each.f_code is Flag.wait.__code__
                                  for each in sys._current_frames().values()))
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_native_thread_runs_the_timer_of_a_warning_and_has_no_monitor(self):
        self.execute("""
            import gevent

            def warn(text):
                gevent.spawn_later(
                    1.5, lambda: monitors.append(gevent.get_hub().periodic_monitoring_thread))

            monitors, gevent.config.monitor_thread = [], True
            with Muster("/missing.sock", on_warning=warn) as lost:
                monkey.get_original("_thread", "start_new_thread")(lost.resolve, ("web",))
                until(lambda: monitors)
            assert monitors == [None]
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_native_threads_work_while_the_main_thread_blocks(self):
        self.execute("""
            import gevent

            def work(name):
                local, events = ThreadingHTTPServer(("", 0), Echo), []
                with Muster() as muster, httpx.Client(transport=muster.transport()) as http:
                    assert muster.resolve(name).instances() == []
                    first, second = (muster.register(name, local.server_port, drain=0)
                                     for _ in range(2))
                    first.close()
                    muster.on_event(name, events.append)
                    muster.send(name)
                    until(lambda: events and second.is_registered)
                    until(muster.resolve(name).instances)
                    gevent.spawn(local.handle_request)
                    assert http.get(f"http://{name}/", timeout=100).is_success
                done.put(name)

            done = monkey.get_original("queue", "SimpleQueue")()
            gevent.get_hub().threadpool.spawn(work, "pool")
            # gevent deadlocks if two threads import its DNS resolver simultaneously.
            assert done.get(timeout=100) == "pool"
            monkey.get_original("_thread", "start_new_thread")(work, ("own",))
            assert done.get(timeout=100) == "own"
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_pool_gets_a_list_and_a_warning_while_the_main_thread_blocks(self):
        self.execute("""
            import gevent, muster_client._resolver, muster_client._threads as limits
            limits.MAIN_THREAD_TIMEOUT = limits.MAIN_THREAD_HANDLER_TIMEOUT = 3600
            muster_client._resolver.REFRESH_TIMEOUT = 3600
            limits.STALL_CHECK_INTERVAL = 0.02

            def work():
                results.put(muster.resolve("web").instances())
                muster.on_event("job", events.append)
                muster.send("job")

            results, events = monkey.get_original("queue", "SimpleQueue")(), []
            with Muster(on_warning=results.put) as muster:
                task = gevent.get_hub().threadpool.spawn(work)
                assert results.get(timeout=100) == []
                assert "events for 'job' are waiting" in results.get(timeout=100)
                task.get()
                until(lambda: events)
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_resolver_outlives_its_pool_task_while_the_main_thread_blocks(self):
        self.execute("""
            import gevent

            def work():
                results.put((muster.resolve("web"), muster.resolve("web").instances()))
                muster.register("web", 80, drain=0)

            results = monkey.get_original("queue", "SimpleQueue")()
            with Muster() as muster:
                gevent.get_hub().threadpool.spawn(work)
                web, first = results.get(timeout=100)
                assert first == []
                time.sleep = monkey.get_original("time", "sleep")
                until(web.instances)
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_pool_awaits_a_request_while_the_main_thread_blocks(self):
        self.execute("""
            import gevent, muster_client._threads
            muster_client._threads.MAIN_THREAD_TIMEOUT = 3600
            results = monkey.get_original("queue", "SimpleQueue")()

            async def requests():
                async with AsyncMuster() as muster:
                    await muster.send("job", "1", key="a", retain=True)
                    await muster.send("job", wait="all")
                    return [await muster.members(), await muster.owners("key"),
                            await muster.retained("job")]

            task = gevent.get_hub().threadpool.spawn(lambda: results.put(asyncio.run(requests())))
            assert all(results.get(timeout=100))
            task.get()
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_runs_asyncio_in_any_thread_without_further_threads(self):
        self.execute("""
            import gevent

            async def work():
                threads, handled = set(os.listdir("/proc/self/task")), asyncio.Queue()
                async with AsyncMuster() as muster:
                    events = await muster.subscribe("job")
                    await muster.on_event("job", handled.put)
                    for wait in None, 1:
                        await muster.send("job", wait=wait)
                        assert await anext(events) == await handled.get()
                    assert set(os.listdir("/proc/self/task")) <= threads
                done.append(muster)

            done = []
            asyncio.run(work())
            gevent.get_hub().threadpool.apply(asyncio.run, (work(),))
            monkey.get_original("_thread", "start_new_thread")(asyncio.run, (work(),))
            until(lambda: len(done) == 3)
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_finishes_a_canceled_call_after_its_asyncio_loop_has_ended(self):
        self.execute("""
            import gevent, socket
            silent = socket.create_server(("127.0.0.1", 0))
            waiting, muster = AsyncMuster(f"127.0.0.1:{silent.getsockname()[1]}"), AsyncMuster()

            async def cancel(call):
                task = asyncio.ensure_future(call)
                while not may_cancel:
                    await asyncio.sleep(0.01)
                task.cancel()

            for start in (gevent.get_hub().threadpool.spawn,
                          lambda f, *a: monkey.get_original("_thread", "start_new_thread")(f, a)):
                for call in waiting.subscribe(), waiting.on_event("job", print):
                    may_cancel = False
                    start(asyncio.run, cancel(call))
                    with silent.accept()[0] as connection:
                        connection.settimeout(100)
                        assert b"/v1/" in connection.recv(4096)
                        may_cancel = True
                        until(lambda: not connection.recv(4096))

                registration = asyncio.run(muster.register("web", 1, drain=0.5))
                may_cancel = False
                start(asyncio.run, cancel(registration.aclose()))
                until(lambda: registration._inner._is_draining)
                may_cancel = True
                until(lambda: not registration.is_registered)
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_stops_a_canceled_registration_after_its_asyncio_loop_has_ended(self):
        self.execute(f"""
            import gevent, signal
            muster, ended = AsyncMuster(), []

            def give_up(port):
                call = asyncio.wait_for(muster.register("web", port, drain=0), 0.2)
                raises(asyncio.TimeoutError, "", asyncio.run, call)
                ended.append(port)

            os.kill({self.host.agent.pid}, signal.SIGSTOP)
            gevent.get_hub().threadpool.spawn(give_up, 1)
            monkey.get_original("_thread", "start_new_thread")(give_up, (2,))
            until(lambda: len(ended) == 2)
            os.kill({self.host.agent.pid}, signal.SIGCONT)
            down = lambda: muster._inner._agent.call("GET", "services", dict(status="down"))
            until(lambda: [each["phase"] for each in down()["services"]] == 2 * ["stopped"])
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_warns_in_the_asyncio_loop_that_registers(self):
        self.execute("""
            import gevent

            async def work():
                loops = []
                warn = lambda _: loops.append(asyncio.get_running_loop())
                async with AsyncMuster("/missing.sock", on_warning=warn) as muster:
                    await muster.register("web", 1)
                assert loops == [asyncio.get_running_loop()]

            gevent.get_hub().threadpool.apply(asyncio.run, (work(),))
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_resolves_from_a_native_thread_with_debug_logging(self):
        self.execute("""
            import logging

            class SlowHandler(logging.Handler):
                def emit(self, record):
                    monkey.get_original("time", "sleep")(0.002)

            def work():
                with Muster() as muster:
                    resolvers = [muster.resolve(f"s{number}") for number in range(6)]
                    for _ in range(30):
                        logging.info("working")
                    lists = [each.instances() for each in resolvers]
                results.append(lists)

            results = []
            logging.basicConfig(level=logging.DEBUG, handlers=[SlowHandler()])
            monkey.get_original("_thread", "start_new_thread")(work, ())
            until(lambda: results == [6 * [[]]])
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_keeps_the_debug_log_of_a_request_in_on_warning(self):
        self.execute("""
            import logging.handlers
            log, counts = logging.handlers.BufferingHandler(1000), []
            logging.basicConfig(level=logging.DEBUG, handlers=[log])

            def warn(_):
                logging.getLogger("httpcore.http11").debug("a request")
                counts.append(sum(each.msg == "a request" for each in log.buffer))

            with Muster("/missing.sock", on_warning=warn) as muster:
                monkey.get_original("_thread", "start_new_thread")(muster.resolve, ("web",))
                until(lambda: counts)
            assert counts[0] == 1
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_frees_a_closed_handler_and_its_event_loop(self):
        self.execute("""
            import gc, gevent, weakref, muster_client._threads
            muster_client._threads.STALL_CHECK_INTERVAL = 0.2

            def work():
                def handle(_):
                    hubs.add(gevent.get_hub())
                    handlers.append(weakref.ref(handle))
                clients.append(Muster())
                clients[0].on_event("job", handle)
                clients[0].send("job")

            for start in (gevent.get_hub().threadpool.spawn,
                          lambda f: monkey.get_original("_thread", "start_new_thread")(f, ())):
                clients, handlers, hubs = [], [], weakref.WeakSet()
                start(work)
                until(lambda: handlers)
                clients.pop().close()
                hubs.discard(gevent.get_hub())
                until(lambda: gc.collect() >= 0 and not hubs and not handlers[0]())
        """, first=GEVENT, python=SERVER_PYTHON)

    def test_python_gevent_waiter_keeps_its_event_loop_until_the_wakeup_has_returned(self):
        self.execute("""
            from muster_client import _threads
            flag, event, steps = _threads.Flag(), threading.Event(), []

            def wake():
                event.set()
                time.sleep(0.1)  # libuv's wakeup releases the GIL.
                steps.append("woken")

            _threads.JOIN_TIMEOUT, _threads._new_waiter = 3600, lambda: (wake, event.wait)
            threading.Thread(target=lambda: (until(lambda: flag._wakers), flag.set())).start()
            assert flag.wait(100) and steps == ["woken"]
        """)

    def test_python_creates_no_event_loop_if_gevent_has_not_patched(self):
        self.execute("""
            import gevent.monkey
            warnings = []
            with Muster("/missing.sock", on_warning=warnings.append) as muster:
                muster.resolve("web")
                until(lambda: warnings)
            assert "eventpoll" not in os.popen(f"ls -l /proc/{os.getpid()}/fd").read()
        """, python=SERVER_PYTHON)

    def test_python_gevent_requests_after_resolve_do_not_take_the_lock_of_logging(self):
        self.execute("""
            import gevent, logging
            muster, members = Muster(), []
            missing = Muster("/missing.sock", on_warning=str)
            gevent.get_hub().threadpool.apply(missing.resolve, ("web",))
            with logging._lock:  # gevent cannot reliably pass it between native threads.
                threading.Thread(target=lambda: members.extend(muster.members())).start()
                until(lambda: members)
        """, first=GEVENT, python=SERVER_PYTHON)
