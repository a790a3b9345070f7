"""Registers and lists instances of the service `web`."""

import json


def offer(host, **fields):
    return host.get("/v1/services/web:8080", "PUT", json.dumps(fields))


def listed(host, query="status=up"):
    found = host.get(f"/v1/services?{query}").get("services", [])
    return sorted(each["address"].removesuffix(":8080") for each in found)
