"""What tools/setup and tools/toolchain ask for, on made-up systems. They install nothing here."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]


class System(unittest.TestCase):
    def setUp(self):
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in "bash", "dirname", "readlink", "mktemp", "rm", "awk":
            (self.path / name).symlink_to(shutil.which(name))

    def has(self, *programs, script="exit 0"):
        for name in programs:
            (self.path / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.path / name).chmod(0o755)

    def is_empty_debian(self):
        self.has("apt-get", "apt-cache", "dpkg-query")
        self.has("dpkg", script="echo amd64")

    def check(self, *words, code=1):
        done = subprocess.run([TOP / self.TOOL, *words, "--check"], text=True,
                              env={"PATH": str(self.path)}, stderr=subprocess.PIPE)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr


class Toolchain(System):
    TOOL = "tools/toolchain"

    def test_it_names_what_is_too_old_or_missing(self):
        self.has("gcc", script="echo 12")
        self.has("node", script="echo v26.1.0")
        said = self.check()
        self.assertIn("needs GCC 16 or newer", said)
        self.assertIn("try: sudo tools/toolchain gcc node\n", said)
        self.check("node", code=0)
        (self.path / "node").unlink()
        self.assertIn("needs Node.js 26 or newer", self.check("node"))

    def test_it_accepts_newer_versions(self):
        self.has("gcc", script="echo 17.1.0")
        self.has("node", script="echo v100.0.0")
        self.assertEqual(self.check(code=0), "")


class Setup(System):
    TOOL = "tools/setup"

    def test_it_installs_bazel_only_if_there_is_none(self):
        self.is_empty_debian()
        self.assertIn("bazel-bootstrap", self.check("build"))
        self.has("bazel")
        said = self.check("build")
        self.assertNotIn("bazel-bootstrap", said)
        self.assertIn('(sudo env "PATH=$PATH" tools/setup build)', said)

    def test_each_word_adds_packages(self):
        self.is_empty_debian()
        some = {"libuv1-dev", "libgtest-dev", "redis-tools", "clang-22", "chromium",
                "debootstrap"}
        self.assertEqual(some & set(self.check("build").split()), {"libuv1-dev"})
        self.assertEqual(some & set(self.check("test").split()),
                         {"libuv1-dev", "libgtest-dev", "redis-tools"})
        self.assertEqual(some & set(self.check("fresh").split()), {"debootstrap"})
        self.assertEqual({*some, "mypy"} & set(self.check("lint").split()), {"mypy"})
        self.assertLessEqual(some, set(self.check().split()))

    def test_without_apt_it_says_what_to_do(self):
        self.has("g++", "python3")
        said = self.check("build")
        for words in "not on the PATH: bazel protoc\n", "libuv1-dev", "src/manual/install.md":
            self.assertIn(words, said)

    def test_without_apt_it_lets_a_prepared_system_build(self):
        self.has("g++", "python3", "bazel", "protoc")
        self.assertIn("nothing is installed", self.check("build", code=0))
