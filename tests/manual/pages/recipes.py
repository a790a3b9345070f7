"""The recipes have their effects. The hosts stand in for pods and containers."""

import json
import os
import re
import shlex
import subprocess
import tempfile

from disks import USER
from reader import after
from reader import before

PACKAGES = ["python3-yaml"]
TOP = os.path.abspath(f"{os.path.dirname(__file__)}/../../..")
CONFIG = "cat /etc/shop/config.json"
UNIT = "muster-events@shop-config"
NODE = "pgrep --full '^node /srv/shop/server.mjs'"


def prepare(page):
    with tempfile.TemporaryDirectory() as folder:
        client = subprocess.check_output([f"{TOP}/tools/examples/pack", folder], text=True)
        for host in page.hosts:
            host.copy_in(client.splitlines()[0], f"/home/{USER}")


# ---- one configuration ----

def send(page, text):
    page.web1.run(f"muster send shop.config {shlex.quote(text)} --key main --retain --wait all")


def set_up_again(host):
    host.run(f"systemctl stop {UNIT} muster; rm -r /var/lib/muster /etc/shop; "
             "systemctl start muster")


@after(CONFIG)
def all_hosts_follow_the_value(page):
    assert page.output.count('{"greeting": "Hello"}') == 3, page.output
    send(page, "{no JSON")
    for host in page.hosts:
        host.expect(f"journalctl --unit {UNIT}", "the new value is refused")
        assert "Hello" in host.run(CONFIG)
    send(page, '{"greeting": "Hi"}')
    for host in page.hosts:
        host.expect(CONFIG, "Hi")


@after(CONFIG)
def new_hosts_get_the_value(page):
    set_up_again(page.web2)
    page.web2.run(f"systemctl start {UNIT}")
    page.web2.expect("test -d /etc/shop && ! test -e /etc/shop/config.json")
    page.web2.expect("muster join 10.0.1.11")
    page.web2.expect(CONFIG, "Hi")

    set_up_again(page.web3)
    page.web3.expect("muster join 10.0.1.11")
    page.web3.expect("muster retained", "Hi")
    page.web3.run(f"systemctl start {UNIT}")
    page.web3.expect(CONFIG, "Hi")


# ---- Node.js ----

def all_list_each_other(hosts):
    nodes = json.dumps({"nodes": [f"{host.address}:3000" for host in hosts]}).replace(" ", "")
    for host in hosts:
        host.expect("curl -fsS http://127.0.0.1:3000/", nodes)


@after("curl -fsS http://127.0.0.1:3000/")
def only_the_isolated_node_ends(page):
    all_list_each_other(page.hosts)
    others = page.hosts[:2]
    processes = [host.run(NODE) for host in others]
    page.web3.run("ip link set eth0 down")
    page.web3.expect("journalctl --unit shop", "status=5")
    page.web3.expect("systemctl show --property SubState shop", "start-pre")
    page.web3.run(f"! {NODE}")
    all_list_each_other(others)
    page.web3.run("ip link set eth0 up")
    all_list_each_other(page.hosts)
    assert [host.run(NODE) for host in others] == processes


# ---- containers ----

def documents(page, name):
    script = "import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(sys.stdin))))"
    return json.loads(page.web1.run(f"python3 -c '{script}' </home/{USER}/{name}"))


def image(word):
    """What the Dockerfile says after this word."""
    with open(f"{TOP}/tools/debian/Dockerfile", encoding="utf-8") as opened:
        return " ".join(re.findall(rf"^{word} (.*)", opened.read(), re.MULTILINE))


def as_in_the_image(container, groups=""):
    """Returns the start of a command that runs a program with the user and variables there."""
    assert container["image"].startswith("muster:")
    assert not {"command", "args", "entrypoint", "env", "environment", "user"} & set(container)
    return (f"setpriv --reuid {image('USER')} --regid {image('USER')} "
            f"{f'--groups {groups}' if groups else '--clear-groups'} env -i PATH=/usr/bin "
            f"{image('ENV')}")


def empty(page):
    """Leaves nothing of the last cluster. A web server stands in for nginx."""
    for host in page.hosts:
        host.run(f"systemctl stop shop {UNIT} muster agent web; "
                 "rm -rf /var/lib/muster /run/muster /etc/muster; mkdir /etc/muster && "
                 "systemd-run --unit web python3 -m http.server 80")


def start_agent(host, prefix):
    host.run(f"systemd-run --unit agent {prefix} {shlex.join(json.loads(image('CMD')))}")


def mount(host, folder, name, text):
    """As Kubernetes shows a key of a ConfigMap or a Secret."""
    host.write(f"{folder}/..data/{name}", text)
    host.run(f"ln -s ..data/{name} {folder}/{name}")


@before("kubectl apply")
def the_pods_form_a_cluster(page):
    config, service, pods = documents(page, "muster.yaml")
    pod = pods["spec"]["template"]["spec"]
    (init,), (agent, program) = pod["initContainers"], pod["containers"]
    group, = pod["securityContext"]["supplementalGroups"]
    prefix = as_in_the_image(agent, group)
    key = page.web1.run("muster keygen --quiet")
    empty(page)
    for host in page.hosts:
        host.write("/etc/hosts", "".join(f"{each.address} {service['metadata']['name']}\n"
                                         for each in page.hosts), append=True)
        mount(host, "/etc/muster", "muster.toml", config["data"]["muster.toml"])
        mount(host, "/key", "keys", key)
        host.run("mkdir /var/lib/muster && mkdir -m 777 /run/muster")
        host.run(shlex.join(init["command"]))
        start_agent(host, prefix)
    for host in page.hosts:
        host.expect(f"{prefix} muster services web --status up --expect 3")
        host.expect(f"{prefix} muster status", "on, key")
        for probe in agent["livenessProbe"]["httpGet"], agent["readinessProbe"]["httpGet"]:
            page.web1.expect(f"curl -fsS http://{host.address}:{probe['port']}{probe['path']}")
    assert "200" not in page.web1.run(
        "curl -so /dev/null -w '%{http_code}' http://10.0.1.12:7980/v1/members")
    variables = " ".join(f"{each['name']}={each['value']}" for each in program["env"])
    page.web1.run(f"setpriv --reuid 4711 --regid 4711 --groups {group} env {variables} "
                  "muster send hello --wait all")

    member = "muster member web-3 -o json | jq -r '.id, .status'"
    identity = page.web1.run(member).split()[0]
    page.web3.run("systemctl stop agent")
    page.web1.expect(member, f"{identity}\nleft")
    page.web3.run(shlex.join(init["command"]))
    start_agent(page.web3, prefix)
    page.web1.expect(member, f"{identity}\nalive")


@before("docker compose up")
def the_containers_form_a_cluster(page):
    compose, = documents(page, "compose.yaml")
    agents = {host: compose["services"][host.name] for host in page.hosts}
    prefixes = {host: as_in_the_image(agent) for host, agent in agents.items()}
    empty(page)
    for host, agent in agents.items():
        assert agent["hostname"] == host.name
        config, = agent["configs"]
        host.write(config["target"], compose["configs"][config["source"]]["content"])
        host.run("install --directory --owner muster --group muster /var/lib/muster")
        start_agent(host, prefixes[host])
    for host, agent in agents.items():
        host.expect(f"{prefixes[host]} muster services web --status up --expect 3")
        host.expect(f"{prefixes[host]} {shlex.join(agent['healthcheck']['test'][1:])}")
        host.expect("curl -fsS http://127.0.0.1:7980/v1/services", "10.0.1.13:80")
    page.web3.run("systemctl stop web")
    page.web1.expect(f"{prefixes[page.web1]} muster services --status down -o wide", "web-3")
