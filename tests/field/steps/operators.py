"""What operators and users do, by the manual."""

import signal
import time

from ledger import BURST
from muster import WEB
from steps.kinds import Scene, kind
from threads import wait
from truth import NEVER, Facts, Mark, State
from views import UP, Goodbye, Row

_BATCH = 100  # events
_NOT_BACK_YET = 65  # seconds; a new agent leaves out dead members for a minute


def _say_goodbye(scene: Scene, word: str, seconds: float, *flags: str) -> bool:
    """The hosts that have had a good link before and after the command have heard it."""
    rack, facts = scene.rack, scene.host.facts
    listeners, began = rack.views.listeners(facts), rack.truth.now()
    if word == "leave":
        facts.mark(Mark.SHUTDOWN)
        scene.host.expect_exit()
    is_done = bool(rack.product.run(scene.host, word, *flags))
    time.sleep(1)
    if is_done and not rack.truth.cuts and facts.is_plugged:
        listeners = [each for each in listeners if each.is_up and each.is_plugged]
        rack.views.record_goodbye(facts, listeners, Goodbye(word, began, began + seconds))
    return is_done


def _start_again(scene: Scene, patience: float) -> None:
    """After a command that should end the agent."""
    host = scene.host
    wait(lambda: host.facts.state is State.DOWN, patience)
    host.stop_agent()
    host.facts.may_exit = False
    scene.last()
    host.start()


@kind(4, is_exclusive=True, is_common=True)
def leave(scene: Scene) -> None:
    scene.host.facts.may_exit = True
    _say_goodbye(scene, "leave", NEVER)
    _start_again(scene, 3)


@kind(2, is_exclusive=True)
def evict(scene: Scene) -> None:
    facts = scene.host.facts
    facts.may_exit = True
    facts.mark(Mark.EVICTED)
    scene.host.expect_exit()
    scene.rack.product.run(scene.admin.desk(scene.host), "force-leave",
                           facts.member_id or facts.name, "--evict")
    _start_again(scene, 10)


@kind(3, hows=("keep", "prune"), is_common=True)
def remove(scene: Scene) -> None:
    """The host dies for good. At the end of the step, the operator runs `force-leave`."""
    rack, facts = scene.rack, scene.host.facts

    def row_on(observer: Facts) -> Row | None:
        """The operator searches by name: nobody may have seen the id of a reinstalled host."""
        return rack.views.row(observer, facts) or next(
            (row for row in rack.views.rows(observer).values() if row.name == facts.name), None)

    def is_forced_out() -> bool:
        desk = scene.admin.desk(scene.host)
        row, has_last_id = row_on(desk.facts), rack.views.row(desk.facts, facts) is not None
        # A host without a network and a disk would forget the command at its next boot.
        would_forget = desk.facts.had(Mark.BAD_DISK, since=rack.truth.now() - 2) and (
            not rack.truth.has_good_network(desk.facts, 1))
        if row and row.status not in UP and not would_forget:
            is_in_reach = rack.truth.has_good_network(desk.facts, 5)
            if rack.product.force_leave(desk, row.name, scene.step.how == "prune"):
                if row.status == "failed" and has_last_id and is_in_reach and all(
                        step.kind != "store" for step in rack.history.steps):
                    facts.mark(Mark.FORCED_OUT)
                return True
        since = rack.truth.now() - _NOT_BACK_YET
        return all(each.has_been_up_for(_NOT_BACK_YET) and not each.had(Mark.RESTART, since=since)
                   and not row_on(each) for each in rack.truth.members())

    with scene.host.turn:
        if not facts.is_member:
            return
        scene.host.cut_power()
        facts.is_member = False
    scene.last()
    scene.admin.insist(f"force-leave {facts}", is_forced_out)


@kind(2, holds_keys=True, is_common=True, is_joint=True, is_trouble=False)
def add(scene: Scene) -> None:
    scene.admin.bring_in(scene.rack.add_host())


@kind(4, hows=("reboot", "end"), most_hosts=2)
def away(scene: Scene) -> None:
    """A planned absence. A reboot ends it, or `away --end`."""
    host, facts = scene.host, scene.host.facts
    with host.turn:
        if not facts.is_member:
            return
        facts.away_until = NEVER
        if scene.step.how == "reboot":
            _say_goodbye(scene, "away", scene.step.len, "--for", "5m")
            host.shut_down()
            scene.last()
            host.power_on()
            host.start()
        else:
            scene.rack.product.run(host, "away", "--for", "5m")
            scene.last()
            if facts.is_up and scene.rack.product.run(host, "away", "--end"):
                facts.away_until = scene.rack.truth.now()
                return
    if scene.step.how == "end":
        scene.admin.insist("away --end", lambda: not facts.is_member
                           or scene.rack.product.run(host, "away", "--end"))
    facts.away_until = scene.rack.truth.now()


@kind(6, hows=("0", "0.5", "1"), most_hosts=7)
def restart(scene: Scene) -> None:
    """`muster restart`, with so many seconds between the hosts."""
    time.sleep(scene.host.facts.number * float(scene.step.how))
    scene.admin.restart(scene.host)


@kind(2)
def rename(scene: Scene) -> None:
    scene.host.facts.name += "x"
    scene.rack.muster.configure(scene.host)
    scene.admin.apply_settings(scene.host)


@kind(4, most_hosts=3, holds_keys=True)
def rollback(scene: Scene) -> None:
    """The host runs an earlier release, and is then upgraded again."""
    scene.rack.muster.configure(scene.host, is_rolled_back=True)
    scene.admin.apply_settings(scene.host)
    scene.last()
    scene.rack.muster.configure(scene.host, is_rolled_back=False)
    scene.admin.apply_settings(scene.host)


@kind(4, most_hosts=2, is_common=True, is_trouble=False)
def tags(scene: Scene) -> None:
    """Sets a tag at the start of the step, and in its middle."""
    for pause in (scene.step.len / 2, 0):
        scene.admin.change(scene.host, "tag",
                           lambda value: scene.rack.product.set_tag(scene.host, value))
        time.sleep(pause)


@kind(2, most_hosts=2, is_trouble=False)
def reload(scene: Scene) -> None:
    """Changes a tag in the config file."""
    def command(value: str) -> bool:
        scene.rack.muster.configure(scene.host, conf=value)
        return bool(scene.rack.product.run(scene.host, "reload"))

    scene.admin.change(scene.host, "conf", command)


@kind(3, most_hosts=2, is_trouble=False)
def register(scene: Scene) -> None:
    """Registers a service through the API."""
    def command(value: str) -> bool:
        answer = scene.rack.muster.ask(scene.host, "PUT", "/v1/services/api:9",
                                       {"tags": {"v": value}, "status": "up"})
        return answer.status == 200 and not answer.is_in_memory

    if scene.rack.workload:
        scene.admin.change(scene.host, "api", command)


@kind(3, hows=("stopped", "killed"), most_hosts=2, is_trouble=False)
def service(scene: Scene) -> None:
    """The server of the host is down."""
    if unit := scene.host.units.get(WEB):
        unit.stop(signal.SIGKILL if scene.step.how == "killed" else signal.SIGTERM)
        scene.last()
        scene.host.start_unit(WEB)


@kind(2, hows=("300", "1500"), is_trouble=False)
def burst(scene: Scene) -> None:
    """So many events, as fast as the agent takes them."""
    if scene.rack.workload:
        scene.host.facts.mark(Mark.BURST)
        for _ in range(int(scene.step.how) // _BATCH):
            scene.rack.workload.send(scene.host, BURST, _BATCH)
