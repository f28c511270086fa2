#!/usr/bin/env python3
"""Generates the dashboards in dashboards/ from the declarations in this file.

  generate.py                writes them
  generate.py --check        fails if a file is out of date or a consistency check fails: see faults()
  generate.py --expressions  prints the panels' queries, one per line: dashboard, panel and expression, separated by tabs
"""

import json
import re
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parent.parent
PROMETHEUS = HERE.parent / "prometheus"

# Must match provisioning/datasources/tertulia.yml.
SOURCE = {"type": "prometheus", "uid": "tertulia"}
COLUMNS = 24
PER_SECOND = "suffix:/s"


@dataclass(frozen=True)
class Panel:
    title: str
    # The question that the panel answers, shown as its description.
    question: str
    unit: str
    # Expressions keyed by legend. In a table, the legend names the value column.
    queries: dict[str, str]
    kind: str = "timeseries"
    # The threshold at which values turn red. Charts draw it as a line.
    limit: float | None = None
    width: int = 8
    stacked: bool = False


@dataclass(frozen=True)
class Dashboard:
    name: str
    title: str
    panels: list[Panel]
    # Adds the variable `process`, which selects among this job's processes.
    job: str | None = None


# Matches the selected processes.
CHOSEN = 'process=~"$process"'


def rate(metric, by="", where=""):
    """The per-second rate of the series that match `where`, summed by the labels in `by`."""
    return f"sum by ({by}) (rate({metric}{{{where}}}[$__rate_interval]))"


def quantile(percent, metric, by="", where=""):
    """A percentile of a histogram."""
    return f"histogram_quantile({percent / 100}, {rate(f'{metric}_bucket', f'le, {by}' if by else 'le', where)})"


def quantiles(metric, where=""):
    return {f"p{percent}": quantile(percent, metric, where=where) for percent in (50, 95, 99)}


def or_none(expression, label):
    """Falls back to one series of 0 if the result is empty: many counters are absent until their first increment."""
    return f'{expression} or on () label_replace(vector(0), "{label}", "none", "", "")'


OVERVIEW = Dashboard("overview", "Overview", [
    Panel("Processes down", "How many processes do not respond to scrapes?", "none",
          {"down": 'count(up{job=~"tertulia-.+"} == 0) or vector(0)'}, "stat", limit=1, width=4),
    Panel("Slots not served", "Does every conversation have an owner?", "none",
          {"slots": "max(tertulia_node_slots) - sum(tertulia_node_slots_serving)"}, "stat", limit=1, width=4),
    Panel("Failed sends", "What share of sends fails because of the cluster?", "percentunit",
          {"failed": "tertulia:sends_failed:ratio"}, "stat", limit=0.01, width=4),
    Panel("Clients", "How many clients are connected?", "short",
          {"clients": "sum(active_websocket_connections)"}, "stat", width=4),
    Panel("Messages", "How many messages are sent per second?", PER_SECOND,
          {"messages": rate("messages_sent_total", where='status="ok"')}, "stat", width=4),
    Panel("Pending jobs", "How many notifications and webhooks wait for a worker?", "short",
          {"jobs": 'sum(max by (queue, state) (tertulia_queue_depth{state!="dead"})) or vector(0)'}, "stat", width=4),
    Panel("Targets", "How close is each measure to its target? Above 100 %, the target is missed. Times are 95th percentiles.",
          "percentunit", {
              "delivery, of 200 ms": "tertulia:delivery_seconds:p95 / 0.2",
              "answer ({{api}}), of 500 ms": "tertulia:api_seconds:p95 / 0.5",
              "query ({{query}}), of 50 ms": "tertulia:query_seconds:p95 / 0.05",
              "notification, of 5 s": "tertulia:push_seconds:p95 / 5 or on () vector(0)",
              "connections to stores, of 80 %": "max(tertulia:pool_use:ratio) / 0.8",
              "memory, of 70 %": "max(tertulia:memory_use:ratio) / 0.7",
          }, limit=1, width=12),
    Panel("Alerts", "Which alerts are firing?", "none",
          {"series": or_none('count by (alertname, severity) (ALERTS{alertname=~"Tertulia.+", alertstate="firing"})', "alertname")},
          "table", width=6),
    Panel("Faults in the last hour", "Which faults occurred, and how often? All should be rare.", "short",
          {"times": "sort_desc(round(sum by (fault) (increase(tertulia:faults:total[1h]))))"}, "table", width=6),
    Panel("Processor time", "Which process is busy? 100 % is one core.", "percentunit",
          {"{{process}}": rate("process_cpu_seconds_total", "process", 'job=~"tertulia-.+"')}),
    Panel("Memory", "Is a process's memory use growing?", "bytes",
          {"{{process}}": 'sum by (process) (process_resident_memory_bytes{job=~"tertulia-.+"})'}),
    Panel("Versions", "Which version runs where, and since when?", "s",
          {"up for": "(time() - process_start_time_seconds) * on (job, instance) group_left (version) tertulia_build_info"}, "table"),
])

DELIVERY = Dashboard("delivery", "Delivery", [
    Panel("Sends", "Which results do sends return?", PER_SECOND,
          {"{{status}}": rate("messages_sent_total", "status")}, stacked=True),
    Panel("Ack latency", "How long does a sender wait?", "s",
          quantiles("tertulia_router_command_latency_seconds", where='type="dm:send"'), limit=0.5),
    Panel("Delivery latency", "How long does a message take from its commit to the recipient's session?", "s",
          quantiles("message_delivery_latency_seconds"), limit=0.2),
    Panel("Late deliveries", "How old is the oldest message that has not reached a mailbox yet?", "s",
          {"{{process}}": "max by (process) (tertulia_node_delivery_lag_seconds)"}),
    Panel("Pushes", "Do clients keep up with their pushes?", PER_SECOND,
          {"handed over": rate("tertulia_router_pushes_total"), "dropped": rate("tertulia_router_pushes_dropped_total")}),
    Panel("Commands held", "Why are commands held?", PER_SECOND,
          {"{{reason}}": or_none(rate("tertulia_routing_holds_total", "reason"), "reason")}),
    Panel("Resyncs", "Why do clients have to resync?", PER_SECOND,
          {"{{reason}}": or_none(rate("tertulia_router_resyncs_total", "reason"), "reason")}),
    Panel("Commands", "Which commands do clients send?", PER_SECOND,
          {"{{type}}": rate("tertulia_router_commands_total", "type") + " > 0"}),
    Panel("Response time", "Which commands are slow? 95th percentiles.", "s",
          {"{{type}}": quantile(95, "tertulia_router_command_latency_seconds", "type") + " > 0"}),
    Panel("Errors", "Which errors do clients receive?", PER_SECOND,
          {"{{code}}": or_none(rate("tertulia_router_errors_total", "code"), "code")}),
    Panel("REST requests", "Do requests succeed?", PER_SECOND,
          {"{{status}}": or_none(rate("tertulia_router_rest_requests_total", "status"), "status")}),
])

SHARDS = Dashboard("shards", "Shards and moves", [
    Panel("Slots served", "How many slots does each node serve, and are all slots covered?", "none",
          {"{{process}}": "sum by (process) (tertulia_node_slots_serving)"}, stacked=True, width=12),
    Panel("Slots not taken over", "Which node owns slots that it does not serve yet?", "none",
          {"{{process}}": "sum by (process) (tertulia_node_slots_owned - tertulia_node_slots_serving)"}, limit=1, width=12),
    Panel("Unreachable peers", "How many peers has each node lost contact with?", "none",
          {"{{process}}": "sum by (process) (tertulia_node_nodes_absent)"}, limit=1),
    Panel("Slots given to another node", "When did slots change owner, and why? Counted since the nodes started.", "none",
          {"{{why}}": or_none("sum by (why) (tertulia_node_slots_reassigned_total)", "why")}),
    Panel("Leader", "Which node assigns slots? Without a leader, no slot changes owner.", "none",
          {"{{process}}": "sum by (process) (tertulia_node_leading)"}, stacked=True),
    Panel("Busiest slot", "Is one slot much busier than the others? `tertuliactl top` says which.", PER_SECOND, {
        "busiest": 'max(tertulia_node_slot_events_per_second{rank="max"})',
        "mean": 'avg(tertulia_node_slot_events_per_second{rank="mean"})',
    }),
    Panel("Age of the map", "Which process uses an older shard map than the others?", "suffix: versions",
          {"{{process}}": "scalar(max(tertulia_routing_map_version)) - sum by (process) (tertulia_routing_map_version)"}),
    Panel("Moves between stores", "Do moves between stores complete? Counted since the nodes started.", "none", {
        "slots moved": "sum(tertulia_node_slots_moved_total)",
        "moves aborted ({{reason}})": "sum by (reason) (tertulia_node_moves_aborted_total)",
    }),
    Panel("Sealed for a move", "How long do moves block writes? Covers all moves since the nodes started.", "s",
          {"p95": "histogram_quantile(0.95, sum by (le) (tertulia_node_move_sealed_seconds_bucket)) or vector(0)"}, limit=0.5),
    Panel("Unanswered calls", "Which processes make calls that get no response?", PER_SECOND,
          {"{{process}}: {{kind}}, {{outcome}}": or_none(
              rate("tertulia_rpc_calls_total", "process, kind, outcome", 'side="client", outcome!~"answered|refused"') + " > 0",
              "process")}),
])

STORES = Dashboard("stores", "Stores", [
    Panel("Events committed", "How many events does each node write?", PER_SECOND,
          {"{{process}}": rate("tertulia_node_commit_events_sum", "process", CHOSEN)}, stacked=True),
    Panel("Commit latency", "Are the stores fast enough for writers?", "s",
          quantiles("tertulia_node_commit_seconds", CHOSEN), limit=0.05),
    Panel("Events in a commit", "How many events share a commit? The number rises when the store is the bottleneck.", "short",
          {"{{process}}": rate("tertulia_node_commit_events_sum", "process", CHOSEN) + " / "
                          + rate("tertulia_node_commit_events_count", "process", CHOSEN)}),
    Panel("Read latency", "Are the stores fast enough for readers? The 95th percentile.", "s",
          {"{{query}}": quantile(95, "tertulia_node_query_seconds", "query", CHOSEN)}, limit=0.05),
    Panel("Reads that failed", "Do reads fail? Failed reads are not included in the read latency.", PER_SECOND,
          {"{{process}}, store {{store}}": or_none(
              rate("tertulia_node_query_failures_total", "process, store", CHOSEN), "process")}),
    Panel("Reads by standbys", "Do standbys serve the reads that they could? The primary serves them if a standby lags or is down.",
          PER_SECOND, {"{{outcome}}": or_none(rate("tertulia_node_standby_reads_total", "outcome", CHOSEN), "outcome")}, stacked=True),
    Panel("Connections in use", "Do reads wait for a connection? Averaged over two minutes. node.pool_size sizes the pool `reads`.",
          "percentunit", {"{{process}}, store {{store}}: {{pool}}": f"tertulia:pool_use:ratio{{{CHOSEN}}}"}, limit=0.8),
    Panel("Waiting for a commit", "Does a store fall behind? Above node.append_queue_bytes, sends are refused.", "bytes",
          {"store {{store}}": f"sum by (store) (tertulia_node_lane_queued_bytes{{{CHOSEN}}})"}),
    Panel("Inbox rows written", "How many writes do conversation lists cause?", PER_SECOND,
          {"{{process}}": rate("tertulia_node_fold_rows_sum", "process", CHOSEN)}),
    Panel("Inbox commit latency", "Do conversation lists fall behind?", "s",
          quantiles("tertulia_node_fold_seconds", CHOSEN)),
    Panel("Failed store connections", "Which node cannot reach a store?", PER_SECOND,
          {"{{process}}, store {{store}}": rate("tertulia_node_lane_reopen_failures_total", "process, store", CHOSEN)}),
    Panel("Commits refused", "Were nodes deposed, and do clients retry committed sends? Neither loses data.", PER_SECOND, {
        "fenced": rate("tertulia_node_fenced_batches_total", where=CHOSEN),
        "with a retry": rate("tertulia_node_duplicate_batches_total", where=CHOSEN),
    }),
    Panel("Cache", "Does the cache save reads from the stores? Only `hit` and `shared` do.", PER_SECOND,
          {"{{outcome}}": or_none(rate("tertulia_node_cache_requests_total", "outcome", CHOSEN), "outcome")}, stacked=True),
], job="tertulia-node")

QUEUE = Dashboard("queue", "Queue and push", [
    Panel("Jobs", "How many jobs are pending, and how many are dead letters?", "short",
          {"{{queue}}, {{state}}": or_none("max by (queue, state) (tertulia_queue_depth)", "queue")}),
    Panel("Oldest job", "Do workers keep up?", "s",
          {"{{queue}}": or_none("max by (queue) (tertulia_queue_oldest_seconds)", "queue")}, limit=120),
    Panel("Not enqueued yet", "How many jobs do nodes hold while waiting for an ack or for Redis?", "short", {
        "notifications": "sum(tertulia_node_notifications_waiting) or vector(0)",
        "webhooks": "sum(tertulia_node_webhooks_waiting) or vector(0)",
    }),
    Panel("Attempts", "How do attempts end?", PER_SECOND,
          {"{{queue}}, {{outcome}}": or_none(rate("tertulia_worker_jobs_total", "queue, outcome"), "queue")}),
    Panel("Job latency", "How late are notifications and webhooks? The 95th percentile.", "s",
          {"{{queue}}": or_none(quantile(95, "tertulia_worker_job_age_seconds", "queue"), "queue")}, limit=5),
    Panel("Push services", "How do push services respond?", PER_SECOND,
          {"{{platform}}, {{outcome}}": or_none(rate("tertulia_worker_pushes_total", "platform, outcome"), "platform")}),
    Panel("Push providers", "Do each app's credentials work?", PER_SECOND,
          {"{{provider}}, {{push_app}}, {{outcome}}":
           or_none(rate("tertulia_worker_push_results_total", "provider, push_app, outcome"), "provider")}),
    Panel("Request latency", "Are push services or webhook receivers slow? The 95th percentile.", "s", {
        "push service ({{platform}})": or_none(quantile(95, "tertulia_worker_push_seconds", "platform"), "platform"),
        "the app's receiver": quantile(95, "tertulia_worker_webhook_seconds") + " or vector(0)",
    }),
    Panel("Refused by Redis", "Is Redis unreachable or full?", PER_SECOND,
          {"{{fault}}": rate("tertulia:faults:total", "fault", 'fault=~"presence not published|.+ not queued"')}),
    Panel("Workers without Redis", "Is a worker cut off from its queues?", "none",
          {"{{queue}}": or_none("count by (queue) (tertulia_worker_queue_up == 0)", "queue")}, limit=1),
])

ROUTERS = Dashboard("routers", "Routers", [
    Panel("Clients", "Are clients spread evenly?", "short",
          {"{{process}}": f"sum by (process) (active_websocket_connections{{{CHOSEN}}})"}, stacked=True),
    Panel("Handshakes", "How many clients connect, and are they accepted?", PER_SECOND,
          {"{{outcome}}": rate("tertulia_router_handshakes_total", "outcome", CHOSEN)}),
    Panel("Sessions ended", "Why do sessions end?", PER_SECOND,
          {"{{reason}}": or_none(rate("tertulia_router_sessions_closed_total", "reason", CHOSEN), "reason")}),
    Panel("Clients refused", "Which router is full?", PER_SECOND,
          {"{{process}}": rate("tertulia:faults:total", "process", f'fault=~"(connections|handshakes) .+", {CHOSEN}')}),
    Panel("Commands refused by rate limits", "Which actions hit rate limits? Are the limits too low?", PER_SECOND,
          {"{{action}}": or_none(rate("tertulia_router_rate_limited_total", "action", CHOSEN), "action")}),
    Panel("Nodes connected", "Does each router reach every node?", "none",
          {"{{process}}": f"sum by (process) (tertulia_routing_links_up{{{CHOSEN}}})"}),
    Panel("Pending commands", "How many bytes of unanswered commands do routers hold?", "bytes",
          {"{{process}}": f"sum by (process) (tertulia_router_held_bytes{{{CHOSEN}}})"}),
    Panel("Open files", "How close is each router to its open-file limit (LimitNOFILE)?", "percentunit",
          {"{{process}}": f"sum by (process) (process_open_fds{{{CHOSEN}}} / process_max_fds)"}, limit=0.8),
    Panel("Bucket requests", "Do uploads work?", PER_SECOND,
          {"{{request}}, {{outcome}}": or_none(
              rate("tertulia_router_storage_requests_total", "request, outcome", CHOSEN), "request")}),
], job="tertulia-router")

DASHBOARDS = [OVERVIEW, DELIVERY, SHARDS, STORES, QUEUE, ROUTERS]


def panel_json(panel, number, place):
    is_table = panel.kind == "table"
    steps = [{"color": "green", "value": None}]
    if panel.limit is not None:
        steps.append({"color": "red", "value": panel.limit})
    defaults = {"unit": panel.unit, "min": 0, "thresholds": {"mode": "absolute", "steps": steps}}
    if panel.kind == "timeseries":
        defaults["color"] = {"mode": "palette-classic"}
        defaults["custom"] = {
            "drawStyle": "line",
            "lineWidth": 1,
            "fillOpacity": 20 if panel.stacked else 0,
            "showPoints": "never",
            "stacking": {"mode": "normal" if panel.stacked else "none", "group": "A"},
            "thresholdsStyle": {"mode": "off" if panel.limit is None else "dashed"},
        }
    options = {
        "timeseries": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": True, "calcs": []},
            "tooltip": {"mode": "multi", "sort": "desc"},
        },
        "stat": {
            "colorMode": "none" if panel.limit is None else "value",
            "graphMode": "area",
            "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": False},
            "textMode": "value",
        },
        "table": {"cellHeight": "sm", "showHeader": True},
    }
    shown = {
        "id": number,
        "type": panel.kind,
        "title": panel.title,
        "description": panel.question,
        "datasource": SOURCE,
        "gridPos": place,
        "fieldConfig": {"defaults": defaults, "overrides": []},
        "options": options[panel.kind],
        "targets": [
            {
                "refId": chr(ord("A") + at),
                "datasource": SOURCE,
                "editorMode": "code",
                "expr": expression,
                "legendFormat": legend,
                "format": "table" if is_table else "time_series",
                "instant": is_table,
                "range": not is_table,
            }
            for at, (legend, expression) in enumerate(panel.queries.items())
        ],
    }
    if is_table:
        hidden = {name: True for name in ("Time", "job", "instance")}
        columns = {"excludeByName": hidden, "renameByName": {"Value": next(iter(panel.queries))}}
        shown["transformations"] = [{"id": "organize", "options": columns}]
    return shown


def panels_json(panels):
    """Lays panels out from left to right, wrapping when a row is full. All panels in a row have the same height."""
    shown, x, y, height = [], 0, 0, 0
    for number, panel in enumerate(panels, 1):
        if x + panel.width > COLUMNS:
            x, y = 0, y + height
        height = 4 if panel.kind == "stat" else 8
        shown.append(panel_json(panel, number, {"x": x, "y": y, "w": panel.width, "h": height}))
        x += panel.width
    return shown


def variables_json(job):
    if job is None:
        return []
    values = f'label_values(up{{job="{job}"}}, process)'
    return [{
        "name": "process",
        "label": "Process",
        "type": "query",
        "datasource": SOURCE,
        "definition": values,
        "query": {"query": values, "refId": "StandardVariableQuery"},
        "refresh": 2,
        "sort": 1,
        "multi": True,
        "includeAll": True,
        "current": {"text": ["All"], "value": ["$__all"]},
    }]


def dashboard_json(dashboard):
    to_the_others = {
        "type": "dashboards", "tags": ["tertulia"], "title": "", "asDropdown": False, "keepTime": True, "includeVars": False,
    }
    shown = {
        "uid": f"tertulia-{dashboard.name}",
        "title": f"Tertulia: {dashboard.title}",
        "tags": ["tertulia"],
        "schemaVersion": 39,
        "editable": True,
        "graphTooltip": 1,
        "refresh": "10s",
        "time": {"from": "now-30m", "to": "now"},
        "links": [to_the_others],
        "templating": {"list": variables_json(dashboard.job)},
        "panels": panels_json(dashboard.panels),
    }
    return json.dumps(shown, indent=2, ensure_ascii=False) + "\n"


def unknown_metrics(text, declared):
    """The metric names in the text that are not declared. Quoted strings are ignored."""
    names = re.findall(r"\b(?:tertulia|messages?|active|process)[_:][a-z0-9_:]+", re.sub(r'"[^"]*"', '""', text))
    # A histogram exports series under three names.
    return sorted({name for name in names if not {name, re.sub(r"_(bucket|sum|count)$", "", name)} & declared})


def declared_metrics():
    files = [file for pattern in ("*/src/**/metrics.rs", "*/*/src/**/metrics.rs") for file in REPOSITORY.glob(pattern)]
    declared = {name for file in files for name in re.findall(r'&str = "([a-z0-9_]+)"', file.read_text())}
    return declared | set(re.findall(r"record: (\S+)", (PROMETHEUS / "rules.yml").read_text()))


def faults():
    """Yields the problems in the declarations, the generated files and the Prometheus rules."""
    declared = declared_metrics()
    for dashboard in DASHBOARDS:
        file = HERE / "dashboards" / f"{dashboard.name}.json"
        if not file.exists() or file.read_text() != dashboard_json(dashboard):
            yield f"{file.name} is not what {Path(__file__).name} writes: run it"
        titles = [panel.title for panel in dashboard.panels]
        for panel in dashboard.panels:
            where = f"{dashboard.name}, {panel.title!r}"
            if not panel.unit or not panel.question:
                yield f"{where}: no unit, or no question that it answers"
            if titles.count(panel.title) > 1:
                yield f"{where}: another panel has the same title"
            for expression in panel.queries.values():
                for name in unknown_metrics(expression, declared):
                    yield f"{where}: no metrics.rs and no rule has {name}"
    for file in ("rules.yml", "alerts.yml"):
        expressions = re.sub(r"(?m)^\s*(#|- name:).*", "", (PROMETHEUS / file).read_text())
        for name in unknown_metrics(expressions, declared):
            yield f"{file}: no metrics.rs and no rule has {name}"
    yield from strangers_to_the_cluster()
    told = set(re.findall(r"(?m)^\| `(Tertulia\w+)` \|", (REPOSITORY / "docs" / "operate" / "recovery.md").read_text()))
    for name in sorted(told ^ set(re.findall(r"- alert: (\w+)", (PROMETHEUS / "alerts.yml").read_text()))):
        yield f"{name}: either alerts.yml or the section Alerts of docs/operate/recovery.md does not have it"


def strangers_to_the_cluster():
    """Yields a problem if the targets in prometheus.yml differ from the processes in cluster.toml."""
    cluster = tomllib.loads((REPOSITORY / "cluster.toml").read_text())
    scraped = re.findall(r'targets: \["(.+)"\]\s+labels: \{process: (.+)\}', (PROMETHEUS / "prometheus.yml").read_text())
    kinds = {"node": "admin_address", "router": "client_address", "worker": "admin_address"}
    wanted = [(it[address], f"{kind}-{id}") for kind, address in kinds.items() for id, it in cluster[f"{kind}s"].items()]
    if sorted(scraped) != sorted(wanted):
        yield "prometheus.yml: cluster.toml has other processes, or other addresses"


def main(arguments):
    match arguments:
        case []:
            for dashboard in DASHBOARDS:
                (HERE / "dashboards" / f"{dashboard.name}.json").write_text(dashboard_json(dashboard))
        case ["--check"]:
            found = list(faults())
            print("\n".join(found) or "all is well")
            return 1 if found else 0
        case ["--expressions"]:
            for dashboard in DASHBOARDS:
                for panel in dashboard.panels:
                    for expression in panel.queries.values():
                        all_of_them = f"{(dashboard.job or '').removeprefix('tertulia-')}.+"
                        asked = expression.replace("$__rate_interval", "1m").replace("$process", all_of_them)
                        print(dashboard.name, panel.title, asked, sep="\t")
        case _:
            print(__doc__, file=sys.stderr)
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
