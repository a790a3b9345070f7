"""PostgreSQL behind PgBouncer (src/manual/datastores.md)."""

import glob
import os
import signal
import subprocess
from pathlib import Path

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import until

MODES = ("session", "transaction", "statement")
NOBODY = 65534
AS_NOBODY = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups")
# For each role: its own statement_timeout, and the one that applies to the agent's statements.
LIMITS = {"plain": ("0", "4s"), "strict": ("3500ms", "3500ms"), "lax": ("1min", "4s")}


class PgBouncerTest(RackTest):
    """PgBouncer has a database for each pool mode. Each of its pools has one connection."""

    def setUp(self):
        super().setUp()
        self.host = self.rack.add()
        self.folder = Path(self.rack.folder, "postgresql")
        self.folder.mkdir()
        os.chown(self.folder, NOBODY, NOBODY)
        self.bin = os.path.dirname(max(glob.glob("/usr/lib/postgresql/*/bin/initdb")))
        subprocess.run([*AS_NOBODY, f"{self.bin}/initdb", "--no-sync", "--auth=trust",
                        "--username=postgres", f"{self.folder}/data"],
                       cwd="/", check=True, stdout=subprocess.DEVNULL)
        server = self.host.spawn(*AS_NOBODY, f"{self.bin}/postgres", f"-D{self.folder}/data",
                                 f"-k{self.folder}", "-F")
        self.addCleanup(server.wait, DEADLINE)
        self.addCleanup(server.send_signal, signal.SIGQUIT)  # SIGKILL would leak shared memory
        until(lambda: self.sql("SELECT 1"), "1")
        for role, (own, _) in LIMITS.items():
            self.sql(f"CREATE ROLE {role} LOGIN SUPERUSER;"
                     f"ALTER ROLE {role} SET statement_timeout = '{own}'")

    def start_pooler(self, *settings):
        users, config = self.folder / "users", self.folder / "pgbouncer.ini"
        users.write_text("".join(f'"{role}" "secret"\n' for role in (*LIMITS, "ghost")))
        config.write_text("\n".join([
            "[databases]", "dropped = host=127.0.0.1", "down = host=127.0.0.1 port=1",
            *(f"{mode} = host=127.0.0.1 dbname=postgres pool_mode={mode}" for mode in MODES),
            "[pgbouncer]", "listen_addr = 127.0.0.1", "unix_socket_dir =", "auth_type = md5",
            f"auth_file = {users}", "default_pool_size = 1", "server_reset_query =",
            "server_login_retry = 0", *settings, ""]))
        self.host.spawn(*AS_NOBODY, "pgbouncer", str(config))

    def psql(self, text, url="postgresql://postgres@127.0.0.1/postgres"):
        return [f"{self.bin}/psql", "-XAtq", url, "-c", text]

    def sql(self, *arguments):
        return subprocess.run([*self.host.namespace, *self.psql(*arguments)], text=True,
                              capture_output=True, timeout=DEADLINE).stdout.strip()

    def use(self, database, login="plain:secret"):
        """Starts the agent anew, and returns the URL of its datastore."""
        if self.host.flags[-1].startswith("--datastore"):
            self.host.kill()
            self.host.flags.pop()
        url = f"postgresql://{login}@127.0.0.1:6432/{database}"
        self.host.flags.append(f"--datastore={url}")
        self.host.start()
        return url

    def test_the_statement_timeout_applies_to_the_agent_but_not_to_other_clients(self):
        self.start_pooler()
        self.use("session")
        self.host.says("presence list", 0, "n1")
        self.sql("ALTER TABLE muster_presence ADD seen text"
                 " DEFAULT current_user || ' ' || current_setting('statement_timeout')")
        for mode in MODES:
            for role, (own, applied) in LIMITS.items():
                url = self.use(mode, f"{role}:secret")
                self.sql("DELETE FROM muster_presence")
                self.host.succeeds(f"tags set case={mode}-{role}")
                until(lambda: self.sql("SELECT seen FROM muster_presence"), f"{role} {applied}")
                self.assertEqual(self.sql("SHOW statement_timeout", url), own, mode)

    def test_pooled_statements_that_stall_are_ended_by_the_server(self):
        self.start_pooler()
        for mode in MODES:
            self.use(mode)
            self.host.says("presence list", 0, "n1")
            self.host.spawn(*self.psql("BEGIN; LOCK muster_presence; SELECT pg_sleep(3600)"))
            self.host.says("presence list", 1, "due to statement timeout", "pg_stat_activity")
            self.sql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity"
                     " WHERE wait_event = 'PgSleep'")
            self.host.says("presence list", 0, "n1")

    def test_login_and_database_errors_suggest_a_fix(self):
        self.start_pooler("query_wait_timeout = 1")
        for database, login, *parts in [
                ("session", "plain:wrong", "authentication failed", "add them to PgBouncer's"),
                ("session", "nobody:secret", "authentication failed", "add them to PgBouncer's"),
                ("session", "ghost:secret", '"ghost" does not exist', "PgBouncer cannot log in"),
                ("unknown", "plain:secret", "no such database", "add it to [databases]"),
                ("dropped", "plain:secret", '"dropped" does not exist', "create the database"),
                ("down", "plain:secret", "check in its log that it can connect")]:
            self.use(database, login)
            self.host.says("presence list", 1, *parts)

    def test_reaching_max_client_conn_is_reported_with_a_fix(self):
        self.start_pooler("max_client_conn = 0")
        self.use("session")
        self.host.says("presence list", 1, "max_client_conn", "raise this limit in pgbouncer.ini")
