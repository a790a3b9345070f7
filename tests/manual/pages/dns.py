"""A service to look up. tests/system/dns runs the settings of the resolvers and of HAProxy."""

from reader import after


def prepare(page):
    page.web2.run("mkdir /srv/web && hostname >/srv/web/index.html && systemd-run muster run "
                  "--service web:8080 -- python3 -m http.server 8080 --directory /srv/web")
    page.web1.expect("muster services web --status up --expect 1")


@after("dig @127.0.0.1")
def dig_finds_it(page):
    for line in "10.0.1.12", "1 1 8080 web-2.node.muster.internal.":
        assert line in page.output.splitlines(), page.output


@after("curl -fsS http://127.0.0.1/")
def nginx_finds_it(page):
    assert "web-2" in page.output, page.output
