"""The text of a history, the generator, the wave, the minimiser, and the verdict of a run."""

import contextlib
import io
import unittest
from collections.abc import Callable, Iterable

import command
import verdicts
from catalogue import KINDS
from generator import generate, is_fair
from history import BadHistory, History, parse
from minimiser import Play, minimise
from outcome import Outcome, Verdict

SEEDS = range(300)
LATE = "2 lists"
WAVE_END = 45  # seconds; with the longest calm, the wave then takes less than 4 minutes


def outcome(letter: str) -> Outcome:
    """Right, late, late in another way, lost event, void with or without a finding, or broken."""
    return {"r": Outcome(""), "w": Outcome("", {LATE: ["it is wrong"]}),
            "o": Outcome("", {"dns": ["it differs"]}),
            "l": Outcome("", {"4 events": ["an event is lost"]}),
            "v": Outcome("", {LATE: ["it is late"]}, stall=3), "s": Outcome("", stall=3),
            "b": Outcome("", crashes=["KeyError"], stall=3)}[letter]


def playing(letter_of: Callable[[History], str]) -> Play:
    return lambda histories: [outcome(letter_of(each)) for each in histories]


def in_turn(letters: Iterable[str]) -> Play:
    remaining = iter(letters)
    return playing(lambda _: next(remaining))


class TextTest(unittest.TestCase):
    def test_each_scenario_prints_as_one_line_that_parses_back(self) -> None:
        for seed in SEEDS:
            history = generate(seed, KINDS)
            self.assertNotIn("\n", str(history))
            self.assertEqual(parse(str(history), KINDS), history)

    def test_omitted_fields_get_their_defaults(self) -> None:
        self.assertEqual(str(parse("; cut at=3 hosts=1;", KINDS)),
                         "seed=0 n=3 join=list key=0 forget=0 keep=0 work=1; "
                         "cut at=3 len=0 hosts=1 how=all")

    def test_errors_name_the_value(self) -> None:
        for line, named in {
                "n=99": "n=99", "n=three": "n=three", "seed=-1": "seed=-1", "n=3 n=4": "n=4",
                "size=3": "size=3", "join=dns": "join=dns", "n=3; burn at=1 hosts=1": "'burn'",
                "n=3; cut at=x hosts=1": "at=x:", "n=3; cut at=1": "hosts= is missing",
                "n=3; cut at=1 hosts=4": "hosts=4:", "n=3; cut at=1 hosts=1,1": "hosts=1,1:",
                "n=3; link at=1 hosts=1": "hosts=1:", "n=3; cut at=1 hosts=1 how=ip": "how=ip:",
                "n=3; kill at=1 hosts=1 how=9": "how=9:", "n=3; store at=1 hosts=1": "join=list",
                "n=3; cut at hosts=1": "'at'"}.items():
            with self.subTest(line), self.assertRaisesRegex(BadHistory, named):
                parse(line, KINDS)

    def test_errors_of_the_command_name_the_value(self) -> None:
        for words, named in ((["--seeds", "9-3"], "'9-3'"), (["many"], "'many'"),
                             (["5", "--kinds", "cut,fire"], "'fire'"),
                             (["5", "--jobs", "0"], "'0'"), (["--history", "n=1"], "n=1"),
                             (["5", "--minimise", "keys"], "'keys'"),
                             (["--serf", "--history", "work=1"], "work=1")):
            with contextlib.redirect_stderr(io.StringIO()) as said, self.assertRaises(SystemExit):
                command.parse_arguments(words)
            self.assertIn(named, said.getvalue().splitlines()[-1])


class GeneratorTest(unittest.TestCase):
    def test_the_seed_determines_the_scenario(self) -> None:
        self.assertEqual(generate(7, KINDS), generate(7, dict(reversed(KINDS.items()))))
        self.assertNotEqual(generate(7, KINDS).steps, generate(8, KINDS).steps)

    def test_the_seeds_generate_every_kind_of_fault(self) -> None:
        self.assertEqual({step.kind for seed in SEEDS for step in generate(seed, KINDS).steps},
                         set(KINDS))

    def test_each_kind_of_fault_can_be_generated_alone(self) -> None:
        for name, kind in KINDS.items():
            self.assertEqual({step.kind for step in generate(1, {name: kind}).steps}, {name})

    def test_common_scenarios_contain_only_common_faults(self) -> None:
        for seed in SEEDS:
            history = generate(seed, KINDS, is_common=True)
            self.assertTrue(all(KINDS[step.kind].is_common for step in history.steps), history)

    def test_the_ci_scenarios_cover_every_kind_of_fault_and_are_short(self) -> None:
        wave = command.read_wave()
        self.assertEqual({step.kind for each in wave for step in each.steps}, set(KINDS))
        for history in wave:
            self.assertLessEqual(history.end(), WAVE_END, history)
            self.assertTrue(is_fair(list(history.steps), history.n, KINDS), history)


class MinimiserTest(unittest.TestCase):
    LARGE = parse("n=6 join=redis key=1 forget=60; cut at=9 len=25 hosts=1,2; "
                  "full at=20 len=40 hosts=3,6; store at=21 hosts=1; power at=22 len=12 hosts=5,6; "
                  "tags at=30 hosts=2", KINDS)
    SMALL = ("seed=0 n=3 join=list key=0 forget=0 keep=0 work=1; full at=3 len=10 hosts=3; "
             "power at=5 len=6 hosts=3 how=0")

    @staticmethod
    def letter(history: History) -> str:
        """It is wrong if a host with a disk that is full for 10 s loses its power."""
        full = {host for step in history.steps for host in step.hosts
                if step.kind == "full" and step.len >= 10}
        return "w" if any(step.kind == "power" and full & set(step.hosts)
                          for step in history.steps) else "r"

    def assert_small(self, play: Play) -> None:
        smallest = str(minimise(self.LARGE, LATE, KINDS, play))
        self.assertRegex(smallest, self.SMALL.replace("hosts=3", "hosts=[123]"))

    def with_first_plays(self, letters: str) -> Play:
        plays: dict[History, list[str]] = {}
        return playing(lambda history: (plays.setdefault(history, list(letters))
                                        or [self.letter(history)]).pop())

    def test_minimizing_keeps_only_what_causes_the_violation(self) -> None:
        self.assert_small(playing(self.letter))

    def test_inconclusive_runs_do_not_count_as_attempts(self) -> None:
        self.assert_small(self.with_first_plays("vvv"))

    def test_minimizing_works_if_a_violation_does_not_show_in_every_run(self) -> None:
        self.assert_small(self.with_first_plays("r"))

    def test_minimizing_ignores_violations_of_another_property(self) -> None:
        self.assert_small(playing(lambda history: self.letter(history).replace("r", "o")))

    def test_a_scenario_that_never_fails_cannot_be_minimized(self) -> None:
        for letter in "rv":
            self.assertIsNone(minimise(self.LARGE, LATE, KINDS, playing(lambda _: letter)))

    def test_a_minimal_scenario_is_returned_unchanged(self) -> None:
        small = parse(self.SMALL, KINDS)
        self.assertEqual(minimise(small, LATE, KINDS, playing(self.letter)), small)


class VerdictsTest(unittest.TestCase):
    def counts(self, summary: verdicts.Summary) -> str:
        failed = sum(bool(failure) for _, failure in summary.cases)
        return f"{len(summary.cases) - failed} passed, {failed} failed"

    def wave(self, count: int, letters: str) -> verdicts.Summary:
        play = in_turn(letters)
        with contextlib.redirect_stdout(io.StringIO()) as self.printed:
            return verdicts.of_wave([History(seed) for seed in range(count)],
                                    lambda histories, _: play(histories))

    def test_a_crash_fails_the_run_instead_of_being_inconclusive(self) -> None:
        self.assertIs(outcome("b").verdict(), Verdict.BROKEN)
        self.assertEqual(self.counts(verdicts.of_run([*map(outcome, "rb")])), "1 passed, 1 failed")
        self.assertEqual(self.counts(self.wave(2, "rb")), "1 passed, 1 failed")
        self.assertEqual(self.counts(self.wave(1, "wrbr")), "0 passed, 1 failed")

    def test_an_inconclusive_scenario_neither_passes_nor_fails(self) -> None:
        summary = verdicts.of_run([*map(outcome, "rrwv")])
        self.assertEqual(self.counts(summary), "2 passed, 1 failed")

    def test_too_many_inconclusive_scenarios_fail_the_run(self) -> None:
        summary = verdicts.of_run([*map(outcome, "rss")])
        self.assertIn("proves nothing", str(summary.lines))
        self.assertEqual(self.counts(summary), "1 passed, 1 failed")

    def test_an_inconclusive_ci_scenario_is_retried(self) -> None:
        self.assertEqual(self.counts(self.wave(2, "svrsr")), "2 passed, 0 failed")
        self.assertEqual([line for line in self.printed.getvalue().splitlines() if line], [
            f"RETRY wave seed={seed}: the machine stalled for 3.0 s (attempt {attempt} of 3)"
            for seed, attempt in ((0, 2), (1, 2), (1, 3))])

    def test_a_third_stall_fails_the_scenario_and_blames_the_machine(self) -> None:
        summary = self.wave(3, "rrsvs")
        self.assertIn("the machine stalled during all 3 attempts", str(summary.lines))
        self.assertEqual(self.counts(summary), "2 passed, 1 failed")

    def test_an_event_lost_only_in_the_first_run_fails_the_scenario(self) -> None:
        summary = self.wave(1, "lrrr")
        self.assertEqual(self.counts(summary), "0 passed, 1 failed")
        self.assertNotIn("RETRY", str(summary.lines))

    def test_an_event_lost_only_in_a_replay_fails_the_scenario(self) -> None:
        for letters in ("wrrl", "wwwl", "wvrrl", "sl"):
            self.assertIn("an event is lost", self.wave(1, letters).cases[0][1])

    def test_neither_a_stall_nor_lateness_hides_a_safety_violation(self) -> None:
        for name in ("crash", "stays up", "4 events", "4 values", "done", "once", "order",
                     "needless gap", "query once", "foreign", "a new property"):
            for stall in (0, 3):
                found = Outcome("", {LATE: ["it is late"], name: ["it is unsafe"]}, stall=stall)
                plays = iter([found, *map(outcome, "rrr")])
                summary = verdicts.of_wave([History(0)], lambda due, _: [next(plays) for _ in due])
                self.assertIn("it is unsafe", summary.cases[0][1])
                self.assertEqual(self.counts(verdicts.of_run([found])), "0 passed, 1 failed")

    def test_a_loss_at_a_power_failure_is_final_unless_the_machine_stalled(self) -> None:
        lost = Outcome("", {"power cut": ["an event is lost"]})
        self.assertIs(lost.verdict(), Verdict.WRONG)
        self.assertFalse(lost.is_only_late())
        lost.stall = 3
        self.assertIs(lost.verdict(), Verdict.VOID)

    def test_each_replay_is_announced_as_a_retry(self) -> None:
        self.assertEqual([line for line in self.wave(1, "wrrr").lines if "RETRY" in line], [
            f"RETRY wave seed=0: [2 lists] it is wrong (attempt {attempt} of 4)"
            for attempt in (2, 3, 4)])

    def test_a_missed_deadline_that_replays_confirm_fails_the_scenario(self) -> None:
        for letters in ("wwrw", "vwwwr", "wvvrww"):
            self.assertEqual(self.counts(self.wave(1, letters)), "0 passed, 1 failed")

    def test_a_missed_deadline_that_replays_do_not_confirm_is_only_printed(self) -> None:
        for letters in ("wrrr", "wrwr", "woor", "wvvrrr"):
            summary = self.wave(1, letters)
            self.assertIn("it is wrong", str(summary.lines))
            self.assertEqual(self.counts(summary), "1 passed, 0 failed")

    def test_a_missed_deadline_with_only_inconclusive_replays_fails(self) -> None:
        self.assertEqual(self.counts(self.wave(3, "rrw" + "v" * 9)), "2 passed, 1 failed")
