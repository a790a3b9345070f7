"""Calls the service `web` until its input ends, and prints the results as JSON.

It sends up to 20 requests a second, updates its list only once a second, and never retries.
"""

import collections
import http.client
import json
import select
import subprocess
import sys
import time
import urllib.request

served, failures = collections.Counter(), []
instances, expires = [], 0.0
while not select.select([sys.stdin], [], [], 0.05)[0]:
    if time.monotonic() > expires:
        instances = subprocess.check_output("muster services web --status up -o address".split(),
                                            text=True).split()
        expires = time.monotonic() + 1
    if not instances:
        failures.append("no instance is up")
        continue
    address = instances[(served.total() + len(failures)) % len(instances)]
    try:
        with urllib.request.urlopen(f"http://{address}/", timeout=10) as response:
            response.read()
        served[address] += 1
    except (OSError, http.client.HTTPException) as error:
        failures.append(f"{address}: {error}")
json.dump({"served": served, "failures": failures}, sys.stdout)
