"""Makes the OpenAPI 3.1 description of the API, from the same sources as the reference."""

import json
import re
from collections.abc import Iterator
from typing import Any

from declarations import Mistake, Route
from reference import TOP, Reference, Sources, bodies_of

DESCRIPTION = TOP / "src/manual/openapi.json"

Json = dict[str, Any]

_STRING = {"type": "string"}
_INTEGER = {"type": "integer", "format": "int64"}
_LIST: Json = {"type": "array", "items": _STRING}
# As ToJson in src/api/schema/json.h writes them.
_TYPES: dict[str, Json] = {
    "bool": {"type": "boolean"},
    "double": {"type": "number", "format": "double"},
    "int64_t": _INTEGER,
    "uint64_t": {"type": "string", "pattern": "^[0-9]+$"},
    "std::string": _STRING,
    "TextOrNull": {"type": ["string", "null"]},
    "StringMap": {"type": "object", "additionalProperties": _STRING},
    "CountMap": {"type": "object", "additionalProperties": _INTEGER},
    "Json": {"type": "object", "additionalProperties": True},
}
# By the keys of [parameter_types] in meanings.toml.
_PARAMETERS: dict[str, Json] = {
    "string": {"schema": _STRING},
    "flag": {"schema": _TYPES["bool"]},
    "count": {"schema": {"type": "integer", "minimum": 1}},
    "digits": {"schema": _TYPES["uint64_t"]},
    "repeated": {"schema": _LIST, "style": "form", "explode": True},
    "commas": {"schema": _LIST | {"minItems": 1}, "style": "form", "explode": False},
}


def _markdown(text: str) -> str:
    """In one line. A link within the reference now needs the name of that page."""
    return " ".join(text.split()).replace("](#", "](api-routes.md#")


def _capital(text: str) -> str:
    return text[0].upper() + text[1:]


def _has_version(route: Route, entry: Json) -> bool:
    return "index" in route.parameters or entry.get("has_version", False)


class OpenApi:
    def __init__(self, sources: Sources) -> None:
        self.reference = Reference(sources)
        self.reference.text()  # refuses what only one of the sources has
        self.table = self.reference.table
        self.own: Json = self.table["openapi"]
        self.schemas: Json = {}

    # ---- types ----

    def type(self, kind: str) -> Json:
        """The schema of a C++ type. Structs and unions become named schemas."""
        wrapper, _, inner = kind.removesuffix(">").partition("<")
        if wrapper == "IfSet":
            return self.type(inner)
        if wrapper == "std::vector":
            return {"type": "array", "items": self.type(inner)}
        if wrapper == "std::optional":
            value = self.type(inner)
            if "$ref" in value:
                return {"anyOf": [value, {"type": "null"}]}
            return value | {"type": [value["type"], "null"]}
        if kind in _TYPES:
            return _TYPES[kind]
        if kind not in self.schemas:
            self.schemas[kind] = self.named(kind)
        return {"$ref": f"#/components/schemas/{kind}"}

    def named(self, kind: str) -> Json:
        if union := self.table["union"].get(kind):
            # Not oneOf: objects may gain fields, so a value can match several of them.
            return {"description": _markdown(union["note"]),
                    "anyOf": [self.type(each) for each in union["of"]]}
        if kind not in self.reference.structs:
            raise Mistake(f"the type {kind} is unknown: add it to _TYPES in openapi.py")
        fields = self.reference.structs[kind]
        schema: Json = {"type": "object"}
        if shared := self.reference.shared.get(kind):
            schema["description"] = _markdown(shared["note"])
        if required := [each.name for each in fields if not each.type.startswith("IfSet<")]:
            schema["required"] = required
        schema["properties"] = {
            each.name: self.type(each.type)
            | {"description": _markdown(self.reference.meaning(kind, each))} for each in fields}
        if kind in self.own["type"]:
            schema["properties"]["type"] |= self.own["type"][kind]
        return schema

    # ---- routes ----

    def parameter_type(self, name: str) -> Json:
        for kind, names in self.table["parameter_types"].items():
            if name in names:
                return _PARAMETERS[kind]
        raise Mistake(f"the parameter '{name}' has no type: add it to [parameter_types] in "
                      "meanings.toml")

    def header(self, name: str) -> Json:
        return {"description": _markdown(self.own["header"][name]), "schema": _STRING}

    def parameters(self, route: Route, entry: Json) -> Iterator[Json]:
        for name, meaning in self.reference.parameters(route, entry.get("parameter", {})).items():
            if name == "{name}":
                place = {"name": "name", "in": "path", "required": True, "schema": _STRING}
            else:
                place = {"name": name, "in": "query", **self.parameter_type(name)}
            if name in entry.get("required", []):
                place["required"] = True
            # The agent takes both words, and a generated client has only the second.
            yield place | {"description": _markdown(re.sub("^`1`", "`true`", meaning))}
        cached = ["If-None-Match"] if _has_version(route, entry) else []
        for name in entry.get("request_headers", []) + cached:
            yield {"name": name, "in": "header", **self.header(name)}

    def response(self, text: str, bodies: dict[str, str], *headers: str) -> Json:
        warnings = ("Muster-Warning", "Muster-Filter-Warning")
        found: Json = {"description": _markdown(text),
                       "headers": {name: {"$ref": f"#/components/headers/{name}"}
                                   for name in (*warnings, *headers)}}
        if bodies:
            found["content"] = {media: {"schema": self.type(kind)}
                                for media, kind in bodies.items()}
        return found

    def error(self, kind: str) -> Json:
        return self.response(self.own["error"], {"application/json": kind}, "Retry-After")

    def responses(self, route: Route, entry: Json) -> Json:
        headers = ["Muster-Version", "ETag"] if _has_version(route, entry) else []
        text = f"The response is {entry['answer_is']}." if "answer_is" in entry else "Success."
        found = {"200": self.response(text, bodies_of(entry), *headers)}
        if headers:
            found["304"] = self.response(self.own["unchanged"], {}, *headers)
        found["default"] = (self.error(entry["error"]) if "error" in entry
                            else {"$ref": "#/components/responses/Error"})
        return found

    def operation(self, route: Route, entry: Json, tag: str) -> Json:
        if not re.fullmatch("[a-z][A-Za-z]+", entry.get("id", "")):
            raise Mistake(f"{route.name} needs an `id` in meanings.toml, such as listMembers")
        found: Json = {
            "operationId": entry["id"],
            "tags": [tag],
            "summary": _capital(route.summary),
            "description": _markdown(f"{route.needs} {entry.get('note', '')}"),
            # The empty choice: some callers have the right without a token.
            "security": [] if route.right == "none" else [{"token": [route.right]}, {}],
        }
        if parameters := list(self.parameters(route, entry)):
            found["parameters"] = parameters
        if "request" in entry:
            found["requestBody"] = {
                "required": True,
                "content": {"application/json": {"schema": self.type(entry["request"])}}}
        return found | {"responses": self.responses(route, entry)}

    def paths(self) -> Json:
        found: Json = {}
        owners: dict[str, str] = {}  # routes by id
        for title, group in self.table["route"].items():
            if title not in self.own["tag"]:
                raise Mistake(f"'{title}' has no tag: add it to [openapi.tag] in meanings.toml")
            for name, entry in group.items():
                method, path = name.split()
                found.setdefault(path, {})[method.lower()] = self.operation(
                    self.reference.routes[name], entry, self.own["tag"][title])
                if (owner := owners.setdefault(entry["id"], name)) != name:
                    raise Mistake(f"{owner} and {name} have the same id: change the newer one")
        return found

    def text(self) -> str:
        paths, error = self.paths(), self.error("ErrorAnswer")
        asked = {each["name"] for path in paths.values() for operation in path.values()
                 for each in operation.get("parameters", [])}
        return json.dumps({
            "openapi": "3.1.0",
            # The version of the API, as in /v1. That of the program would outdate the file.
            "info": {"title": "Muster", "version": "1",
                     "description": self.own["introduction"].strip(),
                     "license": {"name": "MIT", "identifier": "MIT"}},
            "servers": [{"url": "/", "description": "agent"}],
            "tags": [{"name": tag, "description": title} for title, tag in self.own["tag"].items()],
            "paths": paths,
            "components": {
                "securitySchemes": {"token": {"type": "http", "scheme": "bearer",
                                              "description": _markdown(self.own["token"])}},
                "headers": {name: self.header(name) for name in self.own["header"]
                            if name not in asked},
                "responses": {"Error": error},
                "schemas": dict(sorted(self.schemas.items())),
            },
        }, indent=2) + "\n"
