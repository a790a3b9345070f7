"""The test of one page."""

import collections
import contextlib
import dataclasses
import os
import re
import runpy
import tempfile
import traceback

import blocks
import disks
import hosts
import reader
import words
from blocks import Fault
from checks import markdown
from tests.harness import timing
from tests.harness.agents import SafetyFailure

NOT_INSTALLED = ("README", "start", "install")
# The commands run as they are written, so their default timeouts apply. The shortest are 2 s.
STALL_LIMIT = 1


class PageFailed(Exception):
    """An attempt has noted faults."""


@dataclasses.dataclass
class Trial:
    name: str
    path: str
    helper: str  # the file in pages/; it need not exist
    program: str
    package: str
    is_verbose: bool = False
    stall_limit: float = STALL_LIMIT
    faults: list = dataclasses.field(default_factory=list)
    counts: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    line: int = 1  # where the reader is

    def run(self, with_hosts=True):
        """Returns the faults as texts, and the counts."""
        with open(self.path, encoding="utf-8") as opened:
            text = opened.read()
        with self._noting_faults():
            helper = self._load_helper()
            found = self._read(text, helper.get("WRONG", ()))
            steps = self._steps(found, helper)
            if with_hosts and (steps or any(block.needs_hosts for block in found)):
                self._follow_with_retries(found, self._root(found, helper))
        self.faults.sort(key=lambda fault: fault.line)
        return [f"{os.path.relpath(self.path)}:{each.line}: {each}" for each in self.faults], \
            self.counts

    def _load_helper(self):
        return runpy.run_path(self.helper) if os.path.exists(self.helper) else {}

    @contextlib.contextmanager
    def _noting_faults(self):
        try:
            yield
        except Fault as fault:
            self.faults.append(fault)
        except SafetyFailure:
            raise  # through the retries
        except Exception:
            self.faults.append(Fault(self.line, traceback.format_exc().rstrip()))

    def _read(self, text, wrong_on_purpose):
        """All checks that need no host. Returns the blocks."""
        found, self.faults = blocks.read(text)
        for block in found:
            self.faults += words.syntax(block)
            # A command that runs with exit=2 shows a mistake.
            if block.attributes.get("exit") != "2":
                self.faults += words.calls(self.program, block.line + 1, block.text,
                                           block.language == "sh")
            if not block.needs_hosts:
                self.counts["checked" if words.has_syntax(block) else "shown"] += 1
        for line, code in markdown.parse(text).spans():
            if words.CALL.search(code) and code not in wrong_on_purpose:
                self.counts["inline"] += 1
                self.faults += words.calls(self.program, line, code.replace("\\|", "|"), True)
        return found

    def _steps(self, found, helper):
        """The helper's functions, by "prepare", "finish", or "before" or "after" and a line."""
        steps = collections.defaultdict(list)
        for name, function in helper.items():
            if name in ("prepare", "finish"):
                steps[name].append(function)
            for when, text, nth in getattr(function, "places", ()):
                lines = [block.line for block in found if text in block.text]
                if len(lines) < nth:
                    raise Fault(1, f"{os.path.relpath(self.helper)}: {name} waits for block {nth} "
                                f"with '{text}', but the page has {len(lines)}")
                steps[when, lines[nth - 1]].append(function)
        return steps

    def _root(self, found, helper):
        packages = list(helper.get("PACKAGES", ()))
        for block in found:
            if block.needs_hosts:
                for names in re.findall(r"\bapt(?:-get)? (?:-\S+ )*install ([^#;&|\n]*)",
                                        block.text):
                    packages += [name for name in names.split()
                                 if name != "muster" and re.fullmatch(r"\w[\w+.-]*", name)]
        root = disks.root_with(self.package, packages)
        return disks.with_node(root) if helper.get("NEEDS_NODE") else root

    def _follow_with_retries(self, found, root):
        """Keeps the faults of the last attempt."""
        earlier = len(self.faults)

        def attempt():
            del self.faults[earlier:]
            self.counts["ran"] = 0
            with self._noting_faults():
                # A helper can have variables, so each attempt loads it again.
                self._follow(found, self._load_helper(), root)
            if self.faults[earlier:]:
                raise PageFailed

        try:
            timing.run(f"manual {self.name}", attempt, self.stall_limit, tempfile.gettempdir())
        except PageFailed:
            pass
        except AssertionError as final:
            self.faults.append(Fault(self.line, str(final)))

    def _follow(self, found, helper, root):
        steps = self._steps(found, helper)
        is_installed = self.name not in NOT_INSTALLED
        with hosts.Lan() as lan, contextlib.ExitStack() as running:
            lan.root = disks.with_muster(root, f"{lan.folder}/package", self.package, is_installed)
            page = reader.Page(lan, self.is_verbose)
            for host in page.hosts:
                running.callback(host.power_off)
                host.start()
            if is_installed:
                page.join()
            with self._noting_faults():
                self._type(page, found, steps)
            for job in page.jobs:
                with self._noting_faults():
                    job.check()
            self.faults += page.unexpected_warnings(helper.get("WARNINGS", ()))
            if self.faults and self.is_verbose:
                for host in page.hosts:
                    print(host.run("journalctl --lines 20 --unit 'muster*'", check=False))

    def _type(self, page, found, steps):
        def call(key):
            for function in steps[key]:
                function(page)

        call("prepare")
        for block in found:
            self.line, page.block = block.line, block
            call(("before", block.line))
            if block.needs_hosts:
                page.follow(block)
                self.counts["ran"] += 1
            call(("after", block.line))
        call("finish")
