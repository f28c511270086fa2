// The answers of /console/state and /console/history, as far as the page reads them. node/src/console/ writes them.

interface State {
  at_ms: number;
  node: number;
  can_change: boolean;
  cluster: string | null;
  leader: number | null;
  map_version: number;
  level: number | null;
  slots: { owner: (number | null)[]; store: number[]; epoch: number[] };
  busy_slots: { slot: number; events_per_s: number }[];
  nodes: NodeLine[];
  stores: StoreLine[];
  moves: MoveLine[];
  queues: QueueLine[] | null;
  processes: ProcessLine[];
  latency: Record<"ack" | "delivery" | "commit", Percentiles | null>;
  timeline: TimelineEntry[];
  rebalance: { slots_moved: number; slots_left: number; end: string | null } | null;
  doctor: { at_ms: number; checks: Check[] } | null;
  findings: { check: Check; since_ms: number }[];
}

interface Check {
  severity: "problem" | "warning" | "ok";
  subject: string;
  text: string;
  fix: string | null;
}

interface Percentiles {
  p50_ms: number;
  p95_ms: number;
  p99_ms: number;
  count: number;
}

interface NodeLine {
  node: number;
  answers: boolean;
  has_started: boolean;
  draining: boolean;
  votes: boolean;
  weight: number;
  slots_owned: number;
  slots_serving: number | null;
  sessions: number | null;
  events_per_s: number | null;
  queued_bytes: number | null;
  delivery_lag_ms: number | null;
  share: string;
}

interface StoreLine {
  store: number;
  name: string;
  draining: boolean;
  weight: number;
  slots: number;
  events_per_s: number;
  commits_per_s: number;
  queued_bytes: number;
  commit: Percentiles | null;
  size_bytes: number | null;
  unreachable_from: number[];
}

interface MoveLine {
  move: number;
  source: number;
  target: number;
  slots: number[];
  step: string;
  sealed: boolean;
  can_abort: boolean;
  progress: {
    stage: string;
    slots: number;
    slots_compared: number;
    bytes: number;
    bytes_total: number;
    rows: number;
    lag_bytes: number | null;
    left_ms: number | null;
    error: string | null;
  } | null;
}

interface QueueLine {
  queue: string;
  waiting: number;
  retrying: number;
  dead: number;
  oldest_waiting_s: number | null;
  oldest_dead_s: number | null;
}

interface ProcessLine {
  name: string;
  role: "node" | "router" | "worker";
  answers: boolean;
  http_address: string | null;
  has_metrics: boolean | null;
  not_ready: string[];
  version: string | null;
  level: number | null;
  started_ms: number | null;
  memory_bytes: number | null;
  memory_limit_bytes: number | null;
  cpu_percent: number | null;
  data_bytes: number | null;
  disk_free_bytes: number | null;
  disk_size_bytes: number | null;
  sessions: number | null;
  sends_per_s: number | null;
  failed_sends_per_s: number | null;
  ack: Percentiles | null;
  jobs_per_s: number | null;
  jobs_running: number | null;
}

interface TimelineEntry {
  id: string;
  kind: "fail_over" | "outage" | "move" | "rebalance" | "process" | "setting";
  at_ms: number | null;
  until_ms: number | null;
  is_running: boolean;
  text: string;
  detail: string | null;
}

interface Columns {
  step_ms: number;
  at_ms: number[];
  series: Record<string, (number | null)[]>;
}

// The page's own.

/** The part of the history that the charts show. */
interface Period extends Columns {
  fromMs: number;
  toMs: number;
}

interface Finding {
  /** `bad`: users are affected. `warn`: somebody should look. */
  level: "bad" | "warn" | "note" | "good";
  text: string;
}

interface Pane {
  element: Element;
  update(state: State, period: Period): void;
}
