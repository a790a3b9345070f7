"""Proof that the test of the manual finds faults: made-up pages, and what it must say."""

import contextlib
import math
import signal
import tempfile

from trial import Trial

# (page, the start of its one fault, if any)
WITHOUT_HOSTS = [
    ("`muster members -o json`, `sudo muster keys list`, `muster COMMAND --help`", None),
    ("`adduser ann muster`, `journalctl -u muster --boot`, `muster 1.2.3`", None),
    ("`muster.internal`, `muster-feed@web`, `/etc/muster`", None),
    ("`muster -o json members`, `muster run --service a:1 -- b --c`, `muster help`", None),
    ("a\nb `sudo muster\nmembres`", "2: there is no command 'muster membres'"),
    ("| `muster keys lost` |", "1: there is no command 'muster keys lost'"),
    ("`muster why a --sort name`", "1: 'muster why' has no flag --sort"),
    ("a\n\n    muster members\n", "3: an indented code block"),
    ("1. a\n\n   b\n\n   ```text\n       c\n   ```\n", None),
    ("```\na\n```", "1: the language is ''"),
    ("```bash\na\n```", "1: the language is 'bash'"),
    ("```sh host=web-2\na\n```", "1: unknown attribute 'host=web-2'"),
    ("```sh on=web-4\na\n```", "1: no host 'web-4'"),
    ("```text exit=1\na\n```", "1: 'exit' has no effect"),
    ("```sh\na\n", "1: this block has no end"),
    ("```sh needs=docker\nif a\n```", "1: this is not valid sh"),
    ("```sh needs=docker\na\ndocker exec a muster agent \\\n --jion b\n```", "3: 'muster agent'"),
    ("```ini\nExecStart=/usr/bin/muster walk\n```", "2: there is no command 'muster walk'"),
    ("```json\n{a}\n```", "1: this is not valid json"),
]

# All but the last block succeed.
WITH_HOSTS = """```sh background
exit 7
```
```sh on=web-2,web-3
mkdir a && cd a
name=$(hostname)
```
```text file=b on=web-3
c
```
```sh on=web-3
test "$name $(cat ~/a/b)" = 'web-3 c'
yes | head -n 1
grep -E 'SigIgn:\\s+0+$' /proc/self/status
ssh web-1 sudo muster members --expect 3
```
```sh exit=3
sudo muster member web-4
```
```sh
sudo muster members -o json -o wide
sudo systemd-run --wait muster members -o json -o wide && sudo journalctl --sync
```
```sh on=web-2
true
{ echo why; false; } | cat && true
true
```
"""
FAULTS_WITH_HOSTS = [
    "1: on web-1, in the background: exit code 7",
    "1: on web-1: unexpected warning: ",
    "21: on web-1: unexpected warning: ",
    "26: on web-2: exit code 1, not 0\n$ { echo why; false; } | cat && true\nwhy"]


@contextlib.contextmanager
def as_under_nohup():
    """Ignores the signals that `nohup ... &` ignores. The hosts must not inherit that."""
    with contextlib.ExitStack() as restore:
        for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT):
            restore.callback(signal.signal, number, signal.signal(number, signal.SIG_IGN))
        yield


@as_under_nohup()
def run(program, package):
    """What is not as expected."""
    cases = [(page, "", [fault] if fault else []) for page, fault in WITHOUT_HOSTS]
    if package:
        cases.append((WITH_HOSTS, package, FAULTS_WITH_HOSTS))
    wrong = []
    for page, its_package, expected in cases:
        with tempfile.NamedTemporaryFile("w", suffix=".md") as file:
            file.write(page)
            file.flush()
            # The page is meant to fail, so no stall is a reason to repeat it.
            trial = Trial("a", file.name, "", program, its_package, stall_limit=math.inf)
            faults, _ = trial.run(bool(its_package))
        found = [fault.partition(".md:")[2] for fault in faults]
        if len(found) != len(expected) or not all(map(str.startswith, found, expected)):
            wrong.append(f"expected {expected}, found {found} in:\n{page}")
    return wrong
