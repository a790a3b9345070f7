"""Input that exceeds a limit is rejected (src/manual/configuration.md, "Limits")."""

import base64
import os
import subprocess
import sys

import pytest

from tests.harness import agents
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until

MANUAL = f"{os.path.dirname(os.path.abspath(__file__))}/../../../src/manual/configuration.md"
CAPS = "ulimit -v 400000; ulimit -t 5"  # KiB, and seconds of CPU time
MIB = 1 << 20
CHECK = "config check --data-dir=none"
CONFIG = f"{CHECK} input"
HTTP = f"{CHECK} --http=127.0.0.1:7980"
SIM = "sim --scenario input"
TEMPLATE = "feed ./input --service web --to out --once"
HANDLER = '[[handler]]\nrun = ["/bin/true", "#"]\n'
SERVICE = '[[service]]\nname = "s#"\nport = 1\n'
EVENT = '[[event]]\nat = "1s"\n'
SPARSE = object()  # a file of 8 GiB that uses no disk space


def many(text, count):
    """Repeats the text, and replaces '#' with the number of each repetition."""
    return "".join(text.replace("#", str(number)) for number in range(count))


# The rows of the manual's table. A case is: the file `input`, a command, and words of its error.
def rows_of_the_config_file():
    tags = "tags = [" + many('"t#=1",', 33) + "]"
    long_tag = f'tags = ["t={"x" * 512}"]'
    return {
        "Config file | 1 MiB": [
            (SPARSE, CONFIG, "1 MiB"), ("", f"{CHECK} /dev/zero", "1 MiB"),
            ("", f"{CHECK} <(yes)", "1 MiB")],
        "Drop-in directory | 1,000 files, 4 MiB in total": [
            ("", f"{CHECK} $(mkdir a.d; touch a a.d/{{0..1000}}.toml; echo a)", "1000 files"),
            ("", f"{CHECK} $(mkdir b.d; touch b; truncate -s 5M b.d/c.toml; echo b)", "4 MiB")],
        "Nesting of brackets and dotted keys in a config file or scenario | 32 levels": [
            (text, command, "32 levels") for command in (CONFIG, SIM)
            for text in ("a." * 400000 + "a = 1", "[" + "a." * 400000 + "a]", "a = " + "[" * 400000,
                         "a = " + "{a = " * 100000)],
        "Tables in a config file or scenario, counting each dot in a key | 100,000": [
            ("a.b=1\n" * 100001, CONFIG, "100000 tables"),
            ("[[event]]\n" * MIB, SIM, "100000 tables")],
        "Values in a config file or scenario | 2,000,000": [
            ("a = [" + "1," * 4 * MIB + "]", SIM, "2000000 values")],
        "Entries in `join` | 10,000": [("join = [" + '"a",' * 10001 + "]", CONFIG, "is 10000")],
        "`exec:` commands in `join` | 256": [
            ("join = [" + '"exec:true",' * 257 + "]", CONFIG, "is 256")],
        "Output of an `exec:` command in `join` | 1 MiB": [("", "join exec:yes", "1048576 bytes")],
        "Entries in `dns-domain` | 10,000": [
            ('dns = "127.0.0.1:8600"\ndns-domain = [' + many('"d#",', 10001) + "]", CONFIG,
             "is 10000")],
        "Entries in `http-hosts` | 10,000": [
            ("http-hosts = [" + many('"h#",', 10001) + "]", CONFIG, "is 10000")],
        "Tags of a member or service | 32 tags, 512 bytes in total": [
            (tags, CONFIG, "32 tags"), (long_tag, CONFIG, "512 bytes"),
            (many(SERVICE, 1) + tags, CONFIG, "most 32"),
            (many(SERVICE, 1) + long_tag, CONFIG, "512")],
        "`[[service]]` tables | 64": [(many(SERVICE, 65), CONFIG, "is 64 per host")],
        "`check` of a service | 1,000 bytes": [
            (many(SERVICE, 1) + f'check = "http:/{"x" * 1000}"', CONFIG, "is 1000")],
        "`[[handler]]` tables | 10,000": [(many(HANDLER, 10001), CONFIG, "is 10000")],
        "Handlers for user events, each of which needs a cursor | 1,024": [
            (many(HANDLER + 'match.type = "user"\n', 1025), CONFIG, "is 1024")],
        "Handlers for queries | 1,024": [
            (many(HANDLER + 'match = { type = "query", name = "q#" }\n', 1025), CONFIG, "is 1024")],
        "One pattern in a handler | 128 bytes": [
            (HANDLER + f'match.{key} = "{"x" * 129}"', CONFIG, "most 128")
            for key in ("name", "tags.role")],
        "Compiled tag patterns of all handlers (typically 10 to 30 steps each) | 500,000 steps": [
            (HANDLER + "match.tags = [" + '"a=.{999}",' * 90000 + "]", CONFIG, "500000 steps")],
    }


def rows_of_other_files():
    keys = "".join(base64.b64encode(bytes([n]) * 32).decode() + "\n" for n in range(1, 10))
    return {
        "Key file, or a key on standard input | 16 KiB": [
            (SPARSE, f"{CHECK} --key-file=input", "16384 bytes"),
            ("", "keys add - </dev/zero", "16384 bytes"),
            ("", "keys replace - </dev/zero", "16384 bytes")],
        "Encryption keys in a key file | 8": [(keys, f"{CHECK} --key-file=input", "8 keys")],
        "`http-tokens`, `tls-cert` and `tls-key` files | 64 KiB each": [
            (SPARSE, f"{HTTP} {flags}", "65536 bytes")
            for flags in ("--http-tokens=input", "--tls-cert=input --tls-key=empty",
                          "--tls-cert=empty --tls-key=input")],
        "`datastore-file` and `--token-file` files | 4 KiB each": [
            (SPARSE, f"{CHECK} --datastore-file=input", "4096 bytes"),
            (SPARSE, "status --token-file=input", "4096 bytes"),
            ("", "status --token-file=/dev/zero", "4096 bytes")],
        # An agent reads these: see the test of Redis below.
        "Certificate and key files named in a Redis URL | 16 MiB each": [],
        "Payload of `muster send NAME -` | 64 KiB, or 1 MiB if retained": [
            ("", "send a - </dev/zero", "limit is 65536"),
            ("", "send a - --key k --retain </dev/zero", "limit is 1048576")],
        "Template for `muster feed` | 64 MiB": [
            (SPARSE, TEMPLATE, "64 MiB"), ("", TEMPLATE.replace("./input", "/dev/zero"), "64 MiB")],
        "Placeholders in a template | 100,000": [
            ("{{each}}{{end}}" * MIB, TEMPLATE, "100000 {{...}} expressions")],
        "Fields in a template, multiplied by the number of service instances | 20,000,000": [
            ("{{each}}" + "{{tag.a}}" * 99998 + "{{end}}", TEMPLATE, "is 20000000")],
        "Output of a template, or the file that `muster feed` replaces | 256 MiB": [
            ("{{each}}" + "x" * 2 * MIB + "{{end}}", TEMPLATE, "256 MiB"),
            *((SPARSE, f"feed {kind} --service web --to input --once", "256 MiB")
              for kind in ("nginx", "haproxy", "prometheus", "hosts"))],
        "Simulation scenario | 64 MiB": [
            (SPARSE, SIM, "64 MiB"), ("", "sim --scenario /dev/zero", "64 MiB")],
        "Events in a scenario | 100,000": [("event = [" + "{}," * 100001 + "]", SIM, "is 100000")],
        "Members named by all events in a scenario | 10,000,000": [
            (EVENT + 'do = "crash"\nmembers = [' + '"n0-n999",' * 90000 + "]", SIM, "is 10000000")],
        "Pairs of groups in all partitions of a scenario | 1,000,000": [
            (EVENT + 'do = "partition"\ngroups = [' + many('"n#",', 1415) + "]", SIM,
             "is 1000000")],
    }


def write(path, content):
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
        if content is SPARSE:
            file.truncate(8 << 30)
        else:
            file.write(content)


def expect_refusal(host, command, words):
    run = subprocess.run(["bash", "-c", f"{CAPS}; exec {host.program} {command}"],
                         cwd=host.rack.folder, env={**os.environ, "MUSTER_AGENT": host.socket},
                         stdin=subprocess.DEVNULL, capture_output=True, text=True,
                         timeout=DEADLINE)
    assert run.returncode in (1, 2) and words in run.stderr and "try: " in run.stderr, (
        command, words, run.returncode, run.stderr[:1000])


@pytest.mark.unsanitized("limits memory")
class InputLimitsTest(RackTest):
    def test_each_limit_in_the_manual_is_enforced_and_named_in_the_error(self):
        table = rows_of_the_config_file() | rows_of_other_files()
        section = read(MANUAL).partition("## Limits")[2].partition("\n## ")[0]
        assert [line.strip("| ") for line in section.splitlines() if line.startswith("| ")] == [
            "Input | Limit", *table]
        for host in self.rack.start(4):
            for port in range(1, 65):
                assert host.get(f"/v1/services/web:{port}", "PUT", "{}").get("status") == "up"
        host = self.rack.hosts[0]
        until(lambda: len(host.get("/v1/services?status=up")["services"]), 256)
        write(f"{self.rack.folder}/empty", "")
        for cases in table.values():
            for content, command, words in cases:
                write(f"{self.rack.folder}/input", content)
                expect_refusal(host, command, words)

    def test_the_size_limit_applies_to_each_redis_certificate_and_key_file(self):
        large, small = f"{self.rack.folder}/large", f"{self.rack.folder}/small"
        write(large, SPARSE)
        write(small, "")
        for files in (f"sslrootcert={large}", f"sslmode=require&sslcert={large}",
                      f"sslmode=require&sslcert={small}&sslkey={large}"):
            host = self.rack.add(f"--datastore=rediss://127.0.0.1:8080?{files}")
            host.spawn(sys.executable, agents.WEB_SERVER, "127.0.0.1:8080")
            until(lambda: "listening" in host.log())
            host.start()
        for host in self.rack.hosts:
            until(lambda: "the limit is 16 MiB" in host.log())

    def test_pipes_and_devices_are_rejected_where_a_regular_file_is_required(self):
        pipe = f"{self.rack.folder}/pipe"
        os.mkfifo(pipe, 0o600)
        write(f"{self.rack.folder}/empty", "")
        host = self.rack.add(f"--config={pipe}")
        # With a password in it, the agent inspects the file a second time.
        host.spawn("sh", "-c", f"""echo 'datastore = "redis://:secret@127.0.0.1:1"' > {pipe}""")
        host.start()
        host.says("reload", 1, "it is a pipe")
        host.get("/v1/services/web:1", "PUT", "{}")
        for command in (f"{CHECK} --key-file=#", f"{CHECK} --datastore-file=#",
                        f"{HTTP} --tls-cert=# --tls-key=empty",
                        "feed nginx --service web --once --to #"):
            for path in (pipe, "/dev/zero"):
                expect_refusal(host, command.replace("#", path), "regular file")
        for flags in ("--http-tokens=pipe", "--tls-cert=empty --tls-key=pipe"):
            expect_refusal(host, f"{HTTP} {flags}", "regular file")
