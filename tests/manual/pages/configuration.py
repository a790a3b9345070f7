"""The examples have their effects, and settings.md says which changes need a restart."""

import os
import re
import shlex

from reader import CONFIG, after, before

SETTINGS = os.path.join(os.path.dirname(__file__), "../../../src/manual/settings.md")
SHOP_CONFIG = "cat /etc/shop/config.json"
UNIT = "muster-events@shop-config"


@after("sudo muster restart")
def the_example_is_in_use(page):
    for host in page.hosts:
        host.expect("muster members --tag role=web --status alive --expect 3")
        host.expect("muster status", "shop-prod")
    page.web1.expect("curl -fsS http://127.0.0.1:7980/v1/health/ready")
    page.web1.expect("muster services web --status down --count", "3")
    page.web1.expect("muster doctor; true", "the agent resolves")


@after("sudo muster reload")
def others_see_the_tag(page):
    page.web2.expect("muster members --tag zone=b -o name", "web-1")


@after("config show")
def names_the_origin(page):
    assert re.search(f'cluster = "shop-prod".*{CONFIG}', page.output), page.output


@before("enable --now muster-events@shop-config")
def no_host_joins_automatically(page):
    """A host that is set up again must be able to start its handler before it joins."""
    for host in page.hosts:
        host.run(f"sed -i '/^join = /d' {CONFIG} && muster restart")
        host.expect("muster members --status 'alive!' --expect 3")


def send(page, text):
    page.web1.run(f"muster send shop.config {shlex.quote(text)} --key main --retain --wait all")


def set_up_again(host):
    host.run(f"systemctl stop {UNIT} muster; rm -r /var/lib/muster /etc/shop; "
             "systemctl start muster")


@after(SHOP_CONFIG)
def all_hosts_follow_the_value(page):
    assert page.output.count('{"greeting": "Hello"}') == 3, page.output
    send(page, "{no JSON")
    for host in page.hosts:
        host.expect(f"journalctl --unit {UNIT}", "the new value is invalid")
        assert "Hello" in host.run(SHOP_CONFIG)
    send(page, '{"greeting": "Hi"}')
    for host in page.hosts:
        host.expect(SHOP_CONFIG, "Hi")


@after(SHOP_CONFIG)
def new_hosts_get_the_value(page):
    set_up_again(page.web2)
    page.web2.run(f"systemctl start {UNIT}")
    page.web2.expect("test -d /etc/shop && ! test -e /etc/shop/config.json")
    page.web2.expect("muster join 10.0.1.11")
    page.web2.expect(SHOP_CONFIG, "Hi")

    set_up_again(page.web3)
    page.web3.expect("muster join 10.0.1.11")
    page.web3.expect("muster retained", "Hi")
    page.web3.run(f"systemctl start {UNIT}")
    page.web3.expect(SHOP_CONFIG, "Hi")


@after(SHOP_CONFIG)
def the_handler_of_the_example_runs(page):
    page.web1.expect("muster members --status 'alive!' --expect 3")
    page.web3.power_off()
    page.web1.expect("journalctl -t muster-alert", "web-3")


def finish(page):
    """A reload asks for a restart for exactly the options for which settings.md says so."""
    values = {
        "name": '"other"', "cluster": '"other"', "tag": '["a=b"]', "max-members": "9",
        "min-members": "3", "bind": '"0.0.0.0:7000"', "advertise": '"10.0.1.12:7000"',
        "join": '["db-1"]', "join-timeout": '"1m"', "profile": '"wan"', "tolerance": '"9s"',
        "restart-grace": '"1s"', "on-isolation": '"exit"', "forget-after": '"1h"',
        "no-batch": "true", "key-file": '"/etc/muster/k"', "encryption": '"off"',
        "socket-group": '"root"', "http": '"127.0.0.1:7000"', "http-read": '"anyone"',
        "http-hosts": '["web-2"]',
        "http-tokens": '"/etc/muster/t"', "tls-cert": '"/etc/muster/c"',
        "tls-key": '"/etc/muster/k"', "dns": '"127.0.0.1:7000"', "dns-domain": '["consul"]',
        "dns-near-min": "2", "consul-http": '"127.0.0.1:8500"', "consul-datacenter": '"dc2"',
        "dns-ttl": '"5s"', "data-dir": '"/var/lib/muster/other"', "record-ttl": '"2h"',
        "datastore-file": '"/etc/muster/d"', "event-history": "2000",
        "event-history-bytes": '"2MiB"', "log-level": '"debug"', "log-format": '"json"',
        "log-file": '"/var/lib/muster/log"', "check-output": '"local"'}
    with open(SETTINGS, encoding="utf-8") as file:
        listed = re.findall(r"- Flag: `--([a-z-]+).*?- To apply a change: (\w+)", file.read(),
                            re.DOTALL)
    page.web2.write(CONFIG, "".join(f"{key} = {value}\n" for key, value in values.items()))
    said = page.web2.run("muster reload 2>&1")
    named = set(re.findall("the change to '(.*?)' requires", said)) - {"handler", "service"}
    # The unit sets the socket, so the file cannot change it.
    assert named | {"socket"} == {key for key, change in listed if change == "restart"}, said
