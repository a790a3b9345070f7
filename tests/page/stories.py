"""Made-up clusters for the page: what an agent answers, in the shapes of the API."""

import datetime
import time
import urllib.parse

TOKEN = "opens-every-story"
CAUSES = {
    "process gone": "its agent has ended: its host answers, but refuses connections",
    "process frozen": "its agent hangs: its host accepts connections, and nobody answers",
    "host unreachable": "nothing answers on its address",
}


def iso(seconds):
    text = datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc)
    return text.isoformat(timespec="milliseconds").replace("+00:00", "Z")


class Story:
    """A cluster and its last minutes, as the first member saw them."""

    def __init__(self, names, tags, started=3600):
        self.start = time.time()
        self.members = {}
        self.events = []
        self.status = {}
        self.retained = []
        self.services = []
        self.incidents = []
        self.refusal = None
        self.reports = {}  # by (service, member): what its host reports about the health check
        for number, name in enumerate(names):
            self.members[name] = {
                "name": name, "id": f"{number + 1:032x}",
                "address": f"10.0.{number // 250}.{number % 250 + 1}:7946", "status": "alive",
                "incarnation": "1.0", "since": iso(self.start - started),
                "tags": tags(name, number), "rtt_ms": 0.4, "health": 0, "self": number == 0,
                "notes": [], "reason": "", "unconfirmed": False, "agent": "0.5.0"}

    def own(self, ago, kind, **fields):
        self.events.append({"time": iso(self.start - ago), "type": kind, **fields})

    def change(self, ago, name, to, reason="", by=(), kind=None):
        member = self.members[name]
        kinds = {"suspect": "suspected", "alive": "returned"}
        self.events.append({
            "time": iso(self.start - ago), "type": f"member.{kind or kinds.get(to, to)}",
            "member": {key: member[key] for key in ("name", "id", "address", "tags")},
            "from": member["status"], "to": to, "incarnation": "1.0", "by": list(by),
            "reason": reason, "batch": "1", "version": "5"})
        member.update(status=to, since=iso(self.start - ago), reason=reason)

    def fail(self, ago, name, reason, by=("web-a1",), silent=3.0):
        self.change(ago + silent, name, "suspect", "no answer", by)
        self.change(ago, name, "failed", reason, by)

    def lose(self, ago, zone):
        """All live members of a zone fail."""
        names = [name for name, member in self.members.items()
                 if member["tags"]["zone"] == zone and member["status"] == "alive"]
        for name in names:
            self.fail(ago, name, "host unreachable")
        self.status.setdefault("lost_zones", []).append(
            {"zone": zone, "members": len(names), "since": iso(self.start - ago), "finding": ""})

    def serve(self, service, name, status="up", reason="", **fields):
        member = {key: self.members[name][key] for key in ("name", "id", "address")}
        self.services.append({
            "service": service, "member": member, "status": status, "reason": reason, "tags": {},
            "address": member["address"].replace("7946", "8080"), "since": iso(self.start - 3600),
            **fields})

    def incident(self, ago, lasted, summary, members, services=(), planned=False):
        """The agent derives these; agents_test.py checks real ones."""
        self.incidents.append({
            "began": iso(self.start - ago), "ended": lasted and iso(self.start - ago + lasted),
            "ongoing": not lasted, "failure": not planned, "summary": summary, "members": members,
            **({"planned": True} if planned else {}),
            "services": list(services), "by": [] if services else ["web-a1"]})

    def change_instance(self, ago, service, name, to, reason="", **condition):
        """`condition` has the phase and the crashes."""
        instance = next(each for each in self.services
                        if (each["service"], each["member"]["name"]) == (service, name))
        is_same = (instance["status"], instance["reason"]) == (to, reason)
        self.own(ago, "instance.changed" if is_same else f"service.{to}", to=to, reason=reason,
                 member=instance["member"], **{"from": instance["status"]},
                 service={"name": service, "address": instance["address"], "tags": {}, **condition})
        if instance["status"] != to:
            instance["since"] = iso(self.start - ago)
        instance.pop("phase", None)
        instance.update(status=to, reason=reason, **condition)

    def outage(self, ago, lasted, service, name, reason):
        """An instance is broken for so many seconds, or until now if `lasted` is None."""
        self.change_instance(ago, service, name, "down", reason, phase="broken")
        if lasted:
            self.change_instance(ago - lasted, service, name, "up")
        self.incident(ago, lasted, f"{service}:8080 on {name} went down: {reason}", [name],
                      [service])

    def deploy(self, ago, lasted, service, name):
        self.change_instance(ago, service, name, "down", "stopped", phase="stopped")
        self.change_instance(ago - lasted, service, name, "up")
        self.incident(ago, lasted, f"{service}:8080 on {name} restarted in {lasted}s: v=1 to v=2",
                      [name], [service], planned=True)

    def answer(self, path, with_lost=False):
        """The answer to a GET, or None."""
        if path == "/v1/status":
            return self.answer_status()
        if path == "/v1/members":
            return {"cluster": "prod", "members": list(self.members.values())}
        if path == "/v1/services":
            listed = [each for each in self.services if with_lost or "delisted" not in each]
            return {"version": "1", "services": listed}
        if path == "/v1/history":
            events = sorted(self.events, key=lambda event: event["time"])
            return [{"id": f"1-{number}", **event} for number, event in enumerate(events)]
        if path == "/v1/incidents":
            return {"incidents": self.incidents}
        if path == "/v1/retained":
            return {"events": self.retained}
        if path.startswith("/v1/services/"):
            return self.answer_service_why(urllib.parse.unquote(path.split("/")[3]))
        if path.endswith("/why"):
            return self.answer_why(path.split("/")[3])
        return next((each for each in self.members.values() if path.endswith(each["id"])), None)

    def answer_status(self):
        members = self.members.values()
        states = ("alive", "suspect", "failed", "leaving", "left")
        counts = {state: sum(each["status"] == state for each in members) for state in states}
        peers = counts["alive"] - 1
        own = next(iter(members))
        return {"name": own["name"], "id": own["id"], "cluster": "prod", "members": counts,
                "view": {"version": str(len(self.events) + 1)},
                "agreement": {"peers": peers, "agreeing": peers, "differing": []},
                "findings": [], "version": "0.5.0",
                "isolated": False, "warning": None, **self.status}

    def answer_service_why(self, service):
        found = [{**each, **self.reports.get((service, each["member"]["name"]), {})}
                 for each in self.services if each["service"] == service]
        found.sort(key=lambda each: (each.get("phase") != "broken", each["status"] == "up"))
        return {"service": service, "up": sum(each["status"] == "up" for each in found),
                "total": len(found), "instances": found}

    def answer_why(self, host):
        member = next((each for each in self.members.values() if each["id"] == host), None)
        if member is None:  # the page of the previous test is still open
            return None
        reason = member["reason"]
        if not reason:
            return {**member, "cause": f"{member['name']} is alive, and nobody complains about it.",
                    "advice": None, "verdicts": [], "evidence": [], "missing": []}
        seen = iso(self.start - 60)
        return {
            **member, "cause": f"{member['name']} failed because {CAUSES.get(reason, reason)}.",
            "advice": f"start the agent on {member['name']} again; its log says why it ended",
            "verdicts": [], "missing": [], "evidence": [
                {"from": {"name": name, "id": "0", "address": ""}, "role": "accuser", "began": seen,
                 "last_answer": seen, "last_try": seen, "ended": seen, "outcome": "failed",
                 "paths": [{"path": "udp", "via": None, "result": "no answer", "probes": 14},
                           {"path": "udp", "via": "db-a1", "result": "no answer", "probes": 1},
                           {"path": "tcp", "via": None, "result": "refused", "probes": 4}],
                 "votes": None, "reached_by": []} for name in ("web-a1", "db-c2")]}


def zones(name, number):
    del number
    return {"zone": name.split("-")[1][0], "role": name.split("-")[0]}


def datacentre():
    return Story([f"{role}-{zone}{number}" for zone in "abc" for role in ("web", "db", "cache")
                  for number in (1, 2, 3)], zones)


def well():
    return datacentre()


def kill():
    story = datacentre()
    story.fail(100, "db-b2", "process gone", ("web-a1", "db-c1"), 0.5)
    return story


def shop():
    """`mail` is down now, and `prices` was down an hour ago."""
    story = Story([f"{role}-{zone}{number}" for role in ("web", "db") for zone in "ab"
                   for number in (1, 2)], zones, started=30_000)
    for name, tags in (("web-a1", {"v": "1"}), ("web-a2", {"v": "2"}), ("web-b1", {"v": "20"}),
                       ("web-b2", {"v": "2", "track": "canary"})):
        story.serve("shop", name, tags=tags, zone=name[4], weight=5 if "track" in tags else 100)
    story.services[2].update(status="draining", reason="maintenance: new disk")
    for service, name in ("mail", "db-a1"), ("prices", "db-a2"), ("db", "db-a1"), ("db", "db-b1"):
        story.serve(service, name, zone=name[3])
    story.outage(3700, 300, "prices", "db-a2", "ledger offline")
    story.outage(1500, 240, "shop", "web-a2", "HTTP status 503")
    story.outage(700, None, "mail", "db-a1", "the application failed with exit code 1")
    return story


def phases():
    """An instance in each phase, two crash loops, and a host that failed 20 minutes ago."""
    story = Story([f"n{number}" for number in range(1, 7)], lambda *_: {})
    for name in story.members:
        story.serve("shop", name)
    story.serve("mail", "n6")
    story.fail(1200, "n6", "host unreachable", ("n1",))
    for service in "shop", "mail":
        story.change_instance(1200, service, "n6", "down", "the member failed", phase="lost")
    for instance in story.services[-2:]:
        instance["delisted"] = True
    for name, phase in ("n2", "starting"), ("n3", "stopped"), ("n4", "broken"):
        story.change_instance(60, "shop", name, "down", "connection refused", phase=phase)
    story.services[4].update(crashes=4)
    story.serve("prices", "n1", crashes=15, crashes_inferred=True)
    return story


def checks():
    """`shop` is broken on three hosts, for two reasons, and `db` has recovered."""
    story = Story([f"n{number}" for number in range(1, 6)], lambda *_: {})
    check = {"checked_by": "agent", "check": "http:/health", "checked": iso(story.start)}
    failure = {"time": iso(story.start - 1), "reason": "HTTP status 503"}
    for name in story.members:
        for service in "shop", "db":
            story.serve(service, name)
            story.reports[service, name] = check
    for name, details in (("n2", {"output": "database pool exhausted"}),
                          ("n3", {"output": "database pool exhausted"}),
                          ("n4", {"output_note": "it is only in the log", "cause": "it is busy",
                                  "advice": "read its log"})):
        story.outage(200, None, "shop", name, failure["reason"])
        story.reports["shop", name] = {**check, "failure": {**failure, **details}}
    story.reports["shop", "n5"] = {"checked_by": "nobody", "note": "It has no health check."}
    story.reports["db", "n1"] = {**check, "failure": {**failure, "output": "disk full"}}
    return story


def busy_day():
    """Of 300 services, one is down, one was degraded, and 40 were deployed afterwards."""
    story = Story(["n1", "n2", "n3"], lambda *_: {})
    for number in range(300):
        story.serve(f"app-{number}", "n2")
    story.serve("app-298", "n3")
    story.outage(400, None, "app-299", "n2", "HTTP status 503")
    story.outage(350, 60, "app-298", "n3", "connection refused")
    for number in range(40):
        story.deploy(280 - number * 6, 20, f"app-{number}", "n2")
    return story


def slow_release():
    """It missed its start period 300 s ago, without a service.* event."""
    story = Story(["n1", "n2"], lambda *_: {})
    story.serve("shop", "n2", "down", "HTTP status 500", phase="starting",
                since=iso(story.start - 390))
    story.outage(300, None, "shop", "n2", "HTTP status 500")
    return story


def frozen():
    story = datacentre()
    story.fail(100, "db-b2", "process frozen", ("web-a1", "db-c1", "db-c2"))
    return story


def suspected():
    story = datacentre()
    story.change(2, "db-b2", "suspect", "no answer", ("web-a1",))
    return story


def trouble(story):
    """Some smaller events before the big one."""
    story.fail(460, "db-a2", "process gone", ("db-a1",), 0.6)
    story.change(402, "db-a2", "alive")
    story.change(300, "web-c3", "suspect", "no answer", ("db-a1",))
    story.change(297, "web-c3", "alive", kind="refuted")
    story.change(240, "cache-a2", "left")


def majority():
    """A network splits: zone b is gone, seen from the larger side."""
    story = datacentre()
    trouble(story)
    for number, name in enumerate(sorted(name for name in story.members if "-b" in name)):
        story.fail(110 - number % 4 * 0.4, name, "host unreachable", (f"db-c{number % 3 + 1}",), 4)
    return story


def minority():
    """The same split, as the smaller side sees it."""
    names = [f"{role}-b{number}" for role in ("web", "db", "cache") for number in (1, 2, 3)]
    others = [name for name in datacentre().members if name not in names]
    story = Story(names + others, zones)
    for number, name in enumerate(others):
        story.fail(108 - number % 5 * 0.3, name, "host unreachable", ("db-b1", "web-b2"), 4)
    story.status["warning"] = ("more than half of the members failed at once: this may be the "
                               "smaller side of a split network")
    return story


def lost_zone():
    """A small zone is lost, after a member of another zone has failed."""
    story = Story([f"n{number}" for number in range(7)],
                  lambda _, number: {"zone": "fra" if number < 5 else "<b>ams"})
    story.fail(300, "n1", "process gone")
    story.lose(100, "<b>ams")
    return story


def lost_zones():
    story = datacentre()
    story.fail(300, "db-b2", "process gone")
    story.lose(100, "b")
    story.lose(99, "c")
    return story


def isolated():
    story = datacentre()
    story.own(30, "self.isolated", isolated=True)
    for name in list(story.members)[1:]:
        story.change(30, name, "suspect", "no answer")
    story.status.update(isolated=True, agreement={"peers": 0, "agreeing": 0, "differing": []},
                        warning="cut off: this agent hears no other member")
    return story


def restarted():
    """The agent itself did not run for a while, and a member crashed and came back at once."""
    story = datacentre()
    story.own(200, "self.started", reason="it was killed, or it crashed",
              last_ran=iso(story.start - 320))
    for name in story.members:
        story.members[name]["status"] = None
        story.change(199, name, "alive", kind="joined")
    story.change(60, "db-b2", "alive", kind="restarted")
    story.own(50, "self.isolated", isolated=True)
    story.own(20, "self.isolated", isolated=False)
    return story


def upgraded():
    """`muster restart` on the agent, while db-b2 is failed."""
    story = datacentre()
    story.fail(300, "db-b2", "process gone")
    story.own(103, "self.stopped", reason="it was stopped")
    own, *others = story.members.values()
    own["since"] = iso(story.start - 100)
    story.own(100, "self.started", member=own, reason="muster restart",
              last_ran=iso(story.start - 103))
    for member in others:
        status, member["status"] = member["status"], None
        story.change(99, member["name"], status, member["reason"], kind="joined")
        story.events[-1]["known"] = status == "alive"
    return story


ATTACK = "<img src=x onerror=attacked=1>"


def hostile():
    """Texts from the network that try to become markup."""
    story = Story(["web-1", ATTACK, "</script><script>attacked=1</script>", "x" * 128],
                  lambda name, number: {ATTACK: ATTACK, "zone": f"{ATTACK}{number % 2}"})
    story.fail(60, ATTACK, ATTACK, (ATTACK,))
    story.status["cluster"] = ATTACK
    story.serve(ATTACK, "web-1", "down", ATTACK, phase="broken")
    story.services[0].update(tags={ATTACK: ATTACK}, zone=ATTACK)
    story.reports[ATTACK, "web-1"] = {"check": ATTACK, "note": ATTACK, "failure": {
        "time": iso(story.start), **dict.fromkeys(
            ("reason", "cause", "advice", "output", "output_note"), ATTACK)}}
    story.incident(60, None, ATTACK, ["web-1", ATTACK], [ATTACK])
    story.retained = [{"time": iso(story.start), "type": "user", "name": "x", "key": ATTACK,
                       "from": {"name": ATTACK, "id": "1"}, "payload": ATTACK}]
    return story


def large(size=2000):
    """One of five zones falls, and here and there a member has trouble."""
    story = Story([f"node-{number}" for number in range(size)],
                  lambda _, number: {"zone": f"eu-{'abcde'[number % 5]}", "rack": str(number % 40)})
    for number in range(0, 2000, 97):
        if number % 5 != 2:
            story.fail(500 - number / 8, f"node-{number}", "process gone", ("node-1",), 0.5)
            story.change(470 - number / 8, f"node-{number}", "alive")
    for number in range(2, size, 5):
        story.fail(120 - (number * 7919 % 100) / 40, f"node-{number}", "host unreachable",
                   (f"node-{number - 1}",), 4 + (number * 31 % 50) / 25)
    return story


def inventory():
    """10,000 members and 30,000 instances."""
    story = large(10000)
    for number, (name, member) in enumerate(story.members.items()):
        lost = {"status": "down", "reason": "the member failed", "phase": "lost"}
        state = lost if member["status"] == "failed" else {}
        for service in "exporter", f"shop-{number % 7}", f"job-{number % 301}":
            story.serve(service, name, **state, tags={"v": str(number % 3)},
                        zone=member["tags"]["zone"])
    return story
