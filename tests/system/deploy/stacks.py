"""The applications under test. Each command runs in a copy of apps/, and listens on port 8080."""

import dataclasses
from signal import SIGHUP, SIGQUIT, SIGTERM, SIGUSR1, Signals


@dataclasses.dataclass(frozen=True)
class Stack:
    command: str
    stop: Signals = SIGTERM
    reload: Signals | None = None
    build: str = ""
    is_graceful: bool = True  # whether it finishes open requests when it runs without Muster


NODE = "node server.cjs"
NGINX = "nginx -e stderr -p . -c nginx.conf"
GUNICORN = "gunicorn --workers 3 --bind :8080 views:wsgi"

# One stack for each kind of process tree.
SHORT = {
    "node": Stack(NODE),
    "nginx": Stack(NGINX, SIGQUIT, SIGHUP),
    "node_cluster": Stack("node cluster.cjs"),
    "npm": Stack("npm start"),
    "sh_nginx": Stack(f"sh -c '{NGINX}; exit $?'", SIGQUIT, SIGHUP),
    "bash_nginx": Stack(f"bash plain.sh {NGINX}", SIGQUIT),
    "forwarding_script": Stack(f"bash forward.sh {NODE}"),
    "restart_loop": Stack(f"bash loop.sh {NODE}"),
}

ALL = SHORT | {
    "plain_script": Stack(f"bash plain.sh {NODE}"),
    "make": Stack(f"make --eval 'serve: ; {NODE}' serve"),
    "setpriv": Stack(f"setpriv --reuid=nobody --regid=nogroup --clear-groups {NODE}"),
    "runuser": Stack(f"runuser --user nobody -- {NODE}", is_graceful=False),
    "gunicorn": Stack(GUNICORN, reload=SIGHUP),
    "sh_gunicorn": Stack(f"sh -c 'cd . && {GUNICORN}'", reload=SIGHUP),
    "uvicorn": Stack("uvicorn --workers 2 --lifespan off --host 0.0.0.0 --port 8080 views:asgi"),
    "flask": Stack("python3 -m flask --app flask_site --debug run --host 0.0.0.0 --port 8080",
                   is_graceful=False),
    "django": Stack("python3 -m django runserver --settings django_site 0.0.0.0:8080",
                    is_graceful=False),
    "puma": Stack("puma --environment production --workers 2 --port 8080", reload=SIGUSR1),
    "go": Stack("./server", build="go build server.go"),
    "go_run": Stack("go run server.go"),
    "java": Stack("java -Xmx64m Server", build="javac Server.java"),
}
