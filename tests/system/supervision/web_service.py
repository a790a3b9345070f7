"""Runs a command as the service `web` under `muster run`."""


def run(host, flags, *program, before=()):
    return host.spawn(*before, *host.command(f"run --service web:8080 {flags} --"), *program)


def web_is_up(host):
    host.says("services web --status up --expect 1", 0)
