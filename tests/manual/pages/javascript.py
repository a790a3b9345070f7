"""The programs of the page work with the packed client. tools/examples/test covers Feathers."""

import os
import subprocess
import tempfile

from disks import USER
from reader import after

TOP = os.path.abspath(f"{os.path.dirname(__file__)}/../../..")


def prepare(page):
    with tempfile.TemporaryDirectory() as folder:
        packed = subprocess.check_output([f"{TOP}/tools/examples/pack", folder], text=True)
        page.web1.copy_in(packed.splitlines()[0], f"/home/{USER}")


@after("node members.mjs")
def lists_the_members(page):
    assert page.output.count(" alive") == 3, page.output


@after("node cache.mjs")
def gets_its_own_event(page):
    job = page.job("node cache.mjs", page.web1)
    job.expect("3 of 3 hosts have it")
    job.expect("0 entries are left")


def finish(page):
    job = page.job("node watch.mjs", page.web1)
    job.expect("web-1 web-2 web-3")
    page.web2.run("muster leave")
    job.expect("web-1 web-3")
