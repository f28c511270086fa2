"""`scripts/bench figures`: the pages agree with figures.json, and a copy shows that a difference is noticed."""

import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FILES = ["README.md", "CHANGELOG.md", "tests/bench/README.md", "tests/bench/figures.json", "docs/images/peers.svg"]
FILES += ["docs/concepts/performance.md", "docs/operate/production.md"]


def figures(root, *arguments):
    return subprocess.run([root / "scripts/lib/bench/figures", *arguments], capture_output=True, text=True, check=False)


def apps_run(rate, **fields):
    cpu = {"router": 1, "node": 2, "server": 300, "redis": 4, "postgres": 150, "bench": 99}
    latency = {"p50": 50, "p99": 100}
    return {"profile": "apps-4000", "acked_per_s": rate, "deliver_ms": latency, "cpu_us_per_message": cpu, **fields}


class Checkout(unittest.TestCase):
    def test_every_mention_and_the_chart_are_current(self):
        checked = figures(ROOT, "--check")
        self.assertEqual((checked.returncode, checked.stderr), (0, ""))


class Copy(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "scripts/lib", self.root / "scripts/lib", ignore=shutil.ignore_patterns("node_modules"))
        for name in FILES:
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.root / name)
        self.assertEqual(self.measure("one_process", apps_run(7100), apps_run(7777), apps_run(9000)).returncode, 0)

    def measure(self, name, *runs):
        file = self.root / "runs.json"
        file.write_text("\n".join(json.dumps(run, indent=1) for run in runs))
        return figures(self.root, name, file)

    def read(self, name):
        return (self.root / name).read_text()

    def test_new_runs_reach_every_page_and_the_chart(self):
        self.assertIn("**7,777** (7,100 to 9,000) | 307 / 150 | 50 / 100 |", self.read("docs/concepts/performance.md"))
        self.assertRegex(self.read("docs/images/peers.svg"), 'Tertulia</text><rect [^>]*width="460".*>7,777<')
        self.assertEqual(figures(self.root, "--check").returncode, 0)

    def test_a_wrong_or_unlisted_mention_fails(self):
        for name, old, new, complaint in [
            ("docs/concepts/performance.md", "**7,777**", "**8,000**", "performance.md is out of date"),
            ("README.md", "it carries", "it does", 'has the passage "it carries'),
            ("README.md", "## Limits", "It can do 20,000 messages a second.", '"20,000 messages a second"'),
            ("docs/operate/production.md", "\n", "\nIt is 7,777.\n", 'production.md has "7,777"'),
            ("docs/images/peers.svg", 'width="460"', 'width="470"', "peers.svg is out of date"),
            ("CHANGELOG.md", "\n## ", "\n## 99.0.0\n\n## ", "README.md is out of date"),
        ]:
            with self.subTest(new):
                right = self.read(name)
                (self.root / name).write_text(right.replace(old, new, 1))
                checked = figures(self.root, "--check")
                (self.root / name).write_text(right)
                self.assertIn(complaint, checked.stderr)
                self.assertEqual(checked.returncode, 1)

    def test_the_day_figure_is_the_highest_rate_within_the_limits(self):
        def rate(per_s, **fields):
            latency = {"delivery_p95_ms": 200, "request_p95_ms": 500, "notification_p95_ms": 5000}
            cpu = {"servers_cpu_us": 5000, "cpu_us": {"server": 2000, "postgres": 3000}}
            whole = {"undelivered": 0, "unnotified": 0, "skipped": 0, "faults": {}}
            return {"what": "messages", "per_s": per_s, **latency, **cpu, **whole, **fields}

        mix = {
            "delivered": 5,
            "notified": 5,
            "to_groups": 0,
            "foregrounds": 4,
            "chats": 4,
            "reactions": 1,
            "first_starts": 0.01,
        }
        rates = [rate(100), rate(150), rate(200, request_p95_ms=501), rate(250, unnotified=1), rate(300, what="chats")]
        run = {"client": "current", "users": 8000, "mix": mix, "rates": rates}
        self.assertIn("no run of the load", self.measure("day", {**run, "mix": {**mix, "chats": 0}}).stderr)
        self.assertEqual(self.measure("day", run).returncode, 0)
        figure = json.loads(self.read("tests/bench/figures.json"))["day"]
        self.assertEqual(figure, {"rate": 150, "servers_ms": 2, "postgres_ms": 3})
        self.assertIn("it carries 150 messages", self.read("README.md"))
        self.assertIn("carry 150 messages", self.read("docs/operate/production.md"))

    def test_the_memory_per_phone_comes_only_from_a_run_with_many_connections(self):
        run = {"client": "current", "connected": 100_000, "memory": {"routers_kb": 20, "nodes_kb": 10, "kernel_kb": 3}}
        self.assertIn("no run of the load", self.measure("phone", {**run, "connected": 1000}).stderr)
        self.assertEqual(self.measure("phone", run).returncode, 0)
        self.assertIn("takes 33 KB: 20.0 in a router", self.read("docs/concepts/performance.md"))

    def test_a_failed_run_or_another_load_sets_no_figure(self):
        before = self.read("tests/bench/figures.json")
        for name, run, complaint in [
            ("cluster", apps_run(1, lost=3), "a failed run: lost"),
            ("cluster", apps_run(1, profile="groups-4000"), "no run of the load"),
            ("cluster", {**apps_run(1), "rate": 500}, "no run of the load"),
            ("ejabberd", apps_run(1), "no run of the load"),
            ("custer", apps_run(1), "unknown figure"),
        ]:
            self.assertIn(complaint, self.measure(name, run).stderr)
        self.assertEqual(self.read("tests/bench/figures.json"), before)
