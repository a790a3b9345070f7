"""Prints the nanoseconds per choice for each service in the arguments."""

import sys
import timeit

from muster_client import Muster

PICKS = 2_000

with Muster() as muster:
    for name in sys.argv[1:]:
        print(timeit.timeit(muster.resolve(name).pick, number=PICKS) * 1e9 / PICKS)
