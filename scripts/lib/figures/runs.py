"""Turns the benchmarks' reports into figures."""

import json
from collections.abc import Iterator
from pathlib import Path
from statistics import median
from typing import Any

Figure = dict[str, float]
Report = dict[str, Any]

# For each throughput figure, the server whose benchmark run provides it.
PEERS = {"one_process": "tertulia", "cluster": "tertulia", "ejabberd": "ejabberd", "ceiling": "ceiling"}
NAMES = ["day", "phone", *PEERS, "session", "room"]
FAULTS = ["lost", "duplicated", "out_of_order", "errors", "gaps", "resets", "disconnections", "faults"]
DAY_MIX = {
    "delivered": 5,
    "notified": 5,
    "to_groups": 0,
    "foregrounds": 4,
    "chats": 4,
    "reactions": 1,
    "first_starts": 0.01,
}
# A rate of `scripts/bench day` counts as sustained if it exceeds none of these limits.
DAY_LIMITS = {
    "delivery_p95_ms": 200,
    "request_p95_ms": 500,
    "notification_p95_ms": 5000,
    "undelivered": 0,
    "unnotified": 0,
    "skipped": 0,
}


def reports_in(file: Path) -> Iterator[Report]:
    """One JSON object, or several in a row."""
    rest = file.read_text().strip()
    while rest:
        report, end = json.JSONDecoder().raw_decode(rest)
        yield report
        rest = rest[end:].lstrip()


def throughput(report: Report) -> Figure:
    if "peer" in report:
        rate, latency, cpu = report["per_second"], report["arrival"], report["cpu_us"]
        servers_us = cpu["servers"]
    else:
        rate, latency, cpu = report["acked_per_s"], report["deliver_ms"], report["cpu_us_per_message"]
        servers_us = sum(cpu[kind] for kind in ["router", "node", "server", "redis"])
    return {
        "rate": rate,
        "servers_us": servers_us,
        "postgres_us": cpu["postgres"],
        "p50_ms": latency["p50"],
        "p99_ms": latency["p99"],
    }


def day(report: Report) -> Figure:
    """The figure for the highest rate that stays within `DAY_LIMITS`."""
    held = [
        rate
        for rate in report["rates"]
        if rate["what"] == "messages"
        and not rate["faults"]
        and all(rate[field] <= limit for field, limit in DAY_LIMITS.items())
    ]
    if not held:
        raise ValueError("a run of the day has no rate that holds")
    highest = max(held, key=lambda rate: rate["per_s"])
    postgres_us = highest["cpu_us"]["postgres"]
    return {
        "rate": highest["per_s"],
        "servers_ms": (highest["servers_cpu_us"] - postgres_us) / 1000,
        "postgres_ms": postgres_us / 1000,
    }


def phone(report: Report) -> Figure:
    return {"total_kb": sum(report["memory"].values()), **report["memory"]}


def session(report: Report) -> Figure:
    parts = {f"{part}_kb": report[f"{part}_kb_per_session"] for part in ["router", "node", "kernel"]}
    return {"total_kb": sum(parts.values()), **parts}


def room(report: Report) -> Figure:
    watching = report["watching"]
    return {
        "p99_s": watching["deliver_ms"]["p99"] / 1000,
        "others_p99_ms": watching["others_deliver_ms"]["p99"],
        "servers_us": watching["cpu_us_per_delivery"],
    }


def figure_of(name: str, report: Report) -> Figure | None:
    """The figure from one report, or `None` if the report measured a different load."""
    if name == "day":
        if (report.get("client"), report.get("mix")) != ("current", DAY_MIX):
            return None
        is_one_process = "server" in report["rates"][0]["cpu_us"]
        return day(report) if report["users"] == 8000 and is_one_process else None
    if name == "phone":
        return phone(report) if report.get("client") == "current" and report["connected"] >= 100_000 else None
    if name == "session":
        return session(report) if report.get("sessions") == 100_000 else None
    if name == "room":
        is_of_room = (report.get("visitors"), report.get("messages_per_s")) == (20_000, 10)
        return room(report) if is_of_room and report["watching"]["others_deliver_ms"] else None
    load = (report.get("peer", "tertulia"), report.get("profile"), report.get("rate"))
    return throughput(report) if load == (PEERS[name], "apps-4000", None) else None


def measured(name: str, files: list[Path]) -> Figure:
    """The figure as the median over the runs that measured its load."""
    if name not in NAMES:
        raise ValueError(f"unknown figure {name}: expected one of {', '.join(NAMES)}")
    runs = []
    for file in files:
        for report in reports_in(file):
            if run := figure_of(name, report):
                if faults := [fault for fault in FAULTS if report.get(fault)]:
                    raise ValueError(f"{file} has a failed run: {', '.join(faults)}")
                runs.append(run)
    if not runs:
        raise ValueError(f"these files have no run of the load for {name}: see --help")
    figure = {field: median(run[field] for run in runs) for field in runs[0]}
    if name in PEERS:
        figure |= {"lowest": min(run["rate"] for run in runs), "highest": max(run["rate"] for run in runs)}
    return {field: round(value, 2) for field, value in figure.items()}
