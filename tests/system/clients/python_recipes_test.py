"""The Python client's installation, and the recipes in python.md that are outside the tutorial."""

import glob
import re
import shutil
import signal
from pathlib import Path

from tests.harness import rack
from tests.harness import recipes
from tests.system.clients import python_programs
from tests.system.clients.python_programs import DEBIAN_PYTHON, SOURCE, run

AS_NOBODY = "setpriv --reuid=nobody --regid=nogroup --clear-groups env --chdir=/".split()


class PythonRecipesTest(python_programs.ProgramTest):
    def nobodys_directory(self):
        path = self.directory / "nobody"
        path.mkdir()
        shutil.chown(path, "nobody")
        return path

    def test_pip_installs_the_real_version_and_upgrades_from_git_and_an_archive(self):
        repository, venv = self.directory / "repository", self.directory / "venv"
        project = shutil.copytree(SOURCE, repository / "src/python") / "pyproject.toml"
        archive = self.directory / "source.tar.gz"
        git = ["git", "-C", repository, "-c", "user.name=a", "-c", "user.email=a@example.org"]
        run(DEBIAN_PYTHON, "-m", "venv", "--system-site-packages", "--without-pip", venv)

        def install(url):
            for words in "init", "add .", "commit -m a", f"archive --prefix=a/ -o {archive} HEAD":
                run(*git, *words.split())
            run(venv / "bin/python", "-m", "pip", "install", "--no-index", "--no-build-isolation",
                f"{url}#subdirectory=src/python")
            return [each.stem for each in venv.glob("lib/*/site-packages/*.dist-info")]

        version = re.search(r"\d+\.\d+\.\d+", run(self.rack.program, "--version"))[0]
        self.assertEqual(install(f"git+file://{repository}"), [f"muster_client-{version}"],
                         "src/python/pyproject.toml must have the version of src/base/version.cc")
        project.write_text(re.sub(r"(?m)^version = .*", 'version = "99"', project.read_text()))
        self.assertEqual(install(f"file://{archive}"), ["muster_client-99"])
        marker, = venv.glob("lib/*/site-packages/muster_client/py.typed")
        self.assertEqual("n1\n", self.execute(
            "print(Muster().members()[0].name)", path=marker.parents[1],
            first="import sys; sys.modules['requests'] = None"))  # It is optional.

    def test_registration_and_requests(self):
        self.execute("""
            import types
            mail = ThreadingHTTPServer(("", 8025), Echo)
            threading.Thread(target=mail.serve_forever, daemon=True).start()
            muster = Muster()
            stop_requested = types.SimpleNamespace(
                wait=lambda: until(muster.resolve("mail").instances))
            muster.register("prices", server.server_port)
            until(muster.resolve("prices").instances)
        """, recipes.containing("python", "muster.register("),
                     recipes.containing("python", "requests.session("),
                     'assert response.headers["Target"] == "prices/items/7"')

    def test_sqlalchemy_follows_a_database_that_moves(self):
        programs = Path(max(glob.glob("/usr/lib/postgresql/*/bin")))
        data = self.nobodys_directory()
        run(*AS_NOBODY, programs / "initdb", "--no-sync", "--auth=trust", "--username=shop", data)
        (data / "pg_hba.conf").write_text("local all all trust\nhost all all samenet trust\n")
        self.host.sh("ip address add 10.22.0.2/24 dev eth0")
        server = self.host.spawn(*AS_NOBODY, f"{programs}/postgres", f"-D{data}", f"-k{data}", "-F",
                                 "-h0.0.0.0", "-p6000")
        self.addCleanup(server.wait, rack.DEADLINE)
        self.addCleanup(server.send_signal, signal.SIGQUIT)  # SIGKILL would leak shared memory
        rack.until(lambda: "ready to accept connections" in self.host.log())
        run(programs / "createdb", f"-h{data}", "-p6000", "-Ushop", "shop")
        self.execute("muster = Muster()", recipes.containing("python", "sqlalchemy"), """
            import signal
            query = sqlalchemy.text("SELECT inet_server_addr(), pg_backend_pid()")
            for ip in "10.22.0.1", "10.22.0.2":
                with muster.register("db", 6000, address=ip, drain=0):
                    until(lambda: [each.host for each in muster.resolve("db").instances()] == [ip])
                    with engine.connect() as connection:
                        reached, backend = connection.execute(query).one()
                assert reached == ip, reached
                os.kill(backend, signal.SIGTERM)
                until(lambda: not os.path.exists(f"/proc/{backend}"))
        """, python=DEBIAN_PYTHON)

    def test_development_without_root(self):
        self.host.stop()
        home = self.nobodys_directory()
        words, = re.findall(r"`muster (agent .*?)`", recipes.source("src/manual/python.md"))
        self.host.spawn(*AS_NOBODY, "-i", f"HOME={home}", self.rack.program, *words.split())
        self.execute(f"""
            os.environ.clear()
            os.environ.update(HOME="{home}", MUSTER_DIRECT_HOSTS="localhost")
            os.setuid({home.stat().st_uid})
            muster = Muster()
            held = muster.register("web", server.server_port, check="http:/health")
            until(lambda: held.is_registered and muster.resolve("web").instances())
            http = httpx.Client(transport=muster.transport())
            for host in "web", "localhost:%d" % server.server_port:
                assert http.get("http://" + host).headers["Target"] == host + "/"
        """, python=DEBIAN_PYTHON)

    def test_unit_test_without_an_agent(self):
        (self.directory / "shop.py").write_text(recipes.for_file("python", "shop.py").text)
        test = self.directory / "test_shop.py"
        test.write_text(recipes.containing("python", "MockTransport"))
        self.host.stop()
        self.assertIn("1 passed", run(DEBIAN_PYTHON, "-B", "-m", "pytest", test,
                                      PYTHONPATH=str(SOURCE), MUSTER_AGENT=self.host.socket))
