"""Agents treat an embedded member like any other. These cases also run with released versions."""

import json
import os

from tests.harness import agents
from tests.harness import timing
from tests.harness.rack import read
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.library.embedded import TOLERANCE
from tests.system.library.embedded import error_of
from tests.system.library.embedded import failures
from tests.system.library.embedded import shown
from tools.examples.library import muster


def keys_of(host):
    return read(f"{host.data}.keys").split()


def values(agent):
    return [each["payload"] for each in agent.ask("GET", "/v1/retained")["events"]]


class InteroperabilityCases:
    """The embedded member is n3."""

    def said(self, agent, line, code=0, stdin=""):
        ended_with, text = agent.run(line, stdin=stdin)
        self.assertEqual(ended_with, code, f"muster {line}: {text}")
        return text

    def check_one_key(self, key, hosts, member):
        for host in *hosts, member.host:
            until(lambda: keys_of(host), key.split())
        self.said(hosts[0], "send with-new-key --wait all")
        self.assertEqual(member.event("user").name, "with-new-key")

    @with_tolerance(TOLERANCE)
    def test_keys_rotate_reaches_the_embedded_member(self):
        first, second, member = self.start_cluster()
        self.said(first, "keys rotate")
        new = read(f"{first.data}.keys")
        self.assertNotEqual(new.split(), self.key.split())
        self.check_one_key(new, [first, second], member)
        self.assertEqual(failures(first), [])

    @with_tolerance(TOLERANCE)
    def test_keys_replace_begins_at_the_embedded_member(self):
        first, second, member = self.start_cluster()
        new = self.new_key()
        error = error_of(member.replace_key, new)
        self.assertEqual(error.code, muster.BUSY, error)
        self.assertRegex(error.text, "n1.*n2|n2.*n1")
        self.assertNotIn(new.strip(), error.text)
        self.said(first, "keys replace -", code=3, stdin=new)
        self.assertRegex(self.said(second, "keys replace -", stdin=new), "done.*n3")
        self.check_one_key(new, [first, second], member)
        self.assertEqual(failures(first), [])

    @with_tolerance(TOLERANCE)
    def test_keys_replace_ends_at_the_embedded_member(self):
        first, second, member = self.start_cluster()
        new = self.new_key()
        for agent in first, second:
            self.assertIn("n3", self.said(agent, "keys replace -", code=3, stdin=new))
        member.replace_key(new)
        self.check_one_key(new, [first, second], member)
        self.assertEqual(failures(first), [])

    @with_tolerance(TOLERANCE)
    def test_a_forced_key_replacement_excludes_a_member_that_has_only_the_old_key(self):
        first, thief, member = self.start_cluster()
        new = self.new_key()
        self.said(first, "keys replace -", code=3, stdin=new)
        self.assertIn("n2", error_of(member.replace_key, new).text)
        member.replace_key(new, force=True)
        until(member.statuses, ["n1 alive", "n2 failed", "n3 alive"])
        until(first.members, ["n1 10.22.0.1", "n3 10.22.0.3"])
        self.check_one_key(new, [first], member)
        self.assertEqual(keys_of(thief), self.key.split())

    @timing.test(limit=0.25)  # doctor compares the clocks to within 500 ms
    def test_doctor_and_why_include_the_embedded_member(self):
        first, second, member = self.start_cluster()
        checks = json.loads(self.said(first, "doctor -o json"))["checks"]
        results = {each["name"]: each for each in checks}
        self.assertEqual([each for each in checks if each["result"] != "ok"], [])
        for name in "udp", "tcp", "address", "clock":
            self.assertIn("2 members", results[name]["finding"])
        self.assertIn("n3 is alive", self.said(first, "why n3"))

        # `why` asks the embedded member for its evidence, too.
        second.kill()
        until(member.statuses, ["n1 alive", "n2 failed", "n3 alive"])
        until(lambda: shown(first, "n2"), [("failed", "process gone")])
        self.assertEqual(json.loads(self.said(first, "why n2 -o json"))["missing"], [])
        member.kill()
        until(lambda: shown(first, "n3"), [("failed", "process gone")])
        # Releases put these facts into different sentences.
        cause = first.ask("GET", "/v1/members/n3/why")["cause"]
        self.assertRegex(cause, "its agent (is not running|does not run)")
        for fact in "connections to 10.22.0.3:7946", "refuse":
            self.assertIn(fact, cause)
        self.assertIn(cause, self.said(first, "why n3"))

    def test_agents_and_embedded_members_choose_the_same_owner(self):
        first, second = self.start_agent(), self.start_agent("tag=role=db")
        member, other = self.start_member("tag=role=db"), self.start_member("tag=role=dbx")
        self.meet([first, second], [member, other])
        for port in 80, 81:
            first.ask("PUT", f"/v1/services/web:{port}", {"tags": {"role": "db"}})
            member.offer(f"web:{port}")
        other.offer("web:80", "draining")
        until(lambda: member.statuses("web"), ["n1 up", "n1 up", "n3 up", "n3 up", "n4 draining"])
        until(lambda: len(first.ask("GET", "/v1/services")["services"]), 5)

        for choice, candidates in (({}, 4), ({"tag": "role=db"}, 2), ({"service": "web"}, 4),
                                   ({"service": "web", "tag": "role=db"}, 2)):
            query = "&".join(map("=".join, choice.items()))
            owners = set()
            for key in (f"key-{number}" for number in range(200)):
                answer = first.ask("GET", f"/v1/owner/{key}?{query}")
                owner = member.owner(key, **choice)
                self.assertEqual((owner.id, owner.address), (
                    answer["member"]["id"], answer["address"] or answer["member"]["address"]))
                owners.add(owner.address)
            self.assertEqual(len(owners), candidates, choice)
        self.assertEqual(self.said(second, "owner job -o name").split()[0], other.owner("job").name)
        self.assertIsNone(member.owner("job", tag="role=none"))

    def test_events_and_retained_values_propagate_in_both_directions(self):
        first = self.start_agent()
        self.said(first, "send feature on --key early --retain")
        member = self.start_member()
        self.assertEqual([(each.key, each.payload) for each in member.retained("feature")],
                         [("early", b"on")], "ready means that it has the values")
        self.meet([first], [member])

        self.assertIn("received by 2 of 2", self.said(first, "send note hi --key k --wait all"))
        note = member.event("user")
        self.assertEqual((note.name, note.key, note.payload, note.member.name, note.is_retained),
                         ("note", "k", b"hi", "n1", False))
        self.said(first, "send feature --key early --retain --wait all")
        until(member.retained, [])

        large = os.urandom(2**19).hex()
        member.send("file", large.encode(), key="large", retain=True)
        until(lambda: values(first) == [large])
        member.send("file", key="large", retain=True)
        until(lambda: values(first), [])

    def test_services_propagate_in_both_directions_and_reach_a_feed(self):
        first, second, member = self.start_cluster()
        second.ask("PUT", "/v1/services/web:80", {"tags": {"version": "2"}})
        self.assertEqual(member.event("service.up", "n2").name, "web")
        server, = member.members("web")
        self.assertEqual((server.address, server.status, server.tags, server.is_up, server.is_self),
                         ("10.22.0.2:80", "up", {"version": "2"}, True, False))

        def listed():
            services = first.ask("GET", "/v1/services?member=n3")["services"]
            return [each["status"] for each in services]
        for status in "down", "up", "draining", None:
            member.offer("db:82", status)
            until(listed, [status] if status else [])

        member.offer("web:81")
        path = f"{self.folder}/web.servers"
        first.spawn(*first.command(f"feed nginx --service web --to {path} --allow-empty"))

        def servers():
            return sorted(line for line in read(path).splitlines() if line.startswith("server 10."))
        until(servers, ["server 10.22.0.2:80;", "server 10.22.0.3:81;"])
        second.kill()
        member.event("service.down", "n2")
        until(servers, ["server 10.22.0.3:81;"])
        member.leave(agents.DEADLINE)
        until(servers, [])
