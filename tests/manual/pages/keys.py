"""Enabling encryption causes no failure. After each change, all hosts have the same new key."""

from reader import after, before

KEYS = "/var/lib/muster/keys"
seen = []


def the_key(page):
    for host in page.hosts:
        host.expect("muster members --status 'alive!' --expect 3")
    keys = {host.run(f"grep -v '^#' {KEYS}").strip() for host in page.hosts}
    assert len(keys) == 1 and len(min(keys).split()) == 1, keys
    return min(keys)


@after("1i encryption")
def all_encrypt(page):
    for host in page.hosts:
        host.expect("muster status >/tmp/status && ! grep 'do not encrypt' /tmp/status")
        host.expect("muster status", "hosts without the key are accepted")


@after("grep Encryption")
def nobody_has_failed(page):
    assert "on, key" in page.output, page.output
    for host in page.hosts:
        host.expect("muster members --status 'alive!' --expect 3")
        history = host.run("muster history -o jsonl")
        assert "restarted" in history and "failed" not in history, history


@before("--key-file cluster.key")
def a_new_host_is_refused(page):
    page.web3.run("systemctl stop muster && rm /var/lib/muster/* && systemctl start muster")
    page.web3.expect("! muster join 10.0.1.11", "this agent has no key")


@after("--key-file cluster.key")
def the_new_host_is_a_member(page):
    page.web3.expect("muster members --status 'alive!' --expect 3")


@before("keys rotate")
def all_have_the_first_key(page):
    seen.append(page.web1.type("cat cluster.key")[1].strip())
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
