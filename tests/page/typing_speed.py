"""Measures how fast the search box responds with 10,000 members and 30,000 instances."""

import statistics
import time

import stories
from browser import Browser
from server import Server

QUERIES = ("node-9876", "shop-3 v=2 zone!=eu-c", "!track exporter", "10.0.39.")
# Records the time from each key press to the end of the next frame.
RECORD = """window.delays = [];
addEventListener('keydown', ({ timeStamp }) => requestAnimationFrame(() =>
  setTimeout(() => delays.push(performance.now() - timeStamp))));"""
# The sort links include the query once its results are drawn.
HAS_RESULTS = """new URLSearchParams(document.querySelector('#members th a')?.hash.split('?')[1])
  .get('q') === document.querySelector('#search').value"""


def measure() -> None:
    story = stories.inventory()
    waits = []
    with Browser() as browser:
        browser.show()
        browser.open(Server(story).url)
        browser.wait("document.querySelector('#picture')?.hidden === false")
        browser.run(RECORD)
        browser.call("Performance.enable", timeDomain="threadTicks")
        for query in QUERIES:
            story.services[0]["tags"] = {"query": query}  # the list changes during the measurement
            browser.run("document.querySelector('#search').select()")
            for key in query:
                time.sleep(0.15)
                browser.press(key)
            began = time.monotonic()
            assert browser.wait(HAS_RESULTS)
            waits.append(time.monotonic() - began)
            assert browser.run("document.querySelector('#search').value") == query
        metrics = browser.call("Performance.getMetrics")["metrics"]
        busy = next(each["value"] for each in metrics if each["name"] == "TaskDuration")
        delays = sorted(browser.run("delays"))
    print(f"Results after the last key: median {statistics.median(waits) * 1000:.0f} ms")
    print(f"CPU time per key, including updates: {busy / len(delays) * 1000:.0f} ms")
    print(f"{len(delays)} keys: median {statistics.median(delays):.0f} ms, "
          f"95th percentile {delays[len(delays) * 95 // 100]:.0f} ms, maximum {delays[-1]:.0f} ms")
