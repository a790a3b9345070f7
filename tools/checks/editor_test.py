"""clangd finds definitions with the file that tools/compile-commands writes."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]


class Editor(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run([TOP / "tools/compile-commands", folder], check=True)
        cls.clangd = cls.enterClassContext(subprocess.Popen(
            ["timeout", "600", "clangd-22", f"--compile-commands-dir={folder}",
             "--background-index=false", "--clang-tidy=false"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        cls.ask("initialize", {"rootUri": TOP.as_uri(), "capabilities": {}})
        cls.errors = [*cls.open("src/base/version.cc"), *cls.open("src/wire/codec.cc"),
                      *cls.open("src/base/version.h")]

    @classmethod
    def send(cls, **message):
        body = json.dumps({"jsonrpc": "2.0", **message}).encode()
        cls.clangd.stdin.write(b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
        cls.clangd.stdin.flush()

    @classmethod
    def receive(cls):
        size = int(cls.clangd.stdout.readline().split()[1])
        return json.loads(cls.clangd.stdout.read(len("\r\n") + size))

    @classmethod
    def ask(cls, method, parameters):
        cls.send(id=1, method=method, params=parameters)
        while "id" not in (message := cls.receive()):
            pass
        return message["result"]

    @classmethod
    def open(cls, path):
        """Returns the errors that clangd shows in the file."""
        cls.send(method="textDocument/didOpen", params={"textDocument": {
            "uri": (TOP / path).as_uri(), "languageId": "cpp", "text": (TOP / path).read_text()}})
        return [each for each in cls.receive()["params"]["diagnostics"] if each["severity"] == 1]

    def definition(self, path, before, word):
        lines = (TOP / path).read_text().splitlines()
        number = next(n for n, line in enumerate(lines) if before + word in line)
        column = lines[number].index(before + word) + len(before)
        place, = self.ask("textDocument/definition", {
            "textDocument": {"uri": (TOP / path).as_uri()},
            "position": {"line": number, "character": column}})
        return place["uri"]

    def test_no_false_errors(self):
        self.assertEqual(self.errors, [])

    def test_from_a_header_to_its_source(self):
        self.assertRegex(self.definition("src/base/version.h", "char ", "kVersion"), "/version.cc$")

    def test_into_a_generated_class(self):
        self.assertRegex(self.definition("src/wire/codec.cc", "proto::", "StreamMessage"),
                         "/proto/gossip.pb.h$")
