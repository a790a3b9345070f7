"""web-2 runs its agent as Docker would, in two ways. Then web-3 stands behind a NAT."""

import argparse
import shlex

from reader import after, before

NAT = """nft -f - <<END
table ip outer {
  chain in {
    type filter hook prerouting priority raw;
    ip daddr 192.0.2.7 ip daddr set 10.0.1.13
  }
  chain inside {
    type nat hook output priority -100;
    ip daddr 192.0.2.7 dnat to 10.0.1.13
  }
  chain out {
    type filter hook postrouting priority 0;
    oif eth0 ip saddr set 192.0.2.7
  }
}
END"""


def docker_run(page, inner_ip=""):
    """Replaces the agent of web-2 by that of the block's command."""
    parser = argparse.ArgumentParser()
    parser.add_argument("--detach", action="store_true")
    for flag in ("--name", "--restart", "--network", "--hostname", "--volume"):
        parser.add_argument(flag)
    for flag in ("--env", "--publish"):
        parser.add_argument(flag, action="append")
    given = parser.parse_args(shlex.split(page.block.text.replace("\\\n", ""))[2:-1])
    assert given.volume == "muster:/var/lib/muster"
    page.web2.run("systemctl stop muster container; systemctl reset-failed")
    page.web1.expect("muster members --status left", "web-2")
    command = ["env", *given.env, "muster", "agent", "--data-dir", "/var/lib/volume"]
    if given.network != "host":
        assert given.hostname == page.web2.name
        publish(page.web2, given.publish, inner_ip)
        command = ["nsenter", "--net=/run/netns/inner", *command]
    page.web2.run(f"systemd-run --unit container {shlex.join(command)}")
    page.web1.expect("muster members --status 'alive!'", "10.0.1.12:7946")
    page.web1.expect("muster send hello --wait all", "3 of 3")
    page.web2.expect("muster send hello --wait all --agent /var/lib/volume/agent.sock", "3 of 3")


def publish(host, ports, inner_ip):
    """The machine keeps the flows of an earlier container."""
    rules = ""
    for port in ports:
        outer, inner, protocol = port.replace("/", ":").split(":")
        rules += f"iif eth0 {protocol} dport {outer} dnat to {inner_ip}:{inner}; "
    host.run(f"""ip link del docker0; ip netns del inner; set -e
        ip netns add inner
        ip link add docker0 up type veth peer name eth0 netns inner
        ip address add 172.17.0.1/16 dev docker0
        nsenter --net=/run/netns/inner sh -ec 'ip link set lo up; ip link set eth0 up
            ip address add {inner_ip}/16 dev eth0; ip route add default via 172.17.0.1'
        unshare --mount-proc sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
        nft 'add table ip docker; flush table ip docker; table ip docker {{
            chain in {{ type nat hook prerouting priority -100; {rules} }}
            chain out {{ type nat hook postrouting priority 100; oif eth0 masquerade; }}; }}'""")


@before("--network host")
def the_container_has_the_network_of_its_host(page):
    docker_run(page)


@before("--publish")
def the_container_is_recreated_with_another_inner_address(page):
    docker_run(page, "172.17.0.2")
    docker_run(page, "172.17.0.3")


@before("advertise =")
def a_nat_is_set_up(page):
    for host in (page.web1, page.web2):
        host.run("ip route add 192.0.2.7 via 10.0.1.13")
    page.web3.run("ip route add 192.0.2.7 dev eth0")
    page.web3.run(NAT)


@after("muster doctor")
def events_pass_the_nat(page):
    page.web1.expect("muster members --status 'alive!'", "192.0.2.7:7946")
    for host in (page.web1, page.web3):
        host.expect("muster send hello --wait all", "3 of 3")
