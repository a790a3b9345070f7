"""The tokens take effect, and the table of permissions is correct."""

from reader import after

API = "curl -sS --cacert tls.crt -o /dev/null -w '%{http_code}' https://10.0.1.11:7980"


def code(host, path, token="", method="GET"):
    header = f' -H "Authorization: Bearer $(cat {token}.token)"' * bool(token)
    return host.type(f"{API}{path} -X {method}{header}")[1].strip()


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
