"""Requests go through nginx to the hosts that are up."""

from reader import after
from reader import before
from reader import wait_for

NGINX = "http://127.0.0.1/"


def answers_come_from(page, url, *names):
    def answers():
        return set(page.web1.run(f"for i in 1 2 3 4 5 6; do curl -fsS {url} 2>&1; done",
                                 check=False).splitlines())
    wait_for(lambda: answers() == set(names), f"{url} is answered by {names}")


@after(f"curl -fsS {NGINX}")
def nginx_uses_both(page):
    answers_come_from(page, NGINX, "web-2", "web-3")


@before("cat /etc/nginx/web.servers")
def the_reader_takes_a_moment(page):
    page.web1.expect("! grep 10.0.1.13 /etc/nginx/web.servers")


@after("cat /etc/nginx/web.servers")
def nginx_uses_the_one_that_is_left(page):
    assert "server 10.0.1.12:8080;" in page.output, page.output
    assert page.output.split().count("web-2") == 4, page.output


@before("muster why web")
def the_stop_has_arrived(page):
    page.web1.expect("muster services web --member web-3", "stopped")


@after("muster why web")
def the_stop_is_explained(page):
    assert "web: 1 of 2 instances up" in page.output, page.output
    assert "stopped" in page.output and "web:8080 on web-3" in page.output, page.output


@after("systemctl start web")
def nginx_uses_it_again(page):
    answers_come_from(page, NGINX, "web-2", "web-3")


def finish(page):
    page.web3.run("ip link set eth0 down")
    page.web1.expect("! grep 10.0.1.13 /etc/nginx/web.servers")
    answers_come_from(page, NGINX, "web-2")
