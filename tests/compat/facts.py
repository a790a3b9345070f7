"""Turns answers into facts, one a line. A later version may add facts, but must keep all."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

Facts = dict[str, set[str]]  # by the step that has shown them

# An element of a list is known by these fields, so its position does not matter.
LABELS = ("type", "method", "path", "name", "service", "check")
# Fields that have the same value in each run.
STABLE = {"status", "code", "right", "parameters", "payload", "payload_base64", "tags", "labels",
          "targets", "address", "port", "cluster", "mode", "ready", "self", "name", "to",
          "encryption", "kind", "profile", "retained"}
# Fields that differ from run to run, even with the same data folder.
UNSTABLE = {"since", "age_ms", "agent", "version", "incarnation", "health"}
FORMS = {"time": r"\d{4}-\d\d-\d\dT[\d:.]+Z", "host id": r"[0-9a-f]{32}", "place": r"\d+-\d+"}


def kind_of(value: object) -> str:
    if isinstance(value, str):
        return next((name for name, form in FORMS.items() if re.fullmatch(form, value)), "text")
    return "boolean" if isinstance(value, bool) else "number"


def of_json(value: object, is_exact: bool, path: str = "", field: str = "") -> Iterator[str]:
    """Each field with its value, or with its type. Of an empty field, only the name counts."""
    if value in (None, "", [], {}):
        yield path or "."
    elif isinstance(value, dict):
        for name, inner in value.items():
            yield from of_json(inner, is_exact, f"{path}.{name}",
                               field if field in ("tags", "labels") else name)
    elif isinstance(value, list):
        for inner in value:
            label = " ".join(inner[name] for name in LABELS
                             if isinstance(inner, dict) and isinstance(inner.get(name), str))
            yield from of_json(inner, is_exact, f"{path}[{label}]", field)
    elif (field not in UNSTABLE) if is_exact else (field in STABLE and kind_of(value) != "host id"):
        if kind_of(value) == "time":
            value = str(value).rpartition(":")[0]  # agents compute the seconds from two clocks
        yield f"{path} = {json.dumps(value)}"
    else:
        yield f"{path}: {kind_of(value)}"


def of_metrics(text: str) -> Iterator[str]:
    """The names, with their types and the names of their labels."""
    for name, kind in re.findall(r"^# TYPE (\w+) (\w+)$", text, re.MULTILINE):
        yield f"{name}: {kind}"
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.MULTILINE):
        yield from (f"{name}[{label}]" for label in re.findall(r'(\w+)="', labels))


def of_output(text: str, is_exact: bool) -> set[str]:
    """`text`: JSON, JSON lines, metrics, or other lines. Those count only if `is_exact`."""
    if text.startswith("# HELP"):
        return set(of_metrics(text))
    for document in (text, f"[{','.join(text.splitlines())}]"):
        if text.startswith(("{", "[")):
            try:
                return set(of_json(json.loads(document), is_exact))
            except json.JSONDecodeError:
                continue
    return {json.dumps(line) for line in text.splitlines() if is_exact and not line.startswith("#")}


def lost(recorded: Facts, found: Facts) -> list[str]:
    """The recorded facts that no longer hold."""
    missing = []
    for step, facts in recorded.items():
        now = found.get(step, set())
        for fact in sorted(facts - now):
            is_empty_field = fact.startswith((".", "[")) and not re.search(" = |: ", fact)
            filled = tuple(fact.removesuffix(".") + sign for sign in (".", "[", ": ", " = "))
            if not (is_empty_field and any(each.startswith(filled) for each in now)):
                missing.append(f"{step}  ->  {fact}")
    return missing


def write(path: Path, facts: Facts) -> None:
    path.write_text("".join("\n  ".join([step, *sorted(each)]) + "\n"
                            for step, each in facts.items()))


def read(path: Path) -> Facts:
    blocks = (block.split("\n  ") for block in re.split(r"\n(?! )", path.read_text().strip()))
    return {step: set(facts) for step, *facts in blocks}
