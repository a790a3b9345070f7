"""After each change, all hosts have one key: a new one."""

from reader import after

KEYS = "/var/lib/muster/keys"
seen = []


def the_key(page):
    for host in page.hosts:
        host.expect("muster members --status 'alive!' --expect 3")
    keys = {host.run(f"grep -v '^#' {KEYS}").strip() for host in page.hosts}
    assert len(keys) == 1 and len(min(keys).split()) == 1, keys
    return min(keys)


def prepare(page):
    seen.append(page.web1.run("muster keygen").strip())
    for host in page.hosts:
        host.run(f"echo {seen[0]} | install -o muster -m 600 /dev/stdin {KEYS}")
        host.run("muster restart >/dev/null 2>&1 &")
    for host in page.hosts:
        host.expect("muster status", "on, key")
    assert the_key(page) == seen[0]


@after("keys rotate")
def the_key_is_new(page):
    assert the_key(page) != seen[0]


@after("keys replace")
def names_the_last_host(page):
    assert "web-3" in page.output, page.output


@after("keys replace", nth=2)
def all_have_the_given_key(page):
    assert "done" in page.output, page.output
    assert the_key(page) == page.web1.type("cat new.key")[1].strip()


def finish(page):
    """A host that was cut off comes back with the key file of a member."""
    page.web3.run(f"echo {seen[0]} >{KEYS} && muster reload")
    page.web1.expect("muster members --status failed -o name", "web-3")
    page.web3.expect("muster status", "uses the key")
    page.web3.write(KEYS, page.web1.run(f"cat {KEYS}"))
    page.web3.run("muster reload")
    assert the_key(page) != seen[0]
