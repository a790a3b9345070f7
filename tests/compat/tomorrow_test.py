"""Agents beside a member of a later version lose only what they do not know, and pass it on."""

import json
import struct
import tempfile
import unittest

import hosts
import releases
import tomorrow
from tests.harness import agents
from tests.harness import programs
from tomorrow import nested, number, parse, text, varint

LEFT_FOR_ANOTHER_REASON = 5 | 15 << 3


def event(payload):
    return b"\0" + text(b"deploy") + b"\0" + text(b"") + text(payload)


def services(*statuses):
    """web:80, web:81 ..."""
    return b"\1" + varint(len(statuses)) + b"".join(
        text(b"web") + varint(80 + i) + varint(status) + bytes(3)
        for i, status in enumerate(statuses))


class Tomorrow(unittest.TestCase):
    """The member tells its news to `near` alone. So `far` has them from `near`."""

    def setUp(self):
        self.program = programs.tested()
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="muster-compat-"))
        self.near = self.start(21, self.program, [])
        self.far = self.start(22, self.program, [self.near.address])
        self.member = self.join(31, "tomorrow", nested(10, b"eu") + number(8, 4) + number(20, 1))

    def start(self, host_number, program, peers):
        host = hosts.Host(self.folder, host_number, "", peers)
        self.addCleanup(host.close)
        host.install(program)
        host.start()
        return host

    def join(self, host_number, name, attributes=b""):
        member = tomorrow.Member(f"127.38.0.{host_number}", name, attributes)
        self.addCleanup(member.stop)
        self.assertEqual(member.join(self.near.address)[7], 1)
        self.expect(lambda: self.shown(self.far, name).get("status"), "alive")
        return member

    def expect(self, look, wanted):
        agents.wait_for(lambda: "" if (seen := look()) == wanted else f"{seen}, not {wanted}")

    def shown(self, host, name):
        return host.ask("GET", f"/v1/members/{name}", expected=(200, 404))

    def heard_from_far(self, kind):
        return [packet for peer, packet in self.member.heard
                if peer == self.far.address and packet[1] == kind]

    def record_at_far(self, subject):
        def answers():
            return [each for each in self.heard_from_far(tomorrow.GOSSIP) if 12 in each]
        self.member.send(self.far.address, tomorrow.PULL,
                         nested(20, struct.pack("<QQ", *subject.id)))
        self.expect(lambda: len(answers()), 1)
        return parse(answers()[0][15])

    def test_an_unknown_attribute_and_note_are_relayed(self):
        attributes = parse(self.record_at_far(self.member)[9])
        self.assertEqual((attributes[10], attributes[8]), (b"eu", 4))

    def test_an_unknown_reason_is_relayed(self):
        other = self.join(32, "other")
        other.send(self.near.address, tomorrow.GOSSIP,
                   other.record(LEFT_FOR_ANOTHER_REASON, number(11, 300)))
        self.expect(lambda: self.shown(self.far, "other")["status"], "left")
        record = self.record_at_far(other)
        self.assertEqual((record[4], record[11]), (LEFT_FOR_ANOTHER_REASON, 300))

    def test_an_ack_with_an_unknown_state_still_counts(self):
        self.member.in_acks = self.member.record(claim=7)
        self.near.expect_to_reach_all()

    def test_updates_in_a_message_of_an_unknown_type_are_applied(self):
        for counter, (kind, fields) in enumerate([(77, b""), (tomorrow.PART, number(23, 77))], 1):
            self.member.attributes = nested(7, nested(1, b"type") + nested(2, b"%d" % kind))
            self.member.send(self.near.address, kind, fields + self.member.record(counter << 7))
            self.expect(lambda: self.shown(self.far, "tomorrow")["tags"], {"type": str(kind)})

    def test_an_event_with_an_unknown_field_or_encoding_does_not_block_later_ones(self):
        reader = agents.Connection(self.far.socket)
        self.addCleanup(reader.close)
        reader.request("GET", "/v1/events?type=user,gap")
        lines = reader.getresponse()
        for content in event(b"first") + b"a field", b"\xff" * 20, event(b"third"):
            self.member.send_event(self.near.address, content)
        seen = []
        for _, line in zip(range(30), lines):
            if b"{" in line:
                each = json.loads(line[line.index(b"{"):])
                seen.append(each.get("payload", each["type"]))
            if "third" in seen:
                break
        self.assertEqual(seen[-3:], ["first", "gap", "third"])

        def is_passed_on():
            self.member.pull_events(self.far.address)
            return any(each[24].endswith(b"a field") for each in self.heard_from_far(tomorrow.PART))
        self.far.succeeds("restart")
        self.member.heard.clear()
        self.expect(is_passed_on, True)

    def test_an_unknown_service_status_or_encoding_is_shown_as_unknown(self):
        def statuses():
            return [each["status"] for each in self.far.ask("GET", "/v1/services")["services"]]
        none_with_own_address = b"\0"
        self.member.send_services(self.near.address,
                                  services(0, 9) + none_with_own_address + b"a field")
        self.expect(statuses, ["up", "unknown"])
        self.member.send_services(self.near.address, b"\2 another encoding")
        self.expect(statuses, ["unknown", "unknown"])

    def test_released_programs_are_not_sent_what_they_cannot_read(self):
        self.member.send(self.near.address, tomorrow.GOSSIP,
                         self.member.record(LEFT_FOR_ANOTHER_REASON))
        self.expect(lambda: self.shown(self.far, "tomorrow")["status"], "left")
        for host_number, program in enumerate(releases.all_programs().values(), 40):
            old = self.start(host_number, program, [self.near.address])
            self.expect(lambda: self.shown(old, self.far.name).get("status"), "alive")
            self.assertFalse(old.ask("GET", "/v1/status")["rejected"].get("malformed"))
