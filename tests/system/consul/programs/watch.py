"""Keeps the healthy instances of `web` in a file, with python-consul2: watch.py FILE"""

import json
import os
import sys
import time
from pathlib import Path

import consul

REQUESTS_MAX = 1000

client, index = consul.Consul(), None
for _ in range(REQUESTS_MAX):
    try:
        index, entries = client.health.service("web", index=index, passing=True, wait="10m")
    except (OSError, consul.ConsulException) as error:
        print(f"watch.py: {error}", flush=True)
        time.sleep(0.5)
        continue
    Path(f"{sys.argv[1]}.new").write_text(json.dumps(entries))
    os.rename(f"{sys.argv[1]}.new", sys.argv[1])
