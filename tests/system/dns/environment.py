import json

from tests.compat import releases
from tests.harness import unpacked


def variables(options):
    programs = releases.all_programs() if options.released else {}
    return {**unpacked.variables(), releases.FOUND: json.dumps(programs)}
