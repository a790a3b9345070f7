"""The requests have the answers and effects that the page names. curl does not fail on an error."""

import json
import re

from disks import USER
from reader import after
from reader import before

CURL = "curl -sS --unix-socket /run/muster/agent.sock"
STREAM = "cursor=cache"
HOLD = "hold=1"


def answers(page):
    return [json.loads(line) for line in page.output.splitlines() if line.startswith("{")]


@after("api()")
def lists_the_members(page):
    assert re.findall(r"(web-\d) alive", page.output) == ["web-1", "web-2", "web-3"], page.output


@after("tag=role=web|db")
def selects_the_tagged_member(page):
    selected, member = answers(page)
    assert [each["name"] for each in selected["members"]] == ["web-1"], selected
    assert member["name"] == "web-2", member


@after("db-9")
def fails_as_shown(page):
    error = {"code": "not_found", "cause": "no_such_member",
             "message": "no member named 'db-9'",
             "hint": "list the names with 'muster members'"}
    assert answers(page) == [{"error": error}], page.output


@after("index=$version")
def answers_after_the_wait(page):
    assert len(answers(page)[0]["members"]) == 3, page.output
    tag = page.web1.run(f"{CURL} -o /dev/null -w '%header{{etag}}' http://muster/v1/members/web-1")
    page.web1.expect(f"{CURL} -w '%{{http_code}}' -H 'If-None-Match: {tag.strip()}' "
                     "http://muster/v1/members/web-1", "304")


@before("/v1/user-events")
def the_stream_is_open(page):
    page.job(STREAM, page.web1).expect('"new_cursor":true')


@after("/v1/user-events")
def the_reader_gets_the_event(page):
    assert answers(page)[0]["received"] == 3, page.output
    page.job(STREAM, page.web1).expect('"payload":"user:7"')


@after("queries?name=version")
def the_stream_of_queries_is_open(page):
    page.job("queries?name=version").expect('{"type":"hello"')


@after("> openapi.json")
def the_package_has_the_same_file(page):
    page.web1.run(f"cmp /home/{USER}/openapi.json /usr/share/doc/muster/manual/openapi.json")


@before("update=1")
def the_service_is_up(page):
    page.web2.expect("muster services shop --status up", "10.0.1.11:8080")


@after("update=1")
def the_service_ends_with_its_connection(page):
    page.web2.expect("muster services shop --status draining", "10.0.1.11:8080")
    page.job(HOLD, page.web1).stop()
    page.web2.expect("muster services shop --status down", "10.0.1.11:8080")
