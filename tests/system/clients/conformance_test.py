"""What all clients must do. Each test runs them side by side against one cluster."""

import concurrent.futures
import contextlib
import itertools
import secrets
import time
from pathlib import Path

from tests.harness import agents
from tests.harness import rack
from tests.harness import timing
from tests.harness.rack import stays, until, with_tolerance
from tests.system.clients.applications import Driver, Server, callers_on, drivers_on, for_each


def offer(host, **fields):
    host.ask("PUT", "/v1/services/web:8080", fields)


def addresses(hosts, port=8080):
    return [f"{host.ip}:{port}" for host in hosts]


def resolve(drivers, hosts):
    for_each(drivers, lambda driver: until(driver.instances, addresses(hosts)))


def statuses(host, name):
    return [each["status"] for each in host.get(f"/v1/services?name={name}").get("services", [])]


def subscribe(driver, **options):
    """Returns when the subscription delivers events."""
    driver.do("subscribe", name="cache", **options)
    until(lambda: driver.do("send", name="cache", payload="probe") or bool(driver.seen("event")))


def events(driver):
    return [payload for payload in driver.seen("event") if payload != "probe"]


def send(host, payload):
    host.ask("POST", "/v1/user-events", {"name": "cache", "payload": payload}, (200, 202))


class ConformanceTest(rack.RackTest):
    def serve(self, host, port=8080, **options):
        server = Server(host, port, **options)
        self.addCleanup(server.stop)
        return server

    def start_web(self, **options):
        """Returns the drivers on the first host, and the servers on the other two."""
        first, *others = self.rack.start(3)
        servers = [self.serve(host, **options) for host in others]
        for host in others:
            offer(host)
        drivers = callers_on(first)
        resolve(drivers, others)
        return drivers, servers

    def test_clients_recover_from_an_agent_restart_a_kill_and_a_new_data_directory(self):
        other, host = self.rack.start(2)
        offer(other)
        drivers = drivers_on(host)
        resolve(drivers, [other])
        for driver in drivers:
            self.serve(host, driver.port)
            driver.do("register", name="own", port=driver.port)
        for_each(drivers, subscribe)

        def recover(payload):
            until(lambda: statuses(host, "own").count("up"), len(drivers))
            for_each(drivers, lambda driver: until(lambda: payload in events(driver)))
            offer(other, status="down")
            resolve(drivers, [])
            offer(other, status="up")
            resolve(drivers, [other])

        host.succeeds("restart")
        send(other, "restarted")
        recover("restarted")
        host.kill()
        send(other, "killed")
        for_each(drivers, lambda driver: stays(
            lambda: driver.do("pick", name="web", count=1), addresses([other]), seconds=1))
        host.start()
        recover("killed")
        for_each(drivers, lambda driver: self.assertEqual(events(driver), ["restarted", "killed"]))

        gaps = {driver: len(driver.seen("gap")) for driver in drivers}
        host.stop()
        host.drop("iif eth0")  # the new agent cannot synchronize, so its list is empty
        host.reinstall()
        for_each(drivers, lambda driver: until(lambda: len(driver.seen("gap")) > gaps[driver]))
        for_each(drivers, lambda driver: stays(driver.instances, addresses([other])))
        host.drop()
        rack.meet([other, host])
        send(other, "emptied")
        recover("emptied")

    def test_clients_can_start_before_the_agent_and_exit_without_closing(self):
        host = self.rack.add()
        drivers = drivers_on(host)
        for driver in drivers:
            self.serve(host, driver.port)
            driver.do("register", name="own", port=driver.port, weight=7, tags={"v": "2"})
            driver.do("watch_members")
        host.start()
        until(lambda: statuses(host, "own"), ["up"] * len(drivers))
        for instance in host.get("/v1/services")["services"]:
            self.assertEqual((instance["weight"], instance["tags"]), (7, {"v": "2"}))
        for driver in drivers:
            until(lambda: driver.seen("members")[-1:], [{"n1": "alive"}])
            driver.process.terminate()
            self.assertEqual(driver.process.wait(rack.DEADLINE), -15, driver.language)
        until(lambda: "up" in statuses(host, "own"), False)

    @with_tolerance()
    def test_clients_keep_their_instances_during_a_network_partition(self):
        drivers, _ = self.start_web()
        host, *others = self.rack.hosts
        for_each(drivers, lambda driver: driver.do("watch_members"))
        host.drop("udp dport 7946", "tcp dport 7946", "tcp sport 7946")
        for_each(drivers, lambda driver: until(
            lambda: driver.seen("members")[-1:], [{"n1": "alive", "n2": "failed", "n3": "failed"}]))
        resolve(drivers, others)
        for_each(drivers, lambda driver: until(lambda: bool(driver.seen("warning"))))
        for_each(drivers, lambda driver: driver.post("kept", "Web"))
        host.drop("iif eth0")
        until(lambda: host.get("/v1/services?name=web&usable=1").get("keep_last"))
        for_each(drivers, lambda driver: stays(lambda: bool(driver.instances()), seconds=1))
        offer(others[0], status="down")
        host.drop()
        resolve(drivers, others[1:])

    @timing.test(limit=0.5)  # half of the drain time
    def test_a_rolling_deployment_loses_and_repeats_no_request(self):
        first, *others = self.rack.start(3)

        def scenario(caller):
            name, servers = caller.language, []

            def launch(host):
                servers.append(self.serve(host, caller.port))
                owner = Driver(name, host)
                owner.do("register", name=name, port=caller.port)
                return owner, servers[-1]

            def deploy():
                for host, (owner, server) in zip(others, old):
                    owner.do("deregister", name=name)
                    server.stop()
                    owner.process.kill()
                    launch(host)
                    until(lambda: bool(servers[-1].requests))

            old = [launch(host) for host in others]
            until(lambda: caller.instances(name), addresses(others, caller.port))
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                deployment = pool.submit(deploy)
                for count in itertools.count(1):
                    caller.post(str(count), name)
                    if count >= 1000 and deployment.done():
                        break
                    time.sleep(0.002)
                deployment.result()
            with timing.never_retried():
                self.assertEqual(sorted(int(path) for each in servers for path in each.requests),
                                 list(range(1, count + 1)))

        for_each(callers_on(first), scenario)

    @timing.test(limit=0.5)  # half of the connect timeout
    def test_requests_fail_over_before_a_host_crash_is_detected(self):
        drivers, (survivor, _) = self.start_web(keep_alive=False)
        offer(self.rack.hosts[2], weight=256)
        for_each(drivers, lambda driver: until(
            lambda: set(driver.do("pick", name="web", count=20)), {"10.22.0.3:8080"}))
        self.rack.hosts[2].power_off()
        for_each(drivers, lambda driver: [driver.post("crashed") for _ in range(3)])
        with timing.never_retried():
            self.assertEqual(len(survivor.requests), 3 * len(drivers))
        survivor.stop()
        for_each(drivers, lambda driver: self.assertIn(
            "error", driver.attempt("call", url="http://web/", method="GET")))

    @with_tolerance()
    def test_pooled_connections_to_a_crashed_host_are_not_reused(self):
        drivers, _ = self.start_web()
        for_each(drivers, lambda driver: [driver.post("before") for _ in range(30)])
        self.rack.hosts[2].power_off()
        resolve(drivers, self.rack.hosts[1:2])
        for_each(drivers, lambda driver: [driver.post("after") for _ in range(30)])

    def test_a_sent_request_is_never_repeated(self):
        drivers, servers = self.start_web()

        def scenario(driver):
            for fault, method in itertools.product(("hang-up", "busy"), ("GET", "POST")):
                for _ in range(20):
                    driver.post("fills-the-pool")
                path = f"{fault}/{driver.language}%2F?method={method}"
                response = driver.attempt("call", url=f"http://web/{path}", method=method)
                self.assertEqual(response.get("result", {}).get("status"),
                                 503 if fault == "busy" else None)
                self.assertEqual(sum(each.requests.count(path) for each in servers), 1, path)
            self.assertIn("absent", driver.attempt("call", url="http://absent/",
                                                   method="GET")["error"])

        for_each(drivers, scenario)

    def test_instances_are_chosen_by_weight_zone_and_status(self):
        drivers, _ = self.start_web()
        host, near, far = self.rack.hosts

        def choose(hosts):
            for_each(drivers, lambda driver: until(
                lambda: sorted(set(driver.do("pick", name="web", count=200, near=True))),
                addresses(hosts)))

        offer(far, weight=9)
        for_each(drivers, lambda driver: until(lambda: 850 < driver.do(
            "pick", name="web", count=1000).count(f"{far.ip}:8080") < 950))
        choose([near, far])
        for each, zone in (near, "a"), (far, "b"), (host, "a"):
            each.succeeds(f"tags set zone={zone}")
        choose([near])
        offer(near, status="draining")
        choose([far])
        offer(far, status="down")
        resolve(drivers, [near])

    def test_members_owners_retained_values_and_cursors(self):
        host, _ = self.rack.start(2)
        drivers, text = drivers_on(host), 'gr\u00f6\u00dfe "1"\n\u2028end'
        owners = [each["member"]["name"] for each in
                  host.ask("GET", "/v1/owners/user%2F7%20%3F?count=2")["owners"]]
        for_each(drivers, lambda driver: subscribe(driver, cursor=driver.language))
        send(host, "first")
        for_each(drivers, lambda driver: until(lambda: events(driver), ["first"]))
        with contextlib.closing(agents.Connection(host.socket)) as stream:
            stream.request("GET", "/v1/events?type=user&name=cache")
            ids = (line[4:].decode().strip() for line in stream.getresponse()
                   if line.startswith(b"id: "))
            next(ids)  # of the greeting
            send(host, text)
            last = next(ids)

        def scenario(driver):
            self.assertEqual(driver.do("members"), {"n1": "alive", "n2": "alive"})
            self.assertEqual(driver.do("owners", key="user/7 ?", count=2), owners)
            self.assertEqual(driver.attempt("owners", key="a", count=999)["code"], "bad_request")
            driver.do("send", name=driver.language, key="k", payload=text)
            until(lambda: driver.do("retained", name=driver.language), {"k": text})
            until(lambda: events(driver), ["first", text])

        def resume(driver):
            driver.do("subscribe", name="cache", cursor=driver.language)
            until(lambda: driver.seen("event"), ["missed"])
            self.assertEqual(driver.seen("gap"), [])

        for_each(drivers, scenario)
        until(lambda: {each["after"] for each in host.get("/v1/cursors")["cursors"]}, {last})
        for driver in drivers:
            driver.process.kill()
            driver.process.wait()
        send(host, "missed")
        for_each(drivers_on(host), resume)

    def test_clients_connect_with_a_token_over_tls(self):
        folder, token = self.rack.folder, secrets.token_hex(24)
        Path(folder, "tokens").touch(0o600)
        Path(folder, "tokens").write_text(f"use {token}\n")
        rack.sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
                "-subj /CN=muster -addext subjectAltName=IP:10.22.0.1 "
                f"-keyout {folder}/key -out {folder}/cert 2>/dev/null")
        host, = self.rack.start(1, "--http=10.22.0.1:7980", f"--http-tokens={folder}/tokens",
                                f"--tls-cert={folder}/cert", f"--tls-key={folder}/key")
        offer(host)
        remote, url, ca_file = self.rack.add(), "https://10.22.0.1:7980", f"{folder}/cert"
        drivers = drivers_on(remote, url=url, token=token, ca_file=ca_file)
        resolve(drivers, [host])
        for_each(drivers, subscribe)
        for_each(drivers_on(remote, url=url, token=token[::-1], ca_file=ca_file),
                 lambda driver: self.assertEqual(driver.attempt("members")["code"], "forbidden"))
        for_each(drivers_on(remote, url=url, token=token),
                 lambda driver: self.assertIn("certificate", driver.attempt("members")["error"]))


class OldAgentTest(rack.ReleasedTest):
    def test_the_error_names_the_required_version(self):
        host = self.rack.add()
        host.program = self.level_5_release
        host.start()

        def scenario(driver):
            self.assertEqual(driver.do("members"), {"n1": "alive"})
            self.assertIn("0.14.0", driver.attempt("pick", name="web", count=1)["error"])
            self.assertIn("0.14.0", driver.attempt("call", url="http://web/",
                                                   method="GET")["error"])

        for_each(drivers_on(host), scenario)
