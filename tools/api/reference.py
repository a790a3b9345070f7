"""Makes the text of the API's reference from the declarations and their meanings."""

import dataclasses
import re
import textwrap
import tomllib
from collections.abc import Container, Iterator
from pathlib import Path
from typing import Any

import declarations
from declarations import Field, Mistake, Route

TOP = Path(__file__).resolve().parents[2]
PAGE = TOP / "src/manual/api-routes.md"

# As ToJson in src/api/schema/json.h writes them.
_TYPES = {
    "bool": "boolean", "double": "number", "int64_t": "number", "uint64_t": "string of digits",
    "std::string": "string", "TextOrNull": "string or null",
    "StringMap": "map of strings", "CountMap": "map of numbers",
}
_WRAPPERS = {"IfSet": "{}, optional", "std::optional": "{} or null", "std::vector": "list of {}"}
_NAMES_CODE = re.compile(r"::|[a-z][A-Z]")


@dataclasses.dataclass(frozen=True)
class Sources:
    routes: str
    schema: str
    meanings: str

    @staticmethod
    def read() -> "Sources":
        # The other headers derive structs from those of schema.h and services.h.
        headers = sorted(TOP.glob("src/api/schema/*.h"),
                         key=lambda h: (h.name not in ("schema.h", "services.h"), h))
        meanings = [TOP / "tools/api/meanings.toml", TOP / "tools/api/fields.toml"]
        return Sources((TOP / "src/api/requests/routes.cc").read_text(),
                       "".join(map(Path.read_text, headers)),
                       "".join(map(Path.read_text, meanings)))


def bodies_of(entry: dict[str, Any]) -> dict[str, str]:
    """The type of a route's answer, by its media type."""
    return entry["body"] if "body" in entry else {"application/json": entry["answer"]}


def _link(title: str, text: str) -> str:
    anchor = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
    return f"[{text}](#{anchor})"


def _prose(text: str) -> str:
    return textwrap.fill(text, 100, break_long_words=False, break_on_hyphens=False)


def _table(head: list[str], rows: list[list[str]]) -> str:
    lines = [" | ".join(cell.replace("|", r"\|") for cell in row) for row in [head, *rows]]
    first, *rest = (f"| {line} |" for line in lines)
    return "\n".join([first, "|---" * len(head) + "|", *rest])


class Reference:
    def __init__(self, sources: Sources) -> None:
        self.table = tomllib.loads(sources.meanings)
        self.routes = {route.name: route for route in declarations.routes(sources.routes)}
        self.structs = declarations.structs(sources.schema + self.table["undeclared"])
        self.shared: dict[str, dict[str, str]] = self.table["shared"]
        self.linked: dict[str, dict[str, str]] = self.shared | self.table["part"]
        self.shown: set[str] = set()  # structs, and their fields as STRUCT.FIELD

    def meaning(self, struct: str, field: Field) -> str:
        """A derived struct can give an inherited field a meaning of its own."""
        self.shown.add(field.struct)
        for owner in (struct, field.struct):
            if text := self.table["field"].get(owner, {}).get(field.name):
                self.shown.add(f"{owner}.{field.name}")
                return str(text)
        if not field.comment or _NAMES_CODE.search(field.comment):
            raise Mistake(f"{field.struct}.{field.name} has no meaning for users: write a comment "
                          f"after it, or add it to [field.{field.struct}] in fields.toml")
        return field.comment

    def type(self, kind: str, linked: Container[str], is_plural: bool = False) -> str:
        wrapper, _, inner = kind.partition("<")
        if wrapper in _WRAPPERS:
            return _WRAPPERS[wrapper].format(
                self.type(inner[:-1], linked, wrapper == "std::vector"))
        ending = "s" if is_plural else ""
        if kind in linked:
            title = self.linked[kind]["title"]
            return _link(title, title.lower() + ending)
        if kind in self.structs:
            return "object" + ending
        if kind not in _TYPES:
            raise Mistake(f"the type {kind} is unknown: add it to _TYPES in reference.py")
        return _TYPES[kind] + ending

    def rows(self, struct: str, prefix: str = "") -> Iterator[list[str]]:
        """The fields of a struct, each followed by those inside it."""
        self.shown.add(struct)
        # A shared object spells out its parts, which saves the reader a second link.
        linked = self.shared if struct in self.shared else self.linked
        for field in self.structs[struct]:
            path = prefix + field.name
            yield [f"`{path}`", self.type(field.type, linked), self.meaning(struct, field)]
            inner = field.type.rpartition("<")[2].rstrip(">")
            if inner in self.structs and inner not in linked:
                yield from self.rows(inner, path + ("[]." if "vector" in field.type else "."))

    def fields(self, struct: str, head: str) -> str:
        if struct not in self.structs:
            raise Mistake(f"meanings.toml names the struct {struct}, which the schema lacks")
        return _table([head, "type", "meaning"], list(self.rows(struct)))

    def parameters(self, route: Route, own: dict[str, str]) -> dict[str, str]:
        names = (["{name}"] if "{name}" in route.name else []) + route.parameters
        meanings = self.table["parameter"] | own
        for name in [*names, *own]:
            if name not in names or name not in meanings:
                raise Mistake(f"only one of routes.cc and meanings.toml has the parameter '{name}' "
                              f"of {route.name}: add it there, or remove it")
        return {name: meanings[name] for name in names}

    def route(self, name: str, entry: dict[str, Any]) -> Iterator[str]:
        route = self.routes[name]
        yield f"### {name}"
        yield _prose(f"{route.summary[0].upper()}{route.summary[1:]}. {route.needs} "
                     + entry.get("note", ""))
        if meanings := self.parameters(route, entry.get("parameter", {})):
            yield _table(["parameter", "meaning"],
                         [[f"`{each}`", meaning] for each, meaning in meanings.items()])
        if "request" in entry:
            yield self.fields(entry["request"], "request field")
        if "answer" not in entry and not {"answer_is", "body"} <= entry.keys():
            raise Mistake(f"{name} has no answer in meanings.toml: add `answer`, or `answer_is` "
                          "and `body`")
        # The page describes these in words.
        for kind in [*bodies_of(entry).values(), entry.get("error", "")]:
            self.shown.update(self.table["union"].get(kind, {}).get("of", [kind]))
        if "answer_is" in entry:
            yield _prose(f"The response is {entry['answer_is']}.")
        if "answer" in entry:
            yield self.fields(entry["answer"], "response field")

    def blocks(self) -> Iterator[str]:
        groups: dict[str, dict[str, Any]] = self.table["route"]
        entries = [name for group in groups.values() for name in group]
        if odd := sorted(self.routes.keys() ^ set(entries)):
            raise Mistake(f"only one of routes.cc and meanings.toml has the route {odd[0]}: "
                          "add it there, or remove it")
        yield self.table["introduction"].strip()
        yield _table(["route", "description"],
                     [[_link(name, f"`{name}`"), self.routes[name].summary] for name in entries])
        for title, group in groups.items():
            yield f"## {title}"
            for name, entry in group.items():
                yield from self.route(name, entry)
        yield "## Shared objects"
        for struct, entry in self.linked.items():
            yield f"### {entry['title']}"
            yield _prose(entry["note"])
            yield self.fields(struct, "field")

    def text(self) -> str:
        text = "\n\n".join(self.blocks()) + "\n"
        if unused := sorted(self.structs.keys() - self.shown):
            raise Mistake(f"no route has the struct {unused[0]}: name it in meanings.toml")
        meant = {f"{struct}.{name}"
                 for struct, meanings in self.table["field"].items() for name in meanings}
        if gone := sorted(meant - self.shown):
            raise Mistake(f"no route has the field {gone[0]}: remove it from fields.toml")
        return text
