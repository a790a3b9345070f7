"""The properties that must hold after the last step, when all has calmed down.

To add a property, write a function with @rule. A new observation is a field of Survey.
"""

import dataclasses
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ledger import FOREIGN, PLAIN, READER, VALUE, Ledger, Sent
from truth import NEVER, Facts, Mark, Truth
from views import Views

WRITEBACK = 35  # seconds until a kernel has written its cache back
RETRY = 10      # seconds until an agent has noticed that its disk works again


@dataclasses.dataclass
class Survey:
    """What users of one host see. None: the history does not have it."""
    alarm: str = ""  # what a failed `status --check` says
    doctor: list[str] = dataclasses.field(default_factory=list)  # its findings
    keys: tuple[str, int] | None = None         # the mode of encryption, and how many keys it has
    values: dict[str, int] | None = None        # retained values, by key
    web: dict[str, set[str]] | None = None      # the addresses of `web`, in the API, DNS and feed
    nodes: dict[str, set[str]] | None = None    # what DNS has for each member's name
    owners: dict[str, str] | None = None        # by key
    presence: dict[str, tuple[str, str, dict[str, str]]] | None = None  # by id: name, ip, tags
    queries_run: list[str] = dataclasses.field(default_factory=list)    # their payloads
    query_results: list[str] | None = None      # of a query that it asks now


@dataclasses.dataclass(frozen=True)
class Evidence:
    truth: Truth
    views: Views
    ledger: Ledger
    surveys: Mapping[Facts, Survey]  # of each member that is up
    servers: frozenset[Facts] = frozenset()  # the hosts that run the service `web`


@dataclasses.dataclass(frozen=True)
class Rule:
    name: str
    judge: Callable[[Evidence], Iterator[str]]
    is_final: bool  # no calm can cure it, so the referee does not wait for that


RULES: list[Rule] = []
Judge = Callable[[Evidence], Iterator[str]]


def rule(name: str, is_final: bool = False) -> Callable[[Judge], Judge]:
    def add(judge: Judge) -> Judge:
        RULES.append(Rule(name, judge, is_final))
        return judge
    return add


def judge_all(evidence: Evidence) -> list[tuple[Rule, str]]:
    return [(each, text) for each in RULES for text in each.judge(evidence)]


# ---- lists ----

def wrong_lists(truth: Truth, views: Views) -> Iterator[str]:
    members = truth.members()
    for observer in members:
        if not observer.is_up or not views.rows(observer):
            yield f"the agent of {observer} is not up"
            continue
        for subject in members:
            row = views.row(observer, subject)
            if subject.is_up and not (
                    row and (row.name, row.status, row.ip) == (subject.name, "alive", subject.ip)
                    and row.content() == views.own(subject).content()):
                yield f"{observer} shows {subject} ({subject.ip}) as {row or 'missing'}"
        for key, row in views.rows(observer).items():
            if row.status not in ("left", "leaving") and all(
                    member.member_id != key for member in members):
                yield f"{observer} shows the former {row.name} ({key[:4]}) as {row.status}"


@rule("end lists")
def _lists(evidence: Evidence) -> Iterator[str]:
    return wrong_lists(evidence.truth, evidence.views)


# ---- events ----

def _place(sequence: str) -> tuple[int, ...]:
    return tuple(map(int, sequence.split("-")))


def _events(evidence: Evidence) -> dict[str, Sent]:
    return {str(sent.number): sent for sent in evidence.ledger.sent if sent.name != VALUE}


def _consumers(evidence: Evidence) -> Iterator[tuple[Facts, str, list[dict[str, Any]]]]:
    for (host, consumer), received in list(evidence.ledger.received.items()):
        if host in evidence.surveys:
            yield host, consumer, [each.event for each in received]


def _owed(evidence: Evidence) -> dict[str, str]:
    """The id of each event that a member has on its disk, by the payload."""
    events = _events(evidence)
    owed = {payload: sent.id for payload, sent in events.items() if sent.is_safe()}
    for (host, _), received in list(evidence.ledger.received.items()):
        if host in evidence.surveys and not host.had(Mark.BAD_DISK):
            owed |= {each.event["payload"]: f"{each.event['from']['id']}:{each.event['sequence']}"
                     for each in received if each.event.get("payload") in events
                     and not host.may_have_lost(each.since, each.until)}
    return owed


def _covers(gap: dict[str, Any], event_id: str) -> bool:
    sender, sequence = event_id.split(":")
    return sender == gap["from"]["id"] and (
        _place(gap["first"]) <= _place(sequence) <= _place(gap["last"]))


def _lacking(evidence: Evidence) -> Iterator[tuple[str, list[Sent]]]:
    """For each reader and handler, the events for which it has got nothing, not even a gap."""
    events, owed = _events(evidence), _owed(evidence)
    for host, consumer, got in _consumers(evidence):
        gaps = [each for each in got if each["type"] == "gap"]
        lacking = []
        for payload in owed.keys() - {each.get("payload") for each in got}:
            sent = events[payload]
            if (sent.began > evidence.ledger.owed_since[host]
                    and (consumer == READER or sent.name == PLAIN)
                    and not any(_covers(gap, owed[payload]) for gap in gaps)):
                lacking.append(sent)
        yield f"the {consumer} of {host}", sorted(lacking, key=lambda sent: sent.number)


def _was_in_cache(sent: Sent) -> bool:
    """This only chooses the name of a finding."""
    return sent.host.had(Mark.POWER_CUT, since=sent.began, until=sent.began + WRITEBACK)


def _say_lacking(evidence: Evidence, in_cache: bool) -> Iterator[str]:
    for who, lacking in _lacking(evidence):
        if some := [sent for sent in lacking if _was_in_cache(sent) == in_cache]:
            yield f"{who} lacks {len(some)} events, without a gap: " + ", ".join(
                f"{sent.number} of {sent.host} at {sent.began:.0f}s" for sent in some[:4])


@rule("4 events")
def _no_event_is_lost(evidence: Evidence) -> Iterator[str]:
    return _say_lacking(evidence, in_cache=False)


@rule("power cut")
def _power_cut_takes_little(evidence: Evidence) -> Iterator[str]:
    yield from _say_lacking(evidence, in_cache=True)
    yield from _say_lost_values(evidence, in_cache=True)


@rule("needless gap", is_final=True)
def _no_gap_without_loss(evidence: Evidence) -> Iterator[str]:
    """A frozen disk excuses only a gap for events that their sender has not confirmed."""
    hosts = evidence.truth.hosts()
    if any(host.had(Mark.NEW_FOLDER, Mark.BURST, Mark.POWER_CUT, Mark.FULL_DISK) for host in hosts):
        return
    frozen = [host for host in hosts if host.had(Mark.BAD_DISK)]
    if any(host.had(Mark.RESTART) for host in frozen):  # it may have started without events.db
        return
    safe = [sent.id for sent in _events(evidence).values() if sent.is_safe()]
    for host, consumer, got in _consumers(evidence):
        for gap in (each for each in got if each["type"] == "gap"):
            if not frozen or any(_covers(gap, event_id) for event_id in safe):
                yield f"the {consumer} of {host} has got a gap for events that must exist: {gap}"


@rule("needless warning", is_final=True)
def _slow_syncs_delay_no_write(evidence: Evidence) -> Iterator[str]:
    for sent in evidence.ledger.sent:
        # A step sets its marks up to a second earlier or later.
        host, since, until = sent.host, sent.began - 2, sent.warned + 2
        if (sent.warned < NEVER and host.had(Mark.SLOW_SYNCS, since=since, until=until)
                and not host.had(Mark.DELAYED, since=since, until=until)
                and not host.had(Mark.BAD_DISK, since=since - RETRY, until=until)
                and not host.had(Mark.STARVED, until=until)):
            yield (f"{host} has reported {sent.number} as unsaved at {sent.warned:.0f}s, although "
                   "only its fsyncs were slow")


@rule("once", is_final=True)
def _no_event_comes_twice(evidence: Evidence) -> Iterator[str]:
    """An agent takes an event once. It delivers it again only if a delivery was interrupted."""
    events = _events(evidence)
    for host, consumer, got in _consumers(evidence):
        if host.had(Mark.POWER_CUT, Mark.BAD_DISK, Mark.NEW_FOLDER):
            continue
        places = defaultdict(list)
        for each in got:
            if each.get("payload") in events:
                places[each["payload"]].append(each["id"])
        may_repeat = host.had(Mark.EXIT, Mark.RESTART, Mark.STARVED)
        twice = [payload for payload, ids in places.items()
                 if len(set(ids) if may_repeat else ids) > 1]
        if twice:
            yield (f"the {consumer} of {host} has got {len(twice)} events twice, such as "
                   f"{twice[0]} with the ids {places[twice[0]]}")


@rule("order", is_final=True)
def _events_keep_their_order(evidence: Evidence) -> Iterator[str]:
    events = _events(evidence)
    for host, consumer, got in _consumers(evidence):
        newest: dict[tuple[Facts, int], Sent] = {}
        for payload in dict.fromkeys(each.get("payload", "") for each in got):
            sent = events.get(payload)
            if not sent or sent.began <= evidence.ledger.owed_since[host]:
                continue
            # Events from before a restore of their sender can come after later ones.
            sender = sent.host, sum(time < sent.began for time in sent.host.times(Mark.NEW_FOLDER))
            later = newest.setdefault(sender, sent)
            is_same_batch = sent.began == later.began
            if sent.number < later.number and (is_same_batch or sent.confirmed < later.began):
                yield (f"the {consumer} of {host} has got {sent.number} of {sent.host} after "
                       f"{later.number}")
                break
            newest[sender] = max(sent, later, key=lambda each: each.number)


# ---- retained values, tags and keys ----

def _say_lost_values(evidence: Evidence, in_cache: bool) -> Iterator[str]:
    """Only of keys that have one writer."""
    for sent in evidence.ledger.sent:
        host = sent.host
        values = evidence.surveys[host].values if host in evidence.surveys else None
        if values is None or not sent.key or not sent.is_safe() or _was_in_cache(sent) != in_cache:
            continue
        if values.get(sent.key, 0) < sent.number and not sent.may_lose_to_older_value():
            yield (f"{host} has set {sent.key} to {sent.number} at {sent.began:.0f}s, but has "
                   f"{values.get(sent.key)}")


@rule("4 values")
def _values_converge(evidence: Evidence) -> Iterator[str]:
    hosts = list(evidence.surveys)
    for host in hosts[1:]:
        first, own = evidence.surveys[hosts[0]].values, evidence.surveys[host].values
        if own != first:
            yield f"{host} has {own}, but {hosts[0]} has {first}"


@rule("foreign", is_final=True)
def _nothing_comes_from_another_cluster(evidence: Evidence) -> Iterator[str]:
    for host, survey in evidence.surveys.items():
        if FOREIGN in (survey.values or {}).values():
            yield f"{host} has a value of another cluster: {survey.values}"
    for host, consumer, got in _consumers(evidence):
        if any(each.get("payload") == str(FOREIGN) and each["from"]["id"] != host.member_id
               for each in got):
            yield f"the {consumer} of {host} has got an event of another cluster"


@rule("done")
def _confirmed_changes_stay(evidence: Evidence) -> Iterator[str]:
    yield from _say_lost_values(evidence, in_cache=False)
    for (host, what), changes in list(evidence.ledger.changes.items()):
        if host not in evidence.surveys:
            continue
        own = evidence.views.own(host)
        actual = {**own.tags, **{name: tag for name, _, tag in own.services}}.get(what)
        safe = [each for each in changes if each.confirmed < NEVER
                and not host.may_have_lost(each.began, each.confirmed)]
        replaced = max((each.began for each in safe), default=-NEVER)
        allowed: set[str | None] = {each.value for each in changes if each.confirmed >= replaced}
        if actual not in allowed | (set() if safe else {None}):
            yield f"the {what} of {host} is {actual}, not one of {sorted(map(str, allowed))}"


@rule("keys")
def _one_key(evidence: Evidence) -> Iterator[str]:
    for host, survey in evidence.surveys.items():
        if survey.keys not in (None, ("on", 1)):
            yield f"{host} has the encryption and the number of keys {survey.keys}"


# ---- what follows from the lists ----

@rule("services")
def _services(evidence: Evidence) -> Iterator[str]:
    servers = {host.ip for host in evidence.servers if host.is_member}
    for host, survey in evidence.surveys.items():
        for source, ips in (survey.web or {}).items():
            if ips != servers:
                yield f"the {source} of {host} has {sorted(ips)} for web, not {sorted(servers)}"


@rule("dns")
def _names(evidence: Evidence) -> Iterator[str]:
    for host, survey in evidence.surveys.items():
        for other in evidence.surveys:
            if survey.nodes is not None and survey.nodes.get(other.name) != {other.ip}:
                yield f"{host} has {survey.nodes.get(other.name)} for {other.name}, not {other.ip}"


@rule("owner")
def _owners(evidence: Evidence) -> Iterator[str]:
    owners = defaultdict(set)
    for survey in evidence.surveys.values():
        for key, name in (survey.owners or {}).items():
            owners[key].add(name)
    for key, names in owners.items():
        if len(names) > 1 or names - {host.name for host in evidence.surveys}:
            yield f"the key {key} has the owners {sorted(names)}"


@rule("presence")
def _rows_of_the_datastore(evidence: Evidence) -> Iterator[str]:
    for survey in evidence.surveys.values():
        for host in evidence.truth.hosts() if survey.presence is not None else []:
            row = (survey.presence or {}).get(host.member_id)
            if host in evidence.surveys:
                if row != (host.name, host.ip, evidence.views.own(host).tags):
                    yield f"the row of {host} is {row}"
            elif row and host.had(Mark.FORCED_OUT):
                yield f"{host} was removed, but has a row"


@rule("queries")
def _all_answer(evidence: Evidence) -> Iterator[str]:
    for host, survey in evidence.surveys.items():
        if survey.query_results not in (None, ["answered"] * len(evidence.surveys)):
            yield f"a query of {host} has the results {survey.query_results}"


@rule("query once", is_final=True)
def _no_query_runs_twice(evidence: Evidence) -> Iterator[str]:
    for host, survey in evidence.surveys.items():
        for payload, count in Counter(survey.queries_run).items():
            if count > 1:
                yield f"{host} has run the query {payload} {count} times"


@rule("false alarm")
def _no_alarm_stays(evidence: Evidence) -> Iterator[str]:
    for host, survey in evidence.surveys.items():
        if survey.alarm:
            yield f"`status --check` on {host}: {survey.alarm}"
        for finding in survey.doctor:
            yield f"`doctor` on {host}: {finding}"
