"""Types the blocks of library.md that are marked `needs=library`, for `test` and `test-in`.

They need a compiler and Debian's mirror, which the hosts of tests/manual lack.
"""

import re
import shlex
import tempfile
from pathlib import Path

import hosts
from tests.harness import conda

TOP = Path(__file__).resolve().parents[2]
CMAKE_VERSION = "4.4.4"
EXAMPLE_LINES = 30
LIBRARY_BYTES = 2_500_000
# The host has no terminal and no sudo. The other settings save time.
AS_ROOT = """sudo() { "$@"; }
apt() { apt-get --yes --no-install-recommends -o Dpkg::Options::=--force-unsafe-io "$@"; }
set -e
if [ -d watch ]; then cd watch; fi
"""


def _expect(host: hosts.Host, member: str, text: str) -> None:
    try:
        hosts.wait_for(lambda: text in host.run(f"cat {member}.out"), f"{member} prints '{text}'")
    except AssertionError as error:
        raise AssertionError(f"{error}\n{host.run('tail *.out')}") from None


def _type(host: hosts.Host, block: str) -> None:
    """A block that starts a member gets a terminal of its own, named after the member."""
    if member := re.search(r"watch name=(\S+)", block):
        script = f"exec >{member[1]}.out 2>&1; cd watch; exec {block}"
        host.run(f"touch {member[1]}.out && systemd-run --same-dir --unit watch-{member[1]} "
                 f"sh -c {shlex.quote(script)}")
    else:
        host.run(AS_ROOT + block, online="apt install" in block)


def _install_cmake(host: hosts.Host) -> None:
    """The page needs a newer version than the distributions have."""
    prefix = conda.install("cmake", CMAKE_VERSION)
    assert prefix, f"the test installs CMake {CMAKE_VERSION} with micromamba, which is missing"
    with tempfile.TemporaryDirectory() as folder:
        hosts.call("tar", "-cf", f"{folder}/cmake.tar", "-C", prefix, "bin/cmake", "lib", "share")
        host.copy_in(f"{folder}/cmake.tar")
    host.run("mkdir /opt/cmake && tar -xf cmake.tar -C /opt/cmake && rm cmake.tar && "
             "ln -s /opt/cmake/bin/cmake /usr/local/bin")


def check_size(host: hosts.Host) -> None:
    """Of the library that is installed on `host`."""
    size = int(host.run("stat -L -c %s /usr/lib/*/libmuster.so.0"))
    assert size <= LIBRARY_BYTES, f"the library has {size} bytes; its limit is {LIBRARY_BYTES}"


def follow(host: hosts.Host, other: hosts.Host) -> None:
    """`host` has the files of both packages. `other` is web-1, has an agent, and ends up off."""
    page = (TOP / "src/manual/library.md").read_text(encoding="utf-8")
    example = (TOP / "tools/examples/library/watch.c").read_text(encoding="utf-8")
    assert f"```c\n{example}```" in page, "library.md does not quote watch.c as it is"
    assert example.count("\n") <= EXAMPLE_LINES, f"watch.c has more than {EXAMPLE_LINES} lines"
    _install_cmake(host)
    for block in re.findall(r"^```sh needs=library\n(.*?)^```", page, re.MULTILINE | re.DOTALL):
        _type(host, block)
    paths = re.findall(r"/usr/share/doc/libmuster[\w/.-]*\w", page)
    host.run(f"ls -d {' '.join(paths)}")

    _expect(host, "a", "member.joined b")
    host.run("systemctl kill --signal INT watch-b")
    _expect(host, "a", "member.failed b")

    _expect(host, "app-1", "member.joined web-1")
    _expect(host, "app-2", "web-1 is alive")
    other.run("muster wait --for alive=app-1 --timeout 1m && "
              "muster wait --for alive=app-2 --timeout 1m")
    other.power_off()
    for member in ("app-1", "app-2"):
        _expect(host, member, "member.failed web-1")
    host.run("systemctl stop watch-a watch-app-1 watch-app-2")
