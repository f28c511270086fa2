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

SOURCE = {"type": "prometheus", "uid": "${datasource}"}
COLUMNS = 24
PER_SECOND = "suffix:/s"
NO_DATA = "No data"
# A PromQL comment. The cluster's tests require an answer to every query without it.
MAY_BE_EMPTY = " # may be empty"
# The least height of a chart's axis, by unit; otherwise 1. Grafana would scale a chart of zeros to 100.
AXIS_MAX = {"s": 0.1, "bytes": 1024}
# The colours of the values of the labels `status` and `outcome`. All others are blue.
OUTCOME_COLOURS = {
    "green": "ok|2..|sent|hit|shared|answered",
    "yellow": "overloaded|again|busy|behind|pace|address",
    "orange": "unavailable|unreachable|away|full|refused",
    "red": "internal|5..|failed|dead|invalid",
}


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
    # For a stat: the threshold below which values turn red.
    floor: float | None = None
    decimals: int | None = None
    # Shown if no query has a result. A stat with a threshold shows the default in red.
    empty: str = NO_DATA
    width: int = 8
    stacked: bool = False


@dataclass(frozen=True)
class Dashboard:
    name: str
    title: str
    panels: list[Panel]
    # Adds a variable of this name, which selects among the processes with this role.
    role: str | None = None


# Matches the selected processes. query() puts the dashboard's own variable in place of $process.
CHOSEN = 'process=~"$process"'


def rate(metric, by="", where=""):
    """The per-second rate of the series that match `where`, summed by the labels in `by`."""
    return f"sum by ({by}) (rate({metric}{{{where}}}[$__rate_interval]))"


def quantile(percent, metric, by="", where=""):
    """A percentile of a histogram."""
    return f"histogram_quantile({percent / 100}, {rate(f'{metric}_bucket', f'le, {by}' if by else 'le', where)})"


def quantiles(metric, where=""):
    return {f"p{percent}": quantile(percent, metric, where=where) for percent in (50, 95, 99)}


def sparse(expression: str) -> str:
    """Marks a query that a healthy cluster may not answer. A fallback to 0 would also show while the cluster is down."""
    return expression + MAY_BE_EMPTY


def objective(slo: str, question: str, empty: str = NO_DATA) -> list[Panel]:
    return [
        Panel(f"{slo.capitalize()}, 30 days", f"{question} The objective is 99.9 %.", "percentunit",
              {slo: f'1 - tertulia:slo_errors:ratio{{slo="{slo}", window="30d"}}'},
              "stat", floor=0.999, decimals=3, empty=empty, width=6),
        Panel(f"{slo.capitalize()}: error budget left", "How much is left of the 0.1 % that may fail in 30 days?", "percentunit",
              {slo: f'tertulia:slo_budget_left:ratio{{slo="{slo}"}}'}, "stat", floor=0, decimals=1, empty=empty, width=6),
    ]


OVERVIEW = Dashboard("overview", "Overview", [
    Panel("Available", "What share of the chat works now?", "percentunit",
          {"available": "min(tertulia:available:ratio)"}, "stat", floor=1, decimals=0, width=3),
    Panel("Processes down", "How many processes do not respond to scrapes?", "none",
          {"down": 'sum(1 - up{job=~"tertulia-.+"})'}, "stat", limit=1, width=4),
    Panel("Slots not served", "Does every conversation have an owner?", "none",
          {"slots": "tertulia:slots:not_served"}, "stat", limit=1, width=4),
    Panel("Failed sends", "What share of the last two minutes' sends failed because of the cluster?", "percentunit",
          {"failed": "tertulia:sends_failed:ratio > 0 or 0 * (min(tertulia:available:ratio) > 0)"}, "stat", limit=0.001, width=4),
    Panel("Clients", "How many clients are connected?", "short",
          {"clients": "sum(active_websocket_connections)"}, "stat", width=3),
    Panel("Messages", "How many messages are sent per second?", PER_SECOND,
          {"messages": 'sum(irate(messages_sent_total{status="ok"}[$__rate_interval]) and messages_sent_total)'}, "stat", width=3),
    Panel("Pending jobs", "How many notifications and webhooks wait for a worker? Only workers report this.", "short",
          {"jobs": 'sum(max by (queue, state) (tertulia_queue_depth{state!="dead"}))'}, "stat", width=3),
    *objective("delivery", "What share of messages was accepted, and reached connected recipients within 5 s?", "No messages"),
    *objective("uptime", "For what share of the time were a router, the slots and the stores available? Time without data counts as up."),
    Panel("Availability", "Which part is down? Uptime counts the lowest.", "percentunit",
          {"{{part}}": "tertulia:available:ratio"}),
    Panel("Burn rate", "How fast is the error budget spent? At 1, it lasts exactly 30 days.", "suffix:×",
          {"{{slo}}, {{window}}": 'tertulia:slo_burn:rate{window=~"5m|1h|6h"}'}, limit=1),
    Panel("Targets", "How close is each measure to its target? Above 100 %, the target is missed. Times are 95th percentiles.",
          "percentunit", {
              "delivery, of 200 ms": "tertulia:delivery_seconds:p95 / 0.2",
              "answer ({{api}}), of 500 ms": "tertulia:api_seconds:p95 / 0.5",
              "query ({{query}}), of 50 ms": "tertulia:query_seconds:p95 / 0.05",
              "notification, of 5 s": "tertulia:push_seconds:p95 / 5",
              "connections to stores, of 80 %": "max(tertulia:pool_use:ratio) / 0.8",
              "memory, of 70 %": "max(tertulia:memory_use:ratio) / 0.7",
          }, limit=1),
    Panel("Alerts", "Which alerts are firing?", "none",
          {"series": sparse('count by (alertname, severity) (ALERTS{alertname=~"Tertulia.+", alertstate="firing"})')},
          "table", empty="No alerts", width=12),
    Panel("Faults in the last hour", "Which faults occurred, and how often? All should be rare.", "short",
          {"times": "sort_desc(round(sum by (fault) (increase(tertulia:faults:total[1h]))))"}, "table", width=12),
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
    Panel("Delivery latency", "How long does a message take from the sender's router to the recipient's socket?", "s",
          quantiles("message_delivery_latency_seconds"), limit=0.2),
    Panel("Late deliveries", "How old is the oldest message that has not reached a mailbox yet?", "s",
          {"{{process}}": "max by (process) (tertulia_node_delivery_lag_seconds)"}),
    Panel("Pushes", "Do clients keep up with their pushes?", PER_SECOND,
          {"handed over": rate("tertulia_router_pushes_total"), "dropped": rate("tertulia_router_pushes_dropped_total")}),
    Panel("Commands held", "Why are commands held?", PER_SECOND,
          {"{{reason}}": sparse(rate("tertulia_routing_holds_total", "reason"))}),
    Panel("Resyncs", "Why do clients have to resync?", PER_SECOND,
          {"{{reason}}": sparse(rate("tertulia_router_resyncs_total", "reason"))}),
    Panel("Rooms", "How many sessions watch rooms, and how many of them have no account?", "short",
          {"viewers": "sum(tertulia_router_room_viewers)", "visitors": sparse("sum(tertulia_router_visitors)")}),
    Panel("Room resets", "Do viewers fall behind (slow), or do routers miss events (gap)?", PER_SECOND,
          {"{{reason}}": sparse(rate("tertulia_router_room_resets_total", "reason"))}),
    Panel("Commands", "Which commands do clients send?", PER_SECOND,
          {"{{type}}": rate("tertulia_router_commands_total", "type") + " > 0"}),
    Panel("Response time", "Which commands are slow? 95th percentiles.", "s",
          {"{{type}}": quantile(95, "tertulia_router_command_latency_seconds", "type") + " > 0"}),
    Panel("Errors", "Which errors do clients receive?", PER_SECOND,
          {"{{code}}": sparse(rate("tertulia_router_errors_total", "code"))}),
    Panel("REST requests", "Do requests succeed?", PER_SECOND,
          {"{{status}}": sparse(rate("tertulia_router_rest_requests_total", "status"))}),
])

SHARDS = Dashboard("shards", "Shards and moves", [
    Panel("Slots served", "How many slots does each node serve, and are all slots covered?", "none",
          {"{{process}}": "sum by (process) (tertulia_node_slots_serving)"}, stacked=True, width=12),
    Panel("Slots not taken over", "Which node owns slots that it does not serve yet?", "none",
          {"{{process}}": "sum by (process) (tertulia_node_slots_owned - tertulia_node_slots_serving)"}, limit=1, width=12),
    Panel("Unreachable peers", "How many peers has each node lost contact with?", "none",
          {"{{process}}": "sum by (process) (tertulia_node_nodes_absent)"}, limit=1),
    Panel("Slots given to another node", "When did slots change owner, and why? Counted since the nodes started.", "none",
          {"{{why}}": sparse("sum by (why) (tertulia_node_slots_reassigned_total)")}),
    Panel("Leader", "Which node assigns slots? Without a leader, no slot changes owner.", "none",
          {"{{process}}": "sum by (process) (tertulia_node_leading)"}, stacked=True),
    Panel("Busiest slot", "Is one slot much busier than the others? `tertuliactl top` says which.", PER_SECOND, {
        "busiest": 'max(tertulia_node_slot_events_per_second{rank="max"})',
        "mean": 'avg(tertulia_node_slot_events_per_second{rank="mean"})',
    }),
    Panel("Age of the map", "Which process uses an older shard map than the others, and by how many versions?", "none",
          {"{{process}}": "scalar(max(tertulia_routing_map_version)) - sum by (process) (tertulia_routing_map_version)"}),
    Panel("Moves between stores", "Do moves between stores complete? Counted since the nodes started.", "none", {
        "slots moved": "sum(tertulia_node_slots_moved_total)",
        "moves aborted ({{reason}})": "sum by (reason) (tertulia_node_moves_aborted_total)",
    }),
    Panel("Sealed for a move", "How long do moves block writes? Covers all moves since the nodes started.", "s",
          {"p95": sparse("histogram_quantile(0.95, sum by (le) (tertulia_node_move_sealed_seconds_bucket))")}, limit=0.5),
    Panel("Unanswered calls", "Which processes make calls that get no response?", PER_SECOND,
          {"{{process}}: {{kind}}, {{outcome}}": sparse(
              rate("tertulia_rpc_calls_total", "process, kind, outcome", 'side="client", outcome!~"answered|refused"') + " > 0")}),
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
          {"{{process}}, store {{store}}": sparse(rate("tertulia_node_query_failures_total", "process, store", CHOSEN))}),
    Panel("Reads by standbys", "Do standbys serve the reads that they could? The primary serves them if a standby lags or is down.",
          PER_SECOND, {"{{outcome}}": sparse(rate("tertulia_node_standby_reads_total", "outcome", CHOSEN))}, stacked=True),
    Panel("Connections in use", "Do reads wait for a connection? Averaged over two minutes. node.pool_size sizes the pool `reads`.",
          "percentunit", {"{{process}}, store {{store}}: {{pool}}": f"tertulia:pool_use:ratio{{{CHOSEN}}}"}, limit=0.8),
    Panel("Waiting for a commit", "Does a store fall behind? Above node.append_queue_bytes, sends are refused.", "bytes",
          {"store {{store}}": f"sum by (store) (tertulia_node_lane_queued_bytes{{{CHOSEN}}})"}),
    Panel("Inbox rows written", "How many writes do conversation lists cause?", PER_SECOND,
          {"{{process}}": rate("tertulia_node_fold_rows_sum", "process", CHOSEN)}),
    Panel("Inbox commit latency", "Do conversation lists fall behind?", "s",
          quantiles("tertulia_node_fold_seconds", CHOSEN)),
    Panel("Stalled commits", "Which node's commits hang, or take more than 2.5 s?", "none",
          {"{{process}}, store {{store}}": f"tertulia:store_stalled:bool{{{CHOSEN}}}"}, limit=1),
    Panel("Failed store connections", "Which node cannot reach a store?", PER_SECOND,
          {"{{process}}, store {{store}}": rate("tertulia_node_lane_reopen_failures_total", "process, store", CHOSEN)}),
    Panel("Commits refused", "Were nodes deposed, and do clients retry committed sends? Neither loses data.", PER_SECOND, {
        "fenced": rate("tertulia_node_fenced_batches_total", where=CHOSEN),
        "with a retry": rate("tertulia_node_duplicate_batches_total", where=CHOSEN),
    }),
    Panel("Cache", "Does the cache save reads from the stores? Only `hit` and `shared` do.", PER_SECOND,
          {"{{outcome}}": sparse(rate("tertulia_node_cache_requests_total", "outcome", CHOSEN))}, stacked=True),
], role="node")

QUEUE = Dashboard("queue", "Queue and push", [
    Panel("Jobs", "How many jobs are pending, and how many are dead letters?", "short",
          {"{{queue}}, {{state}}": "max by (queue, state) (tertulia_queue_depth)"}),
    Panel("Oldest job", "Do workers keep up?", "s",
          {"{{queue}}": "max by (queue) (tertulia_queue_oldest_seconds)"}, limit=120),
    Panel("Not enqueued yet", "How many jobs do nodes hold while waiting for an ack or for Redis?", "short", {
        "notifications": sparse("sum(tertulia_node_notifications_waiting)"),
        "webhooks": sparse("sum(tertulia_node_webhooks_waiting)"),
    }),
    Panel("Attempts", "How do attempts end?", PER_SECOND,
          {"{{queue}}, {{outcome}}": sparse(rate("tertulia_worker_jobs_total", "queue, outcome"))}),
    Panel("Job latency", "How late are notifications and webhooks? The 95th percentile.", "s",
          {"{{queue}}, from the queue": sparse(quantile(95, "tertulia_worker_job_age_seconds", "queue")),
           "push, from the message": sparse(quantile(95, "tertulia_worker_push_latency_seconds"))}, limit=5),
    Panel("Push services", "How do push services respond?", PER_SECOND,
          {"{{platform}}, {{outcome}}": sparse(rate("tertulia_worker_pushes_total", "platform, outcome"))}),
    Panel("Push providers", "Do each app's credentials work?", PER_SECOND,
          {"{{provider}}, {{push_app}}, {{outcome}}":
           sparse(rate("tertulia_worker_push_results_total", "provider, push_app, outcome"))}),
    Panel("Request latency", "Are push services or webhook receivers slow? The 95th percentile.", "s", {
        "push service ({{platform}})": sparse(quantile(95, "tertulia_worker_push_seconds", "platform")),
        "the app's receiver": sparse(quantile(95, "tertulia_worker_webhook_seconds")),
    }),
    Panel("Refused by Redis", "Is Redis unreachable or full?", PER_SECOND,
          {"{{fault}}": rate("tertulia:faults:total", "fault", 'fault=~"presence not published|.+ not queued"')}),
    Panel("Workers without Redis", "Is a worker cut off from its queues?", "none",
          {"{{queue}}": "sum by (queue) (1 - tertulia_worker_queue_up)"}, limit=1),
])

ROUTERS = Dashboard("routers", "Routers", [
    Panel("Clients", "Are clients spread evenly?", "short",
          {"{{process}}": f"sum by (process) (active_websocket_connections{{{CHOSEN}}})"}, stacked=True),
    Panel("Handshakes", "How many clients connect, and are they accepted?", PER_SECOND,
          {"{{outcome}}": rate("tertulia_router_handshakes_total", "outcome", CHOSEN)}),
    Panel("Sessions ended", "Why do sessions end?", PER_SECOND,
          {"{{reason}}": sparse(rate("tertulia_router_sessions_closed_total", "reason", CHOSEN))}),
    Panel("Clients refused", "Which router is full?", PER_SECOND,
          {"{{process}}": rate("tertulia:faults:total", "process", f'fault=~"(connections|handshakes) .+", {CHOSEN}')}),
    Panel("Commands refused by rate limits", "Which actions hit rate limits? Are the limits too low?", PER_SECOND,
          {"{{action}}": sparse(rate("tertulia_router_rate_limited_total", "action", CHOSEN))}),
    Panel("Nodes connected", "Does each router reach every node?", "none",
          {"{{process}}": f"sum by (process) (tertulia_routing_links_up{{{CHOSEN}}})"}),
    Panel("Pending commands", "How many bytes of unanswered commands do routers hold?", "bytes",
          {"{{process}}": f"sum by (process) (tertulia_router_held_bytes{{{CHOSEN}}})"}),
    Panel("Open files", "How close is each router to its open-file limit (LimitNOFILE)?", "percentunit",
          {"{{process}}": f"sum by (process) (process_open_fds{{{CHOSEN}}} / process_max_fds)"}, limit=0.8),
    Panel("Bucket requests", "Do uploads work?", PER_SECOND,
          {"{{request}}, {{outcome}}": sparse(rate("tertulia_router_storage_requests_total", "request, outcome", CHOSEN))}),
], role="router")

DASHBOARDS = [OVERVIEW, DELIVERY, SHARDS, STORES, QUEUE, ROUTERS]


def query(expression: str, role: str | None) -> str:
    return expression.removesuffix(MAY_BE_EMPTY).replace("$process", f"${role}")


def field_config_json(panel: Panel) -> dict[str, object]:
    steps = [{"color": "green", "value": None}]
    if panel.limit is not None:
        steps.append({"color": "red", "value": panel.limit})
    if panel.floor is not None:
        steps = [{"color": "red", "value": None}, {"color": "green", "value": panel.floor}]
    defaults = {"unit": panel.unit, "noValue": panel.empty, "thresholds": {"mode": "absolute", "steps": steps}}
    overrides = []
    if panel.decimals is not None:
        defaults["decimals"] = panel.decimals
    if panel.kind == "stat":
        # Without this, a missing value has the colour of the lowest step.
        missing = {"text": panel.empty, "color": "red" if panel.empty == NO_DATA else "text"}
        defaults["mappings"] = [{"type": "special", "options": {"match": "null+nan", "result": missing}}]
    if panel.kind == "timeseries":
        defaults["min"] = 0
        defaults["color"] = {"mode": "palette-classic"}
        defaults["custom"] = {
            "axisSoftMax": AXIS_MAX.get(panel.unit, 1),
            "drawStyle": "line",
            # The line of a series of zeros would outline the whole stack.
            "lineWidth": 0 if panel.stacked else 1,
            "fillOpacity": 70 if panel.stacked else 0,
            "showPoints": "never",
            "stacking": {"mode": "normal" if panel.stacked else "none", "group": "A"},
            "thresholdsStyle": {"mode": "off" if panel.limit is None else "dashed"},
        }
        legend = next(iter(panel.queries))
        if legend.endswith(("{{status}}", "{{outcome}}")) and "{{process}}" not in legend:
            defaults["color"] = {"mode": "shades", "fixedColor": "blue"}
            overrides = [
                {
                    "matcher": {"id": "byRegexp", "options": f"/(^|, )({outcomes})$/"},
                    "properties": [{"id": "color", "value": {"mode": "shades", "fixedColor": colour}}],
                }
                for colour, outcomes in OUTCOME_COLOURS.items()
            ]
    return {"defaults": defaults, "overrides": overrides}


def panel_json(panel, number, place, role):
    is_table = panel.kind == "table"
    # Over a range, a stat or table would keep showing the last value of a series that is gone.
    is_instant = panel.kind != "timeseries"
    options = {
        "timeseries": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": True, "calcs": []},
            "tooltip": {"mode": "multi", "sort": "desc"},
        },
        "stat": {
            "colorMode": "none" if panel.limit is None and panel.floor is None else "value",
            "graphMode": "none",
            "justifyMode": "auto",
            "orientation": "auto",
            "percentChangeColorMode": "standard",
            "reduceOptions": {"calcs": ["last"], "fields": "", "values": False},
            "showPercentChange": False,
            "textMode": "value",
            "wideLayout": True,
        },
        "table": {"cellHeight": "sm", "frameIndex": 0, "showHeader": True},
    }
    shown = {
        "id": number,
        "type": panel.kind,
        "title": panel.title,
        "description": panel.question,
        "datasource": SOURCE,
        "gridPos": place,
        "fieldConfig": field_config_json(panel),
        "options": options[panel.kind],
        "targets": [
            {
                "refId": chr(ord("A") + at),
                "datasource": SOURCE,
                "editorMode": "code",
                "expr": query(expression, role),
                "legendFormat": legend,
                "format": "table" if is_table else "time_series",
                "instant": is_instant,
                "range": not is_instant,
            }
            for at, (legend, expression) in enumerate(panel.queries.items())
        ],
    }
    if is_table:
        hidden = {name: True for name in ("Time", "job", "instance")}
        columns = {"excludeByName": hidden, "renameByName": {"Value": next(iter(panel.queries))}}
        shown["transformations"] = [{"id": "organize", "options": columns}]
    return shown


def panels_json(panels, role):
    """Lays panels out from left to right, wrapping when a row is full. All panels in a row have the same height."""
    shown, x, y, height = [], 0, 0, 0
    for number, panel in enumerate(panels, 1):
        if x + panel.width > COLUMNS:
            x, y = 0, y + height
        height = 4 if panel.kind == "stat" else 8
        shown.append(panel_json(panel, number, {"x": x, "y": y, "w": panel.width, "h": height}, role))
        x += panel.width
    return shown


def variables_json(role):
    source = {
        "name": "datasource",
        "label": "Data source",
        "type": "datasource",
        "query": "prometheus",
        "refresh": 1,
        # That of provisioning/datasources/tertulia.yml. A Grafana without it selects another Prometheus.
        "current": {"text": "Tertulia", "value": "tertulia"},
    }
    if role is None:
        return [source]
    values = f'label_values(up{{job="tertulia-{role}"}}, process)'
    # Links pass all variables on, so the nodes' and the routers' need different names.
    return [source, {
        "name": role,
        "label": role.capitalize(),
        "type": "query",
        "datasource": SOURCE,
        "query": {"query": values, "refId": "StandardVariableQuery"},
        "refresh": 2,
        "sort": 1,
        "multi": True,
        "includeAll": True,
        "current": {"text": ["All"], "value": ["$__all"]},
    }]


def dashboard_json(dashboard):
    to_the_others = {
        "type": "dashboards", "tags": ["tertulia"], "title": "", "asDropdown": False, "keepTime": True, "includeVars": True,
        "icon": "dashboard", "targetBlank": False, "tooltip": "",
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
        "templating": {"list": variables_json(dashboard.role)},
        "panels": panels_json(dashboard.panels, dashboard.role),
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
                if "vector(" in expression:
                    yield f"{where}: a constant would show while the cluster is down: use sparse()"
                for name in unknown_metrics(expression, declared):
                    yield f"{where}: no metrics.rs and no rule has {name}"
    for file in ("rules.yml", "alerts.yml"):
        expressions = re.sub(r"(?m)^\s*(#|- name:).*", "", (PROMETHEUS / file).read_text())
        for name in unknown_metrics(expressions, declared):
            yield f"{file}: no metrics.rs and no rule has {name}"
    yield from strangers_to_the_cluster()
    rows = re.findall(r"(?m)^\| (\**)`(Tertulia\w+)`\** \|", (REPOSITORY / "docs" / "operate" / "recovery.md").read_text())
    documented = {(name, "critical" if bold else "warning") for bold, name in rows}
    defined = set(re.findall(r"(?s)- alert: (\w+).*?severity: .*?(critical|warning)", (PROMETHEUS / "alerts.yml").read_text()))
    for name, severity in sorted(documented ^ defined):
        yield f"{name} ({severity}): either alerts.yml or the section Alerts of docs/operate/recovery.md does not have it"


def strangers_to_the_cluster():
    """Yields a problem if the targets in prometheus.yml differ from the processes in cluster.toml."""
    cluster = tomllib.loads((REPOSITORY / "cluster.toml").read_text())
    scraped = re.findall(r'targets: \["(.+)"\]\s+labels: \{process: (.+)\}', (PROMETHEUS / "prometheus.yml").read_text())
    wanted = [(it["admin_address"], f"{kind}-{id}") for kind in ("node", "router", "worker") for id, it in cluster[f"{kind}s"].items()]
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
                        all_of_them = f"{dashboard.role}.+"
                        asked = expression.replace("$__rate_interval", "1m").replace("$process", all_of_them)
                        print(dashboard.name, panel.title, asked, sep="\t")
        case _:
            print(__doc__, file=sys.stderr)
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
