"""Counts test cases, not test programs, from what Bazel writes down about an invocation."""

import dataclasses
import json
import os
import re
import shlex
import urllib.parse
import xml.etree.ElementTree as ElementTree

from checks.explain import both_ends, explain

# What a timing test prints before it runs again; see tests/README.md.
RETRY = re.compile(r"\bRETRY (.+ \(attempt \d+ of \d+\))")


@dataclasses.dataclass
class Count:
    passed: int = 0
    failures: list = dataclasses.field(default_factory=list)    # one text each
    logs: list = dataclasses.field(default_factory=list)        # the full output of the failures
    retries: list = dataclasses.field(default_factory=list)     # one line each

    @property
    def failed(self):
        return len(self.failures)

    def add(self, other):
        self.passed += other.passed
        self.failures += other.failures
        self.logs += other.logs
        self.retries += other.retries


def count_cases(label, status, xml, log="", repeat=str):
    """One run of a test program: its status as Bazel saw it, and the text of its test.xml, or None.

    A program that crashed, timed out or leaked has failed at least once, whatever its cases said;
    one that passed without running a case proves nothing and has failed; a skipped case did not
    pass. `repeat` returns the command that repeats a case.
    """
    count = Count(retries=RETRY.findall(log))

    def fail(title, case="", message=""):
        case, text = explain(case, log)
        if f"{text}\n" not in count.logs:
            count.logs += [f"FAILED {label} {title}\n", f"{text}\n"]
        shown = message if message and text == log else text
        count.failures.append("\n      ".join(
            [f"{label} {title}", *both_ends(shown), f"repeat: {repeat(case)}"]))

    try:
        cases = list(ElementTree.fromstring(xml).iter("testcase")) if xml else []
    except ElementTree.ParseError:
        cases = []
    for case in cases:
        name = ".".join(filter(None, [case.get("classname"), case.get("name")]))
        if (failure := case.find("failure")) is not None:
            fail(name, name, failure.text)
        elif (error := case.find("error")) is not None:
            if case.get("classname"):  # from pytest, for a fixture or an import
                fail(name, name, error.text)
            else:  # from Bazel, for a program without XML
                fail(f"({error.get('message')})")
        elif case.find("skipped") is not None or case.get("result") == "skipped":
            fail(f"{name} (skipped)", name)
        elif case.get("status") != "notrun":
            count.passed += 1
    if status != "PASSED" and not count.failures:
        fail(f"({status.lower().replace('_', ' ')})")
    elif status == "PASSED" and not count.passed:
        fail("(ran no test)")
    return count


def _read(outputs, name):
    for output in outputs:
        if output.get("name") == name and output.get("uri", "").startswith("file://"):
            path = urllib.parse.unquote(output["uri"][len("file://"):])
            if os.path.exists(path):
                with open(path, encoding="utf-8", errors="replace") as opened:
                    return opened.read()
    return None


def _bazel_command(options, label, case):
    kept = [each for each in options if each.startswith(("--config", "--test_env"))]
    return shlex.join(["bazel", "test", *kept, label, *([f"--test_filter={case}"] if case else [])])


def count_events(lines, exit_code, options=()):
    """A whole invocation: the lines of Bazel's JSON event file and its exit code."""
    count, last = Count(), {}
    for line in lines:
        event = json.loads(line)
        identity = event.get("id", {})
        if "testResult" in identity:
            # If a shard ran several times, only the last time counts.
            at = identity["testResult"]
            last[at["label"], at.get("shard", 0), at.get("run", 0)] = event.get("testResult", {})
        elif "targetCompleted" in identity:
            if not event.get("completed", {}).get("success"):
                count.failures.append(f"{identity['targetCompleted']['label']} (does not build)")
        elif "aborted" in event:
            reason = event["aborted"].get("reason", "aborted").lower().replace("_", " ")
            named = next(iter(identity.values()), {})
            what = named.get("label", named.get("pattern", "bazel"))
            if reason != "skipped":
                count.failures.append(f"{what} ({reason})")
    for (label, _, _), result in last.items():
        xml = _read(result.get("testActionOutput", []), "test.xml")
        log = _read(result.get("testActionOutput", []), "test.log") or ""
        count.add(count_cases(label, result.get("status", "NO_STATUS"), xml, log,
                              lambda case: _bazel_command(options, label, case)))
    if exit_code != 0 and not count.failures:
        count.failures.append(f"bazel (exit code {exit_code})")
    return count
