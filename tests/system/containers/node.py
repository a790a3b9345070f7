"""A host with real container engines, in its own namespaces and cgroups, with no route outside."""

import contextlib
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from tests.harness import agents
from tests.harness.rack import DEADLINE
from tests.harness.rack import read
from tests.harness.rack import until

HERE = Path(__file__).resolve().parent
NAMESPACES = "--user --cgroup --net --mount --uts --ipc --pid".split()


class Node(contextlib.ExitStack):
    """Closing it ends all its processes, and removes its files and cgroups."""

    def start(self) -> None:
        """Returns when Docker responds."""
        self._state = Path(tempfile.mkdtemp(prefix="muster-node-", dir="/tmp"))
        self.callback(shutil.rmtree, self._state)
        self._state.chmod(0o755)
        self._home = self._state / "home"
        self._home.mkdir()
        self._environment = {
            **{name: value for name, value in os.environ.items() if name.startswith("NODE_")},
            "NODE_STATE": str(self._state), "HOME": str(self._home),
            "PATH": f"/usr/sbin:/usr/bin:{os.environ['NODE_CONDA']}/bin"}
        joins = "".join(f"echo $$ >{group}/cgroup.procs; " for group in self._make_cgroups())
        self._in_cgroups = ["sh", "-ec", f'{joins}exec "$@"', "sh"]
        self._pid = self._make_namespaces()
        self.set_up("mounts", "network", "docker_engine")
        self.expect("docker version")

    def start_kubernetes(self, images: Path) -> None:
        self.set_up("api_server", "pod_runtime")
        self.expect("ctr version")
        self.run(f"ctr --namespace k8s.io images import {images}")
        self.expect("kubectl get --raw /readyz && kubectl get namespace default")
        self.set_up("kubernetes_node")
        self.expect("kubectl wait --for condition=Ready node/node && kubectl get sa default")

    def set_up(self, *steps: str) -> None:
        for step in steps:
            self.run(f"{HERE}/setup.sh {step}")

    def spawn(self, script: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [*self._in_cgroups, "nsenter", f"--target={self._pid}", *NAMESPACES,
             "bash", "-eo", "pipefail", "-c", f"cd\n{script}"], env=self._environment, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run(self, script: str, stdin: str = "") -> str:
        """Returns the standard output of a script, which must succeed."""
        process = self.spawn(script)
        output, errors = process.communicate(stdin, timeout=5 * DEADLINE)
        if process.returncode:
            raise agents.Failure(f"{script}\nexited with {process.returncode}:\n{output}{errors}")
        return output.strip()

    def expect(self, script: str, text: str = "") -> None:
        """Repeats a script until it succeeds and prints the text."""
        def fault() -> str:
            try:
                output = self.run(script)
            except agents.Failure as failure:
                return str(failure)
            return "" if text in output else f"{script} printed no '{text}': {output}"
        try:
            until(fault, "")
        except AssertionError:
            print(self.run('tail -n 8 "$NODE_STATE"/*.log'))
            raise

    def _make_cgroups(self) -> list[Path]:
        groups = []
        for line in read("/proc/self/cgroup").splitlines():
            _, kind, parent = line.split(":", 2)
            top = Path("/sys/fs/cgroup", kind.removeprefix("name=") or "unified")
            if not top.exists():
                continue
            group = top / parent.lstrip("/") / self._state.name
            group.mkdir()
            self.callback(_remove_cgroup, group)
            groups.append(group)
            if kind == "cpuset":
                for name in "cpuset.cpus", "cpuset.mems":
                    (group / name).write_text((group.parent / name).read_text())
            if "cpu" in kind.split(","):  # or the whole node would get the share of one process
                (group / "cpu.shares").write_text("4096")
        return groups

    def _make_namespaces(self) -> int:
        """Returns the ID of their first process, which reaps orphans by ignoring SIGCHLD."""
        outer = self.enter_context(subprocess.Popen(
            [*self._in_cgroups, "unshare", *NAMESPACES, "--kill-child", "--mount-proc",
             "sh", "-c", "echo && exec env --ignore-signal=CHLD cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert outer.stdout.readline(), "this machine does not allow the node's namespaces"
        for name in "uid_map", "gid_map":
            Path(f"/proc/{outer.pid}/{name}").write_text("0 0 65536")
        return int(read(f"/proc/{outer.pid}/task/{outer.pid}/children"))


def _remove_cgroup(group: Path) -> None:
    until(lambda: subprocess.run(["find", group, "-depth", "-type", "d", "-delete"],
                                 capture_output=True, text=True).stderr, "")
