"""Reads why a service is down, from the API and from the agent's log."""


def reasons(host):
    services = host.get("/v1/services?status=down").get("services", [])
    return {each["service"]: each["reason"] for each in services}


def logged(host, service):
    return [line for line in host.log().splitlines()
            if "service.down" in line and f"service={service}:8080" in line]
