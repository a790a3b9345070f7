"""Agents use a real Redis Cluster while its nodes fail and their hash slot migrates."""

import os
import signal
import subprocess

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import until

from tests.harness import timing

INDEX = "muster:presence:{default}"
# The user of the manual, with its addition for a Redis Cluster.
USER = ("--user muster on >secret ~muster:presence:* +@read +@write -@dangerous +select +eval "
        "+evalsha +time +asking")


class Node:
    """It never declares another node failed, so a failover happens only when a test orders it."""

    def __init__(self, host, ip, port, certificate):
        self.host, self.ip, self.port = host, ip, port
        self.address = f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}"
        folder = host.rack.folder
        flags = f"--port {port}"
        self.client = ["redis-cli", "-h", ip, "-p", str(port)]
        if certificate:
            flags = (f"--port 0 --tls-port {port} --tls-cluster yes --tls-auth-clients no "
                     f"--tls-cert-file {certificate} --tls-key-file {certificate} "
                     f"--tls-ca-cert-file {folder}/ca.pem")
            self.client += ["--tls", "--insecure"]
        self.process = host.spawn(f"{folder}/redis-server", "--save", "", *(
            f"{flags} {USER} --protected-mode no --dir {folder} --dbfilename {port}.rdb "
            f"--cluster-enabled yes --cluster-config-file {port}.conf --repl-diskless-sync-delay 0 "
            f"--cluster-node-timeout {10 * DEADLINE * 1000} --cluster-allow-replica-migration no"
        ).split())
        until(lambda: self.ask("PING"), "PONG")
        self.id = self.ask("CLUSTER MYID")

    def ask(self, line, *words):
        return subprocess.run([*self.host.namespace, *self.client, *line.split(), *words],
                              text=True, capture_output=True, timeout=DEADLINE).stdout.strip()

    def do(self, line, *words):
        assert (reply := self.ask(line, *words)) == "OK", (line, reply)

    def rows(self):
        return self.ask(f"KEYS {INDEX}:*").split()


class RedisClusterTest(RackTest):
    def start_cluster(self, count, ip=None, certificate=None):
        """The first node has all slots. The others are masters without slots."""
        os.symlink("/usr/bin/redis-check-rdb", f"{self.rack.folder}/redis-server")
        self.server = self.rack.add()
        nodes = [Node(self.server, ip or self.server.ip, 7000 + i, certificate)
                 for i in range(count)]
        nodes[0].do("CLUSTER ADDSLOTS", *map(str, range(16384)))
        for i, node in enumerate(nodes):
            node.do(f"CLUSTER SET-CONFIG-EPOCH {i + 1}")
        for node in nodes:
            for other in nodes[:nodes.index(node)]:
                node.do(f"CLUSTER MEET {other.ip} {other.port}")
        for node in nodes:
            until(lambda: "cluster_state:ok" in node.ask("CLUSTER INFO") and
                  all(other.id in node.ask("CLUSTER NODES") for other in nodes))
        self.slot = nodes[0].ask("CLUSTER KEYSLOT", INDEX)
        return nodes

    def start_agent(self, *addresses, host=None, scheme="redis", query=""):
        host = host or self.rack.add()
        host.flags = [f"--datastore={scheme}://muster:secret@{','.join(addresses)}{query}"]
        host.start()
        return host

    def replicate(self, replica, master):
        replica.do("CLUSTER REPLICATE", master.id)
        until(lambda: "master_link_status:up" in replica.ask("INFO replication"))

    def begin_migration(self, source, target):
        target.do(f"CLUSTER SETSLOT {self.slot} IMPORTING {source.id}")
        source.do(f"CLUSTER SETSLOT {self.slot} MIGRATING {target.id}")

    def migrate(self, source, target, *keys):
        source.do(f"MIGRATE {target.ip} {target.port}", "", "0", f"{DEADLINE}000", "KEYS", *keys)

    def end_migration(self, source, target):
        for node in target, source:
            node.do(f"CLUSTER SETSLOT {self.slot} NODE {target.id}")

    def test_dead_and_frozen_nodes_in_the_url_are_skipped(self):
        owner, dead, frozen, live = self.start_cluster(4)
        old = self.start_agent(dead.address)
        old.says("presence list", 0, "1 record")
        dead.process.kill()
        frozen.process.send_signal(signal.SIGSTOP)
        owner.ask("CLIENT KILL USER muster")
        old.says("presence list", 0, "1 record")  # it remembers the owner
        unreachable = self.rack.add()
        unreachable.drop("iif eth0")
        new = self.start_agent(dead.address, unreachable.ip, frozen.address, live.address)
        meet([old, new])
        for node in owner, live:
            node.process.kill()
        new.says("presence list", 1, dead.address, live.address, "connection refused")

    def test_agents_follow_a_failover(self):
        owner, seed, first, second = self.start_cluster(4)
        for replica in first, second:
            self.replicate(replica, owner)
        hosts = [self.start_agent(seed.address), self.start_agent(owner.address, first.address)]
        meet(hosts)
        for master, replica, fault in ((owner, first, signal.SIGKILL),
                                       (first, second, signal.SIGSTOP)):
            until(lambda: f"master_port:{master.port}" in replica.ask("INFO replication"))
            master.process.send_signal(fault)
            hosts[0].says("presence list", 1, f"redirects to {master.address}")
            replica.do("CLUSTER FAILOVER TAKEOVER")
            hosts.append(self.start_agent(owner.address, seed.address))
            meet(hosts)
            hosts[0].says("presence list", 0, hosts[-1].name)
            until(lambda: len(replica.rows()), len(hosts))

    def test_a_node_that_reports_clusterdown_is_skipped(self):
        owner, lost = self.start_cluster(2)
        lost.do("CLUSTER RESET")
        self.start_agent(lost.address).says("presence list", 1, "CLUSTERDOWN")
        self.start_agent(lost.address, owner.address).says("presence list", 0, "1 record")

    def test_each_state_of_a_slot_migration_works_or_suggests_a_fix(self):
        source, target = self.start_cluster(2)
        host = self.start_agent(source.address)
        host.says("presence list", 0, "1 record")
        self.begin_migration(source, target)
        host.says("presence list", 0, "1 record")
        self.migrate(source, target, INDEX)
        host.says("presence list", 1, "TRYAGAIN", "--cluster fix")
        self.migrate(source, target, *source.rows())
        host.says("presence list", 0, "1 record")
        host.succeeds("tags set role=migrated")
        until(lambda: "migrated" in host.muster("presence list -o json"))
        target.do("ACL SETUSER muster -asking")
        host.says("presence list", 1, "NOPERM", "+asking")
        newcomer = self.start_agent(source.address)
        self.end_migration(source, target)
        meet([host, newcomer])
        host.says("presence list", 0, "2 records")
        assert (len(source.rows()), len(target.rows())) == (0, 2)

    @timing.test(limit=0.5)
    def test_resharding_causes_no_error(self):
        source, target = self.start_cluster(2)
        host = self.start_agent(source.address)
        host.says("presence list", 0, "1 record")
        for _ in range(2):
            rows = source.rows()
            self.begin_migration(source, target)
            self.migrate(source, target, *rows)
            source.do("CONFIG RESETSTAT")
            reader = host.spawn(*host.command("presence list"))
            until(lambda: "errorstat_TRYAGAIN" in source.ask("INFO errorstats"))
            self.migrate(source, target, INDEX)
            self.end_migration(source, target)
            assert reader.wait(DEADLINE) == 0
            source, target = target, source

    def test_a_redirect_loop_is_reported(self):
        first, second = self.start_cluster(2)
        first.do(f"CLUSTER SETSLOT {self.slot} NODE {second.id}")
        self.start_agent(first.address).says("presence list", 1, "MOVED", "--cluster check")

    def test_redirects_are_followed_for_each_endpoint_type(self):
        owner, seed = self.start_cluster(2, ip="::1")
        host = self.start_agent("127.0.0.2:1", seed.address, host=self.server)

        def reconnect(endpoint_type, endpoint):
            seed.do("CONFIG SET cluster-preferred-endpoint-type", endpoint_type)
            until(lambda: seed.ask("TYPE", INDEX), f"MOVED {self.slot} {endpoint}:{owner.port}")
            host.kill()
            host.start()

        for endpoint in ("ip", "::1"), ("unknown-endpoint", ""):
            reconnect(*endpoint)
            host.says("presence list", 0, "1 record")
        reconnect("hostname", "?")
        host.says("presence list", 1, "?:7000", "announces an address or a host name")
        owner.do("CONFIG SET cluster-announce-hostname localhost")
        reconnect("hostname", "localhost")
        host.says("presence list", 0, "1 record")

    def certificate(self, name, *flags):
        """Returns a file with the certificate and its key."""
        path = f"{self.rack.folder}/{name}.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:prime256v1", "-nodes", "-subj", f"/CN={name}",
                        "-keyout", path, "-out", path, *flags], check=True, capture_output=True)
        return path

    def test_the_password_is_sent_only_after_tls_has_verified_the_node(self):
        authority = self.certificate("ca")
        right, wrong = (self.certificate(name, "-CA", authority, "-CAkey", authority, "-addext",
                                         "basicConstraints=CA:FALSE", "-addext",
                                         f"subjectAltName=DNS:{name}")
                        for name in ("localhost", "other"))
        source, target = self.start_cluster(2, ip="127.0.0.1", certificate=right)
        host = self.server

        def expect_verification(seed, node):
            """The redirect names an IP address, which neither certificate has."""
            for certificate in wrong, right:
                node.do(f"CONFIG SET tls-cert-file {certificate} tls-key-file {certificate}")
                node.do("CONFIG RESETSTAT")
                self.start_agent("127.0.0.2:1", f"localhost:{seed.port}", host=host,
                                 scheme="rediss", query=f"?sslrootcert={authority}")
                if certificate == right:
                    host.says("presence list", 0, "1 record")
                else:
                    host.says("presence list", 1, f"redirects to {node.address}",
                              "is not valid for")
                assert ("cmdstat_auth" in node.ask("INFO commandstats")) == (certificate == right)
                host.kill()

        expect_verification(target, source)  # MOVED
        self.begin_migration(source, target)
        self.migrate(source, target, INDEX, *source.rows())
        expect_verification(source, target)  # ASK
