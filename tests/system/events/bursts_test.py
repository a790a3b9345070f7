"""Bursts of events: ordering, batching and backpressure (src/manual/events.md)."""

import json
import signal
import subprocess

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import read
from tests.harness.rack import until

# One sender's share of this history is 256 KiB.
SMALL_HISTORY = "--event-history-bytes=1MiB"


def follow(host, *flags):
    file = f"{host.data}.events"
    host.spawn("sh", "-c", f'exec "$@" >{file}', "-",
               *host.command("events --type user,hello -o jsonl", *flags))
    until(lambda: "hello" in read(file))
    return lambda: [event.get("payload", event["type"]).rstrip(".") for event in
                    map(json.loads, read(file).split("\n")[1:-1])]


def send_lines(host, count):
    lines = "".join(f"{number:.<200}\n" for number in range(count))
    sent = subprocess.run(host.command("send bulk - --lines", TIMEOUT), input=lines, text=True,
                          timeout=2 * DEADLINE, capture_output=True)
    assert sent.returncode == 0, sent.stderr
    assert len(set(sent.stdout.split())) == count


class BurstsTest(RackTest):
    def test_a_burst_larger_than_the_history_arrives_in_order_in_batched_datagrams(self):
        sender, reader, _ = self.rack.start(3, SMALL_HISTORY)
        seen = follow(reader)
        send_lines(sender, 12_000)
        until(lambda: seen() == [str(number) for number in range(12_000)])
        assert int(reader.get("/v1/status")["traffic"]["udp_packets_out"]) < 12_000 / 4

    def test_a_burst_of_events_too_large_for_a_bundle_is_transmitted_only_once(self) -> None:
        sender, reader = self.rack.start(2)
        seen = follow(reader)
        events = [{"name": "bulk", "payload": f"{number:.<4200}"} for number in range(90)]
        answer = sender.get("/v1/user-events/batch", "POST", json.dumps({"events": events}))
        assert "error" not in answer, answer
        until(lambda: seen() == [str(number) for number in range(90)])
        # Bytes are counted because a busy machine causes timeouts, which add small datagrams.
        assert int(sender.get("/v1/status")["traffic"]["udp_bytes_out"]) < 1.5 * 90 * 4200

    def test_a_reader_with_a_cursor_gets_a_burst_and_confirms_it_in_few_requests(self):
        sender, reader = self.rack.start(2, SMALL_HISTORY)
        seen = follow(reader, "--cursor=audit", "--verbose")
        send_lines(sender, 12_000)
        until(lambda: seen() == [str(number) for number in range(12_000)])
        last = json.loads(read(f"{reader.data}.events").splitlines()[-1])["id"]
        until(lambda: reader.get("/v1/cursors")["cursors"][0]["after"], last)
        assert 0 < reader.log().count("PUT /v1/cursors/audit") < 12_000 / 4

    def test_a_sender_is_throttled_by_a_paused_member_but_not_by_a_paused_reader(self):
        sender, reader, frozen = self.rack.start(3, SMALL_HISTORY)
        seen = follow(frozen)
        follow(reader)
        self.rack.processes[-1].send_signal(signal.SIGSTOP)
        frozen.agent.send_signal(signal.SIGSTOP)
        batch = json.dumps({"events": [{"name": "bulk", "payload": "x" * 300}] * 1000})
        answer = sender.get("/v1/user-events/batch", "POST", batch)
        assert answer["error"]["cause"] == "sending_too_fast", answer["error"]
        taken = len(answer["ids"])
        assert 0 < taken < 1000 and f"events[{taken}]" in answer["error"]["message"]
        frozen.agent.send_signal(signal.SIGCONT)
        send_lines(sender, 6000)
        until(lambda: seen() == ["x" * 300] * taken + [str(number) for number in range(6000)])

    def test_an_event_that_waits_for_an_earlier_one_is_not_confirmed(self):
        sender, reader = self.rack.start(2)
        seen = follow(reader)
        reader.drop("udp length > 800")
        sender.succeeds(f"send note {'long':.<2000}")
        response = sender.get("/v1/user-events", "POST", json.dumps({
            "name": "note", "payload": "short", "key": "k", "retain": True,
            "wait": "all", "timeout": "1s"}))
        assert not response["enough"], (response, seen())
        assert [each["name"] for each in response["missing"]] == ["n2"], response
        assert seen() == []
        reader.drop()
        # With the same key, it would replace "short" for a reader that has not read that yet.
        sender.succeeds("send note last --key other --retain --wait all")
        retained = reader.get("/v1/retained")["events"]
        assert {each["payload"] for each in retained} == {"short", "last"}, retained
        until(seen, ["long", "short", "last"])

    def test_send_with_lines_sends_each_line_before_the_input_ends(self):
        host, = self.rack.start(1)
        seen = follow(host)
        with subprocess.Popen(host.command("send log - --lines"), stdin=subprocess.PIPE,
                              stdout=subprocess.DEVNULL) as sender:
            sender.stdin.write(b"first\nsec")
            sender.stdin.flush()
            until(seen, ["first"])
            sender.stdin.write(b"ond")
        until(seen, ["first", "second"])
