from tests.harness import conda
from tests.harness import rack


def variables(options):
    return {"HOME": rack.TOP, "GOCACHE": f"{conda.CACHE}/go-build", "GOPROXY": "off",
            "LANG": "C.UTF-8"}
