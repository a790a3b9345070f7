"""No call fails during the deployment, and the event clears the cache of every worker."""

import glob
import os
import shutil
import subprocess
import tempfile

from disks import USER
from reader import after
from reader import before

SOURCE = os.path.abspath(f"{os.path.dirname(__file__)}/../../../src/python")
# Each item is new, so that each request causes a call.
LOAD = """
import os, time, urllib.request
failures = []
for count in range(100_000):
    if count >= 1000 and os.path.exists("/run/deployed"):
        break
    try:
        urllib.request.urlopen(f"http://127.0.0.1:8080/{100 + count}", timeout=60).read()
    except OSError as error:
        failures.append(error)
    time.sleep(0.005)
print("failures:", failures)
"""
SAMPLE = "for _ in $(seq 20); do curl -fsS http://127.0.0.1:8080/7; done"


def prepare(page):
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run(["/usr/bin/python3", "-m", "pip", "wheel", "--quiet", "--no-index",
                        "--no-build-isolation", "--no-deps", "--wheel-dir", directory,
                        shutil.copytree(SOURCE, f"{directory}/source")], check=True)
        for host in page.hosts:
            host.copy_in(glob.glob(f"{directory}/*.whl")[0], f"/home/{USER}")


@before("systemctl restart prices")
def start_the_load(page):
    assert '"price":10' in page.output, page.output
    page.web1.run(SAMPLE)  # fills the workers' caches
    page.web1.write("/run/load.py", LOAD)
    page.web1.run("systemd-run --unit load python3 /run/load.py")


@after("systemctl restart prices")
def no_call_has_failed(page):
    page.web1.run("touch /run/deployed")
    output = page.web1.expect("journalctl --unit load --output cat", "failures:")
    assert "failures: []" in output, output
    assert '"price":10' in page.web1.run(SAMPLE)


def finish(page):
    page.web1.expect(f"{SAMPLE} | grep -c '\"price\":12'", "20")
