import os
import sys

from tests.harness import conda
from tests.harness import rack
from tests.harness import unpacked

# The tutorial of 1.0.0 needs these in addition to the packages of tools/setup.
TUTORIAL_PACKAGES = [f"python3-{name}" for name in
                     "asgiref fastapi pydantic starlette typing-extensions uvicorn wsproto".split()]


def from_conda():
    """The newest versions of conda-forge, which lacks gunicorn and gevent for Python 3.15."""
    libraries = ["httpx=0.28.1", "requests=2.34.2"]
    if not (python := conda.install("python", "3.15.1", *libraries)):
        sys.exit("--conda needs micromamba on the PATH")
    servers = conda.install("gunicorn", "25.1.0", "python=3.14", "gevent=25.9.1", "uvicorn",
                            *libraries)
    go, node = conda.install("go-nocgo", "1.26.3"), conda.install("nodejs", conda.NODE_VERSION)
    return {"CLIENT_PYTHON": f"{python}/bin/python3", "SERVER_PYTHON": f"{servers}/bin/python3",
            "PATH": f"{go}/bin:{node}/bin:{os.environ['PATH']}", "CGO_ENABLED": "0"}


def variables(options):
    more = from_conda() if options.conda else {}
    if options.released:
        root = unpacked.unpack("muster-fastapi", TUTORIAL_PACKAGES)
        more["TUTORIAL_PACKAGES"] = f"{root}/usr/lib/python3/dist-packages"
    return {"HOME": rack.TOP, "GOCACHE": f"{conda.CACHE}/go-build", "GOPROXY": "off",
            "LANG": "C.UTF-8", **more}
