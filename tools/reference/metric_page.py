"""Generates metrics.md from metrics.cc, the response of a real agent, and metrics.toml."""

import re
from typing import Any

import layout
from layout import Mistake
from sources import STRING, Sources, joined

_INTRO = """
`GET /metrics` returns these metrics in the Prometheus text format. [Monitoring](monitoring.md)
explains how to scrape them, and which ones to alert on.

Counters start at 0 whenever the agent starts. Labels name at most 10 members, so the number of
series is bounded.
"""
_FAMILY = re.compile(rf'\b(Gauge|Counter)\(\s*"muster_(\w+)",\s*({STRING})')

Labels = dict[str, list[str]]  # the values of each label


def _sampled_labels(response: str) -> dict[str, Labels]:
    metrics: dict[str, Labels] = {}
    for name, pairs in re.findall(r"^muster_(\w+)(.*)", response, re.MULTILINE):
        labels = metrics.setdefault(name, {})
        for label, value in re.findall(r'(\w+)="([^"]*)"', pairs):
            if value not in labels.setdefault(label, []):
                labels[label].append(value)
    return metrics


def _describe(labels: Labels, data: dict[str, Any]) -> str:
    return " ".join(f"Values of `{label}`: {', '.join(f'`{value}`' for value in values)}."
                    for label, values in labels.items() if label not in data["open_labels"])


def text(sources: Sources) -> str:
    source = sources.files["src/api/requests/metrics.cc"]
    families = {name: (kind.lower(), joined(help)) for kind, name, help in _FAMILY.findall(source)}
    data = sources.data("metrics.toml")
    layout.require_same("metric", families,
                        (name for group in data["groups"] for name in group["metrics"]),
                        "metrics.toml")
    sampled = _sampled_labels(sources.metrics)
    if differing := sorted(families.keys() ^ {*sampled, *data["unsampled"]}):
        raise Mistake(f"metrics.cc and the sample agent differ in these metrics: {differing}; if a "
                      "metric needs a special setting, add it to 'unsampled' in metrics.toml")
    blocks = [layout.prose(_INTRO)]
    for group in data["groups"]:
        rows = []
        for name, note in group["metrics"].items():
            kind, help = families[name]
            labels = sampled.get(name, {})
            selector = f"{{{','.join(labels)}}}" if labels else ""
            description = re.sub(r"'(muster [^']*)'", r"`\1`", help)
            rows.append([f"`muster_{name}{selector}`", kind,
                         f"{description} {note} {_describe(labels, data)}"])
        blocks += [f"## {group['title']}", layout.prose(group.get("intro", "")),
                   layout.table(["Metric and labels", "Type", "Description"], rows)]
    return layout.page("Metrics", blocks)
