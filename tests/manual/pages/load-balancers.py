"""Each feed follows the instances. The page continues the nginx tutorial."""

import os

import blocks
from reader import after
from reader import wait_for

TUTORIAL = os.path.join(os.path.dirname(__file__), "../../../src/manual/tutorial-nginx.md")
HAPROXY = "http://127.0.0.1:8000/"


def prepare(page):
    """Follows the tutorial until its feed runs, and starts a second service."""
    with open(TUTORIAL, encoding="utf-8") as opened:
        steps = [block for block in blocks.read(opened.read())[0] if block.needs_hosts]
    last, = (step for step in steps if "enable --now muster-feed@web" in step.text)
    for step in steps[:steps.index(last) + 1]:
        page.follow(step)
    page.web1.run("systemd-run muster run --service docs:8081 -- "
                  "python3 -m http.server 8081 --directory /usr/share/doc/muster")
    page.web1.expect("muster services docs --status up --expect 1")


def answers_come_from(page, url, *names):
    def answers():
        return set(page.web1.run(f"for i in 1 2 3 4 5 6; do curl -fsS {url} 2>&1; done",
                                 check=False).splitlines())
    wait_for(lambda: answers() == set(names), f"{url} is answered by {names}")


@after(f"curl -fsS {HAPROXY}")
def haproxy_follows_without_a_reload(page):
    answers_come_from(page, HAPROXY, "web-2", "web-3")

    def restart_web_2():
        page.web2.run("systemctl stop web")
        answers_come_from(page, HAPROXY, "web-3")
        page.web2.run("systemctl start web")
        answers_come_from(page, HAPROXY, "web-2", "web-3")

    workers = page.web1.run("pgrep --newest --exact haproxy")
    restart_web_2()
    weigh = ("curl -fsS --unix-socket /run/muster/agent.sock http://muster/v1/services/web:8080 "
             """-X PUT -d '{"weight": 7}'""")
    page.web3.run(weigh)
    page.web1.expect("echo show servers state | nc -NU /run/haproxy/admin.sock | cut -d' ' -f5,8",
                     "10.0.1.13 7")
    page.web1.expect("nginx -T", "10.0.1.13:8080 weight=7;")
    assert page.web1.run("pgrep --newest --exact haproxy") == workers


@after("muster feed prometheus")
def the_targets_have_labels(page):
    assert '"__meta_muster_member":"web-2"' in page.output, page.output


@after("muster feed hosts")
def the_hosts_file_has_the_names(page):
    page.web1.expect("cat /etc/dnsmasq.hosts/web", "10.0.1.12 web-2 web")


@after("muster feed /etc/muster/web.template")
def the_template_is_filled_in(page):
    assert "server 10.0.1.12:8080 weight=1;  # web-2" in page.output, page.output


@after("muster-feed@all")
def one_feed_follows_all_services(page):
    ask = "curl -s -H 'Host: docs.example.com' http://127.0.0.1:8088/"
    page.web1.run("systemctl restart muster-feed@all nginx; muster maintenance docs:8081")
    page.web1.expect(ask, "503")
    page.web1.run("muster maintenance docs:8081 --end")
    page.web1.expect(ask, "copyright")
    page.web1.run("! ls -a /etc/nginx/conf.d | grep before-feed")


@after("muster-feed@traefik")
def the_file_for_traefik_has_the_servers(page):
    page.web1.expect("cat /etc/traefik/dynamic/muster.toml", 'url = "http://10.0.1.12:8080"')
