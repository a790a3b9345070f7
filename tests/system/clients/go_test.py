"""Runs the tests in go/ and the recipes of go.md, with Debian's Go, gRPC and PostgreSQL driver."""

import glob
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from tests.harness import rack
from tests.harness import recipes
from tests.harness.machine import AS_NOBODY

HERE = Path(__file__).resolve().parent
SOURCES = HERE.parents[2] / "src"
# Only a normal user searches for an agent of their own.
AS_USER = ["unshare", "--map-user=1000", "--map-group=1000"]
QUERY = """func main() {
    var name string
    err := openDatabase(new(muster.Client)).QueryRow("SELECT current_database()").Scan(&name)
    fmt.Println(name, err)
}
"""


class GoTest(rack.RackTest):
    def test_the_go_client_and_grpc_tests_pass(self):
        program = f"{rack.TOP}/go-tests"
        subprocess.run(["go", "test", "-c", "-vet=off", "-buildvcs=false", "-o", program],
                       cwd=HERE / "go", check=True)
        host, = self.rack.start(1)
        done = subprocess.run(
            [*host.namespace, *AS_USER, program, f"-test.timeout={rack.DEADLINE}s"],
            env={**os.environ, "MUSTER_AGENT": host.socket, "TMPDIR": rack.TOP},
            capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class GoRecipeTest(rack.RackTest):
    def setUp(self) -> None:
        super().setUp()
        self.host = self.rack.add()
        self.project = Path(self.rack.folder, "store")
        module = (HERE / "go/go.mod").read_text()
        self.write("go.mod", module.replace("../../../../src", str(SOURCES)))

    def write(self, name: str, text: str) -> None:
        (self.project / name).parent.mkdir(parents=True, exist_ok=True)
        (self.project / name).write_text(text)

    def write_go(self, name: str, imports: str, code: str) -> None:
        lines = ["package main", *(f'import "{each}"' for each in imports.split()), code]
        self.write(name, "\n".join(lines))

    def sh(self, script: str, **variables: str) -> str:
        done = subprocess.run([*self.host.namespace, "sh", "-ec", script], cwd=self.project,
                              env={**os.environ, **variables}, capture_output=True, text=True,
                              timeout=2 * rack.DEADLINE)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.strip()

    def start_postgresql(self, port: int) -> None:
        programs, data = max(glob.glob("/usr/lib/postgresql/*/bin")), f"{self.rack.folder}/db"
        self.sh(f"install -d -o nobody {data}\n"
                f"{' '.join(AS_NOBODY)} {programs}/initdb --no-sync --auth=trust -Ushop {data}\n"
                f"echo host all all all trust >{data}/pg_hba.conf")
        server = self.host.spawn(*AS_NOBODY, f"{programs}/postgres", f"-D{data}", f"-k{data}", "-F",
                                 "-h*", f"-p{port}")
        self.addCleanup(server.wait, rack.DEADLINE)
        self.addCleanup(server.send_signal, signal.SIGQUIT)  # SIGKILL would leak shared memory
        rack.until(lambda: "ready to accept connections" in self.host.log())
        self.sh(f"{programs}/createdb -h127.0.0.1 -p{port} -Ushop shop")

    def test_go_installs_the_real_version_and_upgrades_from_git(self) -> None:
        repository = Path(self.rack.folder, "origin")
        shutil.copytree(SOURCES / "go", repository / "src/go")
        line = recipes.containing("go", "HOST/REPO").replace("HOST/REPO", "git.invalid/muster")
        self.write_go("main.go", "fmt muster.invalid/muster",
                      "func main() { fmt.Println(muster.Version) }")
        self.write(".gitconfig", "[user]\nname = test\nemail = test@git.invalid\n"
                   f'[url "file://{repository}"]\ninsteadOf = https://git.invalid/muster.git\n'
                   "insteadOf = https://git.invalid/muster\n")

        def install() -> str:
            self.write("go.mod", "module store\ngo 1.19\nrequire muster.invalid/muster v0.0.0\n"
                       + line.replace("REF", "main"))
            return self.sh(f"(cd {repository}; git init -qb main; git add .; git commit -qm next)\n"
                           "go mod tidy; go run .", HOME=str(self.project), GOFLAGS="-modcacherw",
                           GOPATH=f"{self.rack.folder}/go", GOPRIVATE="git.invalid")

        version = re.findall(r"\d+\.\d+\.\d+", self.sh(f"{self.rack.program} --version"))[0]
        self.assertEqual(install(), version,
                         "src/go/client.go must have the version of src/base/version.cc")
        self.sh(f"sed -i 's/{version}/99/' {repository}/src/go/client.go")
        self.assertEqual(install(), "99")

    def test_go_example_passes_its_unit_test_without_an_agent_and_runs_with_one(self) -> None:
        for name in ("prices/main.go", "shop/main.go"):
            self.write(name, recipes.for_file("go", name).text)
        self.write_go("shop/main_test.go", "net/http net/http/httptest net/url sync testing",
                      recipes.containing("go", "*testing.T"))
        self.sh("go test -vet=off ./shop; go build -buildvcs=false -o bin/ ./prices ./shop")
        as_user = [*AS_USER, "env", "-i", f"HOME={self.project}"]
        self.host.spawn(*as_user, self.rack.program, "agent", "--bind", "127.0.0.1")
        for name in ("prices", "shop"):
            self.host.spawn(*as_user, f"{self.project}/bin/{name}")
        rack.until(lambda: self.sh("curl -s --noproxy '*' 127.0.0.1:8000/tea || :")[:7], "3 euros")

    def test_go_connects_to_a_database(self) -> None:
        self.write_go("main.go", "context database/sql database/sql/driver fmt time "
                      "github.com/lib/pq muster.invalid/muster",
                      recipes.containing("go", "sql.OpenDB") + QUERY)
        self.sh("go build -buildvcs=false -o query")
        self.host.start()

        def query() -> str:
            return self.sh("./query", MUSTER_AGENT=self.host.socket, PGSSLMODE="disable")

        self.assertIn("no instance is available", query())
        self.start_postgresql(5433)
        self.host.ask("PUT", "/v1/services/db:5433", {"check": "tcp"})
        rack.until(query, "shop <nil>")
