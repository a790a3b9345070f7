"""Plays random histories with real agents, and judges them by what users see. Needs root.

  tools/field 400                             400 new seeds
  tools/field --seeds 1-200,206               these seeds
  tools/field --history 'LINE'                replays a line
  tools/field --history 'LINE' --minimise P   shrinks it, while it breaks the property P
  tools/field --wave                          the histories of CI; only lateness is replayed

It builds Muster, unless MUSTER_PROGRAM names a program. The last line is "N passed, N failed".
"""

import argparse
import os
import random
import re
import shutil
import sys
import tempfile
from pathlib import Path

import generator
import minimiser
import verdicts
from catalogue import KINDS
from history import BadHistory, History, parse
from outcome import Job
from pool import Pool
from tests.compat import releases
from tests.harness import junit
from tests.harness import programs

WAVE = Path(__file__).resolve().with_name("wave.txt")
RELEASE = releases.COMMITS[3]  # for the step `rollback`
LAST_RELEASE = releases.COMMITS[max(releases.COMMITS)]
JOBS_PER_CORE = 10


def read_wave() -> list[History]:
    return [parse(line, KINDS) for line in WAVE.read_text().replace("\n ", " ").splitlines()
            if line and not line.startswith("#")]


def _history(text: str) -> History:
    try:
        return parse(text, KINDS)
    except BadHistory as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def _count(text: str) -> int:
    if not re.fullmatch("[1-9][0-9]{0,5}", text):
        raise argparse.ArgumentTypeError(f"'{text}': expected a number from 1 to 999999")
    return int(text)


def _seeds(text: str) -> list[int]:
    seeds: list[int] = []
    for part in text.split(","):
        ends = re.fullmatch("([0-9]{1,18})(?:-([0-9]{1,18}))?", part)
        if not ends or not 0 <= int(ends[2] or ends[1]) - int(ends[1]) < 999999:
            raise argparse.ArgumentTypeError(f"'{part}': expected a seed, or a range such as 1-200")
        seeds += range(int(ends[1]), int(ends[2] or ends[1]) + 1)
    return seeds


def _kinds(text: str) -> list[str]:
    for name in text.split(","):
        if name not in KINDS:
            raise argparse.ArgumentTypeError(f"'{name}': expected some of {', '.join(KINDS)}")
    return text.split(",")


def parse_arguments(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser("tools/field", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    what = parser.add_mutually_exclusive_group(required=True)
    what.add_argument("count", nargs="?", type=_count, help="how many new seeds to play")
    what.add_argument("--seeds", type=_seeds)
    what.add_argument("--history", type=_history, action="append", metavar="LINE")
    what.add_argument("--wave", action="store_true")
    parser.add_argument("--minimise", metavar="PROPERTY")
    parser.add_argument("--kinds", type=_kinds, default=list(KINDS),
                        help="seeds draw only these steps, such as power,restore,clock")
    parser.add_argument("--common", action="store_true",
                        help="seeds draw only what Serf has, too")
    other = parser.add_mutually_exclusive_group()
    other.add_argument("--serf", action="store_true", help="plays them with Serf")
    other.add_argument("--mixed", action="store_true",
                       help="plays them with the last release on each even host")
    parser.add_argument("--jobs", type=_count, default=JOBS_PER_CORE * (os.cpu_count() or 1),
                        help="histories at a time (%(default)s)")
    parser.add_argument("--out", type=Path, metavar="FOLDER",
                        help="for results.jsonl and the logs of findings (a new temporary one)")
    arguments = parser.parse_args(words)
    arguments.common |= arguments.serf or arguments.mixed
    if arguments.minimise and len(arguments.history or []) != 1:
        parser.error(f"--minimise '{arguments.minimise}' needs one --history")
    if arguments.common and not any(KINDS[name].is_common for name in arguments.kinds):
        parser.error(f"Serf has none of the steps {', '.join(arguments.kinds)}")
    for history in _histories(arguments) if arguments.serf and not arguments.count else []:
        if history.work or history.join == "redis" or not all(
                KINDS[step.kind].is_common for step in history.steps):
            parser.error(f"Serf cannot play '{history}': it needs work=0, and common steps")
    return arguments


def _histories(arguments: argparse.Namespace) -> list[History]:
    if arguments.wave or arguments.history:
        return arguments.history or read_wave()
    seeds = arguments.seeds
    if not seeds:
        first = random.randrange(10**6, 10**9)
        seeds = range(first, first + arguments.count)
        print(f"playing --seeds {first}-{seeds[-1]}", flush=True)
    kinds = {name: KINDS[name] for name in arguments.kinds}
    return [generator.generate(seed, kinds, arguments.common) for seed in seeds]


def _lack(arguments: argparse.Namespace) -> str:
    if os.geteuid() != 0:
        return "this needs root, because it makes loop devices; run it with sudo"
    if arguments.serf and not shutil.which("serf"):
        return "serf is missing; try: sudo apt install serf"
    missing = [name for name in ("ip", "nft", "mkfs.ext4", "redis-check-rdb")
               if not shutil.which(name)]
    return f"missing programs: {', '.join(missing)}; run tools/setup" if missing else ""


def _minimise(history: History, name: str, pool: Pool) -> int:
    smallest = minimiser.minimise(history, name, KINDS, pool.play)
    print(f"the smallest history that breaks [{name}]:\n{smallest}" if smallest else
          f"no play has broken [{name}]; a finding shows the name of its property in brackets")
    return 0 if smallest else 1


def main(words: list[str]) -> int:
    arguments = parse_arguments(words)
    histories = _histories(arguments)
    try:
        if lack := _lack(arguments):
            raise releases.MissingError(lack)
        rolls_back = any(step.kind == "rollback" for each in histories for step in each.steps)
        commit = LAST_RELEASE if arguments.mixed else RELEASE
        release = releases.program(commit) if rolls_back or arguments.mixed else ""
    except releases.MissingError as error:
        print(f"tools/field: {error}\n0 passed, 1 failed", file=sys.stderr)
        return 1
    out = (arguments.out or Path(tempfile.mkdtemp(prefix="muster-field-"))).resolve()
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="muster-field-") as folder:
        # A build may replace the program while the histories play.
        program = shutil.copy(programs.tested(), f"{folder}/muster")
        keeps_logs = bool(arguments.history) and not arguments.minimise
        job = Job("", program, release, arguments.serf, "", keeps_logs, arguments.mixed)
        pool = Pool(job, out, arguments.jobs)
        if arguments.minimise:
            return _minimise(histories[0], arguments.minimise, pool)
        summary = (verdicts.of_wave(histories, pool.play) if arguments.wave else
                   verdicts.of_run(pool.play(histories)))
    if not arguments.out and arguments.wave and len(list(out.iterdir())) == 1:
        shutil.rmtree(out)
    else:
        print(f"results: {out}")
    print("\n".join(summary.lines))
    return junit.report(summary.cases)
