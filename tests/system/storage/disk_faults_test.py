"""The data directory on a disk that loses its cache, is full or is frozen (src/manual/files.md)."""

import contextlib
import json
import subprocess
from pathlib import Path

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import until

# Without a sync, the kernel writes a page after 30 s.
BEFORE_THE_KERNEL = 20


def after_a_power_cut(host: Host) -> dict[str, bytes]:
    """The files on a copy of the device, which lacks whatever is only in the page cache."""
    copy = f"{host.data}.copy"
    with contextlib.suppress(subprocess.CalledProcessError):  # it changed during the copy
        sh(f"mkdir -p {copy}; cp {host.data}.image {copy}.image\n"
           f"mount -o loop {copy}.image {copy}")
        try:
            return {each.name: each.read_bytes() for each in Path(copy).iterdir() if each.is_file()}
        except OSError:
            pass
        finally:
            sh(f"umount -l {copy}; rm {copy}.image")
    return {}


def until_the_journal_is_closed(host: Host) -> None:
    """Until the first event, the database is closed and has no log."""
    until(lambda: [each.name for each in Path(host.data).glob("events.db*")], ["events.db"])


def fill_disk(host: Host) -> None:
    sh(f"sync -f {host.data}; cd {host.data}\n"
       "for size in 1M 1k; do dd if=/dev/zero of=filler$size bs=$size 2>/dev/null || sync -f ."
       "; done")


def read_events(host: Host, cursor: str, flags: str = "", payloads: tuple[str, ...] = ()) -> None:
    """Runs a reader until its cursor exists and it has printed these payloads."""
    reader = host.spawn(*host.command(f"events --cursor {cursor} {flags} -o jsonl"))
    until(lambda: bool(host.get(f"/v1/cursors?name={cursor}")["cursors"]))
    until(lambda: [each for each in payloads if f'"payload":"{each}"' not in host.log()], [])
    reader.terminate()
    reader.wait(DEADLINE)


def waits_for_a_thaw(host: Host) -> list[str]:
    """For each such thread, the number of its system call; -1 is a page fault."""
    return [read(f"{task}/syscall").split()[0]
            for task in Path(f"/proc/{host.agent.pid}/task").iterdir()
            if "State:\tD" in read(f"{task}/status")]


class DiskFaultsTest(RackTest):
    def add_with_disk(self) -> Host:
        host: Host = self.rack.add()
        sh(f"mkdir {host.data}; mkfs.ext4 -q -m0 {host.data}.image 16M >/dev/null\n"
           f"mount -o loop {host.data}.image {host.data}; rmdir {host.data}/lost+found")
        self.addCleanup(sh, f"umount -l {host.data}")
        return host

    @timing.test(limit=2)
    def test_each_acknowledged_change_is_synced_to_the_block_device(self) -> None:
        hosts = [self.add_with_disk(), self.add_with_disk()]
        for host in hosts:
            host.start()
        meet(hosts)
        sender, other = hosts

        def reaches(host: Host, file: str, text: str) -> None:
            until(lambda: (text, any(text.encode() in content for name, content in
                                     after_a_power_cut(host).items() if name.startswith(file))),
                  (text, True), BEFORE_THE_KERNEL)

        sender.succeeds("send config kept-value --key k --retain --wait all")
        for host in hosts:
            reaches(host, "events.db", "kept-value")
        read_events(sender, "kept-cursor")
        reaches(sender, "events.db", "kept-cursor")
        sender.succeeds("tags set role=kept-tag")
        reaches(sender, "identity", "kept-tag")
        reaches(other, "history.jsonl", "kept-tag")
        sender.ask("PUT", "/v1/services/kept-service:80", {})
        reaches(sender, "services.json", "kept-service")

    def test_a_disk_without_free_inodes_is_reported_as_full(self) -> None:
        host = self.rack.add()
        sh(f"mkdir {host.data}; mount -t tmpfs -o nr_inodes=60,mode=700 none {host.data}")
        self.addCleanup(sh, f"umount -l {host.data}")
        host.start()
        until_the_journal_is_closed(host)
        sh(f"for n in $(seq 60); do touch {host.data}/filler$n 2>/dev/null || true; done")
        self.assertRegex(host.muster("send config 1 --key k --retain"),
                         "^0 .*events.db: No space left .*df -i")
        sh(f"rm {host.data}/filler*")
        until(lambda: host.get("/v1/status")["data_folder"]["error"], None)

    def test_a_start_on_a_full_disk_skips_no_event_of_a_cursor(self) -> None:
        sender, host = self.rack.add(), self.add_with_disk()
        sender.start()
        host.start()
        meet([sender, host])
        read_events(host, "audit", "--type user")
        sender.succeeds("send row stored --wait all")
        until(lambda: b"stored" in after_a_power_cut(host).get("events.db-wal", b""))
        host.kill()
        sender.succeeds("send row missed")
        # A power cut also loses the index of the write-ahead log.
        sh(f"rm {host.data}/*-shm")
        fill_disk(host)
        host.start()
        file = f"{host.data}.events"
        host.spawn("sh", "-c", f'exec "$@" >{file}', "-",
                   *host.command("events --type user --cursor audit -o jsonl"))

        def seen() -> list[str]:
            return [json.loads(line).get("payload") for line in read(file).split("\n")[:-1]]

        until(seen, ["stored", "missed"])
        host.says("status", 0, "No space left")
        sh(f"rm {host.data}/filler*")
        sender.succeeds("send row later")
        until(seen, ["stored", "missed", "later"])
        until(lambda: host.get("/v1/status")["data_folder"]["error"], None)

    def test_a_host_that_joins_with_a_full_disk_expects_its_peer_after_a_crash(self) -> None:
        peer, host = self.rack.add(), self.add_with_disk()
        host.flags = ["--datastore=none"]  # without `join`, only the disk leads to the peer
        peer.start()
        host.start()
        until_the_journal_is_closed(host)  # which frees the space of its log
        fill_disk(host)
        self.assertIn("No space left", host.muster("tags set role=web"))
        host.succeeds(f"join {peer.ip}")
        until(lambda: f"peer {peer.ip}".encode() in after_a_power_cut(host).get("identity", b""))
        host.power_off()
        host.start()
        self.assertTrue(host.get("/v1/members").get("warning"))
        host.drop()
        meet([peer, host])

    def test_a_full_disk_does_not_get_a_new_cluster_name_without_the_old_one(self) -> None:
        peer, host = self.rack.add("--cluster=new"), self.add_with_disk()
        host.flags = ["--datastore=none"]
        peer.start()
        host.start()
        host.stop()
        fill_disk(host)
        host.flags += ["--cluster=new", f"--join={peer.ip}"]
        host.start()
        meet([peer, host])
        host.stop()
        self.assertFalse(Path(f"{host.data}/cluster.json").exists())
        self.assertIn("\ncluster default\n", read(f"{host.data}/identity"))

    def test_no_thread_waits_for_a_frozen_disk_in_a_page_fault(self) -> None:
        host = self.add_with_disk()
        host.flags.append("--datastore=none")  # no transaction may run when the freeze begins
        host.start()
        host.succeeds("send row before")
        sh(f"fsfreeze -f {host.data}")
        try:
            host.succeeds("send row frozen")
            until(lambda: bool(waits_for_a_thaw(host)))
            assert "-1" not in waits_for_a_thaw(host)
        finally:
            sh(f"fsfreeze -u {host.data}")

    def test_an_upgraded_agent_responds_although_the_disk_freezes_as_it_starts(self) -> None:
        sender, host = self.rack.add(), self.add_with_disk()
        link = Path(f"{host.data}.program")
        link.symlink_to(host.program)
        host.program = str(link)
        host.flags += [f"--log-file={host.data}/log", "--socket-group=0"]
        sender.start()
        host.start()
        meet([sender, host])
        read_events(host, "audit", "--type user")
        sender.succeeds("send config kept --key k --retain --wait all")
        link.unlink()
        link.write_text(f'#!/bin/sh\n[ "$MUSTER_HANDOVER" = trial ] || fsfreeze -f {host.data}\n'
                        f'exec {self.rack.program} "$@"\n')
        link.chmod(0o755)

        def values() -> list[str]:
            return [each["payload"] for each in host.get("/v1/retained")["events"]]

        try:
            host.succeeds("restart")
            host.says("status", 0, "the disk is not responding")
            meet([sender, host])
            sender.succeeds("send row frozen --wait all")
            until(values, ["kept"])
        finally:
            sh(f"fsfreeze -u {host.data}")
        until(lambda: host.get("/v1/status")["data_folder"]["error"], None)
        read_events(host, "audit", "--type user", ("kept", "frozen"))
        host.says("events --type user --cursor audit --timeout 200ms", 4)
