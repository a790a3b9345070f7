"""Reads the routes and the JSON structs of the API from its C++ sources."""

import dataclasses
import re


class Mistake(Exception):
    """The reference cannot be made. The text says what to change."""


@dataclasses.dataclass(frozen=True)
class Route:
    name: str  # method and path
    right: str
    parameters: list[str]
    summary: str

    @property
    def needs(self) -> str:
        if self.right == "none":
            return "No permission is required."
        return f"Requires the `{self.right}` permission."


@dataclasses.dataclass(frozen=True)
class Field:
    struct: str  # that declares it
    name: str
    type: str
    comment: str


_ROUTE = re.compile(r'\{"(\w+)",\s*"([^"]+)",\s*Right::k(\w+),\s*"([^"]*)",\s*\w+,\s*"([^"]+)"\}')
_STRUCT = re.compile(r"^struct (\w+)(?: : \w+)? \{\n(.*?)^\};", re.MULTILINE | re.DOTALL)
_LIST = re.compile(r"MUSTER_JSON_FIELDS(_AFTER)?\(([^)]*)\)")
_DECLARATION = re.compile(r"^  ([\w:<>]+) ([^;(\n]+);(?: +// (.*))?$", re.MULTILINE)


def routes(source: str) -> list[Route]:
    table = source.partition("kRoutes[] = {")[2].partition("\n};")[0]
    found = [Route(f"{method} {path}", right.lower(), parameters.split(), summary)
             for method, path, right, parameters, summary in _ROUTE.findall(table)]
    rest = _ROUTE.sub("", table).replace(",", "").strip()
    if rest or not found:
        raise Mistake(f"cannot read this in kRoutes: '{rest[:80]}'; write it as the other routes")
    return found


def _declared(struct: str, body: str) -> dict[str, Field]:
    fields = {}
    for kind, names, comment in _DECLARATION.findall(body):
        for each in names.split(","):
            name = each.partition("=")[0].strip()
            # A comment after several fields is not the meaning of each.
            fields[name] = Field(struct, name, kind, "" if "," in names else comment)
    return fields


def structs(source: str) -> dict[str, list[Field]]:
    """The fields of each struct, in the order of the JSON."""
    found: dict[str, list[Field]] = {}
    for struct, body in _STRUCT.findall(source):
        listed = _LIST.search(body)
        if not listed:
            continue
        names = [name.strip() for name in listed[2].split(",")]
        inherited = found[names.pop(0)] if listed[1] else []
        declared = _declared(struct, body[:listed.start()])
        for name in names:
            if name not in declared:
                raise Mistake(f"cannot read the declaration of {struct}.{name}: "
                              "write it as `TYPE NAME;` on one line")
        found[struct] = inherited + [declared[name] for name in names]
    return found
