"""The key and the tokens take effect, and the rows of the table of rights hold."""

from reader import after, before

API = "curl -sS --cacert tls.crt -o /dev/null -w '%{http_code}' https://10.0.1.11:7980"


def code(host, path, token="", method="GET"):
    header = f' -H "Authorization: Bearer $(cat {token}.token)"' * bool(token)
    return host.type(f"{API}{path} -X {method}{header}")[1].strip()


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


@after("SSL_CERT_FILE")
def rights_over_tcp(page):
    assert code(page.web2, "/v1/members") == "403"
    assert code(page.web2, "/v1/health/live") == "200"
    assert code(page.web2, "/v1/doctor", "read", "POST") == "403"
    assert code(page.web1, "/v1/members") == "200"
    assert code(page.web1, "/v1/doctor", method="POST") == "403"
    assert code(page.web1, "/v1/reload", "operate", "POST") == "200"


@after("/^operate /d")
def the_token_is_withdrawn(page):
    assert code(page.web1, "/v1/members", "operate") == "403"
    assert code(page.web2, "/v1/members", "read") == "200"


def finish(page):
    """The rights on the sockets."""
    assert page.web1.type("muster members")[0] == 6
    member = "sudo -u nobody -g muster muster --agent /run/muster/agent.sock"
    assert page.web1.type(f"{member} send cache.drop")[0] == 0
    assert page.web1.type(f"{member} tags set a=b")[0] == 6
    assert page.web1.type(f"{member}.read-only members")[0] == 0
    assert page.web1.type(f"{member}.read-only send cache.drop")[0] == 6
