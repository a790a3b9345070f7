"""The names that users write into their programs: of the command line, the clients, errors."""

import json
import re
import subprocess
from pathlib import Path

from facts import Facts
from tests.harness.agents import DEADLINE

LIST_EXPORTS = """
for (const [name, value] of Object.entries(await import(process.argv[1]))) {
  console.log(name);
  for (let type = value; type?.prototype && type !== Error; type = Object.getPrototypeOf(type)) {
    for (const method of Object.getOwnPropertyNames(type.prototype)) {
      console.log(`${name}.${method}`);
    }
  }
}
"""


def output_of(*command: str) -> str:
    return subprocess.check_output(command, text=True, timeout=DEADLINE)


def flags_in(text: str) -> set[str]:
    """The flags and the environment variables in a help text."""
    flags = re.findall(r"^  (?:(-\w), )?(--[\w-]+)", text, re.MULTILINE)
    return {name for pair in flags for name in pair if name} | set(re.findall(r"MUSTER_\w+", text))


def of_program(program: str) -> Facts:
    overview = output_of(program, "--help")
    found = {"muster": flags_in(overview)}
    commands = overview.partition("\nCommands")[2].partition("\nGlobal flags")[0]
    for command in re.findall(r"^  (\S+(?: \S+)?)  ", commands, re.MULTILINE):
        found["muster"].add(command)
        own = output_of(program, *command.split(), "--help").partition("\nGlobal flags")[0]
        found[f"muster {command}"] = flags_in(own)
    # The first wording is that of 0.11.0 and older.
    _, types = re.split("All types:|The event types are:", output_of(program, "events", "--help"))
    found["types of events"] = set(re.findall(r"[\w.]+", re.split(r"\n(?! )", types)[0]))
    return found


def of_client(source: Path) -> Facts:
    """`source`: the top of a source tree."""
    client = source / "src/js/client"
    if not client.exists():  # in older trees
        client = source / "tools/examples/client"
    found = {name: set(output_of("node", "--input-type=module", "-e", LIST_EXPORTS,
                                 str(client / name)).split())
             for name in ("index.js", "browser.js")}
    declared = found["index.d.ts"] = set()
    for block in (client / "index.d.ts").read_text().split("\nexport ")[1:]:
        name = block.split()[1]
        fields = re.findall(r"^  (?:readonly )?(\w+)", block, re.MULTILINE)
        declared.update([name], (f"{name}.{field}" for field in fields))
    return found


def of_errors(source: Path) -> Facts:
    """The codes that programs read as `cause`."""
    texts = (path.read_text() for path in source.glob("src/**/error_codes.h"))
    return {"causes of errors": set(re.findall(r'ErrorCode k\w+\{\s*"(\w+)"', "".join(texts)))}


def of_openapi(source: Path) -> Facts:
    """The names that generators give to functions, classes and types."""
    file = source / "src/manual/openapi.json"
    if not file.exists():  # before 0.10.0
        return {}
    description = json.loads(file.read_text())
    operations = {f"{method.upper()} {path} {each['tags'][0]} {each['operationId']}"
                  for path, methods in description["paths"].items()
                  for method, each in methods.items()}
    return {"OpenAPI operations": operations,
            "OpenAPI schemas": set(description["components"]["schemas"])}


def of_all(program: str, source: Path) -> Facts:
    return of_program(program) | of_client(source) | of_errors(source) | of_openapi(source)
