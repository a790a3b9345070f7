"""web-3 stands behind a NAT. Then the hosts stand in for pods, with three kinds of volume and IPv6.

tests/system/containers runs the recipes on real engines, but has neither these volumes nor IPv6.
"""

import dataclasses
import json
import os
import re
import shlex

from disks import USER
from reader import after, before

PACKAGES = ["python3-yaml"]
TOP = os.path.abspath(f"{os.path.dirname(__file__)}/../../..")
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
    remove_the_nat(page)


def remove_the_nat(page):
    """The pods use the hosts' own addresses."""
    page.web3.run("systemctl stop muster && nft delete table ip outer")
    for host in page.hosts:
        host.run("ip route del 192.0.2.7")


# ---- Kubernetes and Compose ----

def documents(page, name):
    script = "import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(sys.stdin))))"
    return json.loads(page.web1.run(f"python3 -c '{script}' </home/{USER}/{name}"))


def dockerfile(pattern):
    with open(f"{TOP}/tools/debian/Dockerfile", encoding="utf-8") as opened:
        found, = re.findall(pattern, opened.read(), re.MULTILINE)
    return found


@dataclasses.dataclass
class Image:
    uid: int
    gid: int
    command: list
    variables: list
    volumes: list


MUSTER = Image(int(dockerfile(r"^USER (.*)")), int(dockerfile(r"useradd .*--gid (\d+)")),
               json.loads(dockerfile(r"^CMD (.*)")), dockerfile(r"^ENV (.*)").split(),
               dockerfile(r"^VOLUME (.*)").split())
# A web server stands in for nginx, with the user and the port of that image.
IMAGES = {"muster": MUSTER,
          "nginxinc/nginx-unprivileged": Image(
              101, 101, "python3 -m http.server --bind :: 8080".split(), [], [])}
USERS = {"passwd": f"root:x:0:0::/root:\nmuster:x:{MUSTER.uid}:{MUSTER.gid}::/var/lib/muster:\n",
         "group": f"root:x:0:\nusers:x:100:\nmuster:x:{MUSTER.gid}:\n"}


def image_of(container):
    return IMAGES[container["image"].partition(":")[0]]


def inside(image, mounts, command=None, group=None, variables=()):
    """A command line for a container without privileges. `mounts` maps its paths to the host's."""
    assert image.uid != 0
    assert set(image.volumes) <= set(mounts), "the engine would add a volume that it later deletes"
    mounts = {**{f"/etc/{name}": f"/node/{name}" for name in USERS}, **mounts}
    script = "".join(f"[ -e {path} ] || mkdir -p {path}; mount --bind {source} {path}; "
                     for path, source in mounts.items())
    return shlex.join([
        "unshare", "--mount", "sh", "-ec", f'{script}umask 022; cd /; exec "$@"', "sh",
        "setpriv", f"--reuid={image.uid}", f"--regid={image.gid}", f"--groups={group or image.gid}",
        "--no-new-privs", "--bounding-set=-all", "env", "-i", "PATH=/usr/bin", *image.variables,
        *variables, *(command or image.command)])


def start(host, name, command_line):
    """Runs it in the background. The file hides the command from systemd's own expansions."""
    host.write(f"/node/{name}.sh", f"exec {command_line}\n")
    host.run(f"systemd-run --unit {name} sh /node/{name}.sh")


def stop(host, *names):
    host.run(f"systemctl stop {' '.join(names)}; systemctl reset-failed")


def empty(page):
    """Leaves nothing of the last cluster."""
    for host in page.hosts:
        stop(host, "muster", "in-muster", "in-web")
        host.run("rm -rf /node /var/lib/muster /run/muster /etc/muster")
        for name, text in USERS.items():
            host.write(f"/node/{name}", text)


class Pod:
    """Does the kubelet's work for a pod. Its persistent volume is /node/data."""

    def __init__(self, host, spec, files, has_fs_group):
        self.host, self.spec, self.files, self.has_fs_group = host, spec, files, has_fs_group
        self.address = host.address
        self.group = spec["securityContext"]["fsGroup"]
        self.containers = {each["name"]: each for each in spec["containers"]}

    def start(self):
        for volume in self.spec["volumes"]:
            self._make(volume)
        if self.has_fs_group:  # also at a second start: a CSI driver can ignore the policy
            self._apply_fs_group("/node/data", "rw")
        for container in self.spec["initContainers"]:
            self.host.run(self._command_line(container, container["command"]))
        for name, container in self.containers.items():
            start(self.host, f"in-{name}", self._command_line(container, container.get("command")))

    def stop(self):
        stop(self.host, *(f"in-{name}" for name in self.containers))

    def expect(self, name, command, text=""):
        """As `kubectl exec`."""
        return self.host.expect(self._command_line(self.containers[name], ["sh", "-c", command]),
                                text)

    def _make(self, volume):
        folder = f"/node/{volume['name']}"
        self.host.run(f"rm -rf {folder} && mkdir -m 777 {folder}")
        if "emptyDir" in volume:
            self._apply_fs_group(folder, "rw")
            return
        source, = (volume[kind] for kind in ("configMap", "secret") if kind in volume)
        for name, text in self.files[source.get("name") or source["secretName"]].items():
            self.host.write(f"{folder}/..data/{name}", text)
            self.host.run(f"cd {folder} && ln -s ..data/{name} . && "
                          f"chmod {source.get('defaultMode', 0o644):o} {name}")
        self._apply_fs_group(folder, "r")

    def _apply_fs_group(self, folder, rights):
        self.host.run(f"chgrp -hR {self.group} {folder} && chmod -R ug+{rights} {folder} && "
                      f"find {folder} -type d -exec chmod ug+x,g+s {{}} +")

    def _value_of(self, variable):
        if "value" in variable:
            return variable["value"]
        assert variable["valueFrom"] == {"fieldRef": {"fieldPath": "status.podIP"}}
        return self.address.strip("[]")

    def _command_line(self, container, command):
        mounts = {}
        for mount in container["volumeMounts"]:
            source = f"/node/{mount['name']}/{mount.get('subPath', '')}"
            self.host.run(f"test -d {source}")  # else the kubelet would create it, for root
            mounts[mount["mountPath"]] = source
        variables = [f"{each['name']}={self._value_of(each)}" for each in container.get("env", ())]
        return inside(image_of(container), mounts, command, self.group, variables)


def assert_restricted(spec):
    """The Pod Security level "restricted", and no other setting that `Pod` would ignore."""
    context = spec["securityContext"]
    assert set(spec) == {"securityContext", "initContainers", "containers", "volumes"}
    assert set(context) == {"runAsNonRoot", "seccompProfile", "fsGroup", "fsGroupChangePolicy"}
    assert context["runAsNonRoot"] and context["seccompProfile"] == {"type": "RuntimeDefault"}
    for container in spec["initContainers"] + spec["containers"]:
        assert container["securityContext"] == {"allowPrivilegeEscalation": False,
                                                "capabilities": {"drop": ["ALL"]}}


def make_volumes(page, key):
    """Returns the id of the member whose data is on the third volume."""
    page.web1.run("mkdir -m 777 /node/data")  # kind, k3s and minikube
    page.web2.run("mkdir -m 755 /node/data && mkdir -m 700 /node/data/lost+found")  # CSI
    # An agent with the user of all earlier images has used the whole volume.
    page.web3.run("mkdir -m 755 /node/data && cd /node/data && umask 077 && mkdir lost+found && "
                  f"echo {shlex.quote(key)} >keys && chown 100:101 . keys")
    earlier = dataclasses.replace(MUSTER, uid=100, gid=101)
    mounts = {"/var/lib/muster": "/node/data"}
    start(page.web3, "in-muster", inside(earlier, mounts))
    member = page.web3.expect(inside(earlier, mounts, "muster member web-3 -o json".split()))
    stop(page.web3, "in-muster")
    return json.loads(member)["id"]


def expect_a_cluster(page, pods):
    """Returns the ids of its members, and its key."""
    for pod in pods:
        pod.expect("muster", "muster services web --status up --expect 3")
        agent = pod.containers["muster"]
        for probe in agent["livenessProbe"]["httpGet"], agent["readinessProbe"]["httpGet"]:
            page.web1.expect(f"curl -fsS http://{pod.address}:{probe['port']}{probe['path']}")
    ids = [pod.expect("muster", f"muster member {pod.host.name} -o json | jq -er .id")
           for pod in pods]
    key, = {pod.expect("muster", "muster status | grep Encryption", "on, key") for pod in pods}
    return ids, key


@before("kubectl apply")
def the_pods_form_a_cluster(page):
    config, service, stateful_set = documents(page, "muster.yaml")
    spec = stateful_set["spec"]["template"]["spec"]
    assert_restricted(spec)
    assert MUSTER.uid == int(dockerfile(r"useradd .*--uid (\d+)"))
    secret = {"keys": page.web1.run("muster keygen --quiet")}
    files = {config["metadata"]["name"]: config["data"], "muster-key": secret}
    empty(page)
    earlier_id = make_volumes(page, secret["keys"])
    pods = [Pod(host, spec, files, has_fs_group=host is not page.web1) for host in page.hosts]
    for pod in pods:
        pod.host.write("/etc/hosts", "".join(f"{each.address} {service['metadata']['name']}\n"
                                             for each in page.hosts), append=True)
        pod.start()
    ids, key = expect_a_cluster(page, pods)
    assert ids[2] == earlier_id
    for ip in "10.0.1.12", "127.0.0.1":  # a sidecar proxy connects from a local address
        assert "200" not in page.web1.run(
            f"curl -so /dev/null -w '%{{http_code}}' http://{ip}:7980/v1/members")
    pods[0].expect("web", "muster send hello --wait all")
    pods[0].expect("web", "! muster leave", "'operate' permission")

    rotate_while_scaled_down(page, pods, secret, ids, key)
    start_anew_with_ipv6(page, pods, service["metadata"]["name"])


def rotate_while_scaled_down(page, pods, secret, ids, old_key):
    pods[2].stop()
    pods[0].expect("muster", "muster members --status left", "web-3")
    pods[0].expect("muster", "muster keys rotate")
    # The keys on its volume are newer than the secret, so they must stay.
    pods[1].stop()
    pods[1].start()
    pods[1].expect("muster", "muster send hello --wait all", "2 of 2")
    secret["keys"] = page.web1.run("cat /node/data/agent/keys")
    pods[2].start()
    same_ids, key = expect_a_cluster(page, pods)
    assert same_ids == ids and key != old_key
    for pod in pods:
        pod.stop()
    for pod in pods:
        pod.start()
    assert expect_a_cluster(page, pods) == (ids, key)


def start_anew_with_ipv6(page, pods, service):
    ips = [f"fd01::{number}" for number in range(1, len(pods) + 1)]
    for pod, ip in zip(pods, ips, strict=True):
        pod.stop()
        pod.address = f"[{ip}]"
        pod.host.run(f"rm -r /node/data && mkdir -m 777 /node/data && "
                     f"ip address add {ip}/64 dev eth0 nodad")
        names = pod.host.run(f"grep -v ' {service}$' /etc/hosts")
        pod.host.write("/etc/hosts", names + "".join(f"\n{each} {service}\n" for each in ips))
    for pod in pods:
        pod.start()
    expect_a_cluster(page, pods)
    pods[0].expect("muster", "muster members", "[fd01::3]:7946")


@before("docker compose up")
def the_settings_of_the_agents_are_valid(page):
    compose, = documents(page, "compose.yaml")
    page.web1.write("/node/compose.toml", compose["configs"]["muster"]["content"])
    page.web1.run("muster config check /node/compose.toml")
