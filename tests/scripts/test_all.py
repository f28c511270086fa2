"""`scripts/test --all`, with the real runner, in a repository that has these scripts and three tests of its own."""

import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CARGO_TOML = '[package]\nname = "sample"\nversion = "0.1.0"\nedition = "2024"\n\n[workspace]\n'
# Each test notes that it ran, and then does what a file of its name in $ORDERS says.
LIBRARY = """
#[cfg(test)]
fn run(name: &str) {
    use std::{env, fs, io::Write, path::PathBuf, thread, time::Duration};
    let orders = PathBuf::from(env::var("ORDERS").unwrap());
    let mut log = fs::OpenOptions::new().create(true).append(true).open(orders.join("ran")).unwrap();
    writeln!(log, "{name}").unwrap();
    match fs::read_to_string(orders.join(name)).unwrap_or_default().as_str() {
        "fail" => panic!("\\n        PASS [   0.001s] sample {name}"),
        "hang" => thread::sleep(Duration::from_secs(60)),
        "edit" => fs::write("notes.txt", "edited").unwrap(),
        _ => {}
    }
}
#[test] fn first() { run("first") }
#[test] fn second() { run("second") }
#[test] fn third() { run("third") }
"""
CHECK = '#!/bin/sh\necho {0} >>"$ORDERS/ran"\n! grep -qs fail "$ORDERS/{0}"\n'
TESTS = ["first", "second", "third"]
CHECKS = ["compatibility", "macos", "postgres"]


class FullSuite(unittest.TestCase):
    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.checkout = folder / "checkout"
        self.orders = folder / "orders"
        self.orders.mkdir()
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("NEXTEST", "GIT_"))}
        self.env = {**inherited, "ORDERS": str(self.orders), "CARGO_TARGET_DIR": str(self.checkout / "target")}
        shutil.copytree(ROOT / "scripts", self.checkout / "scripts", ignore=shutil.ignore_patterns("node_modules"))
        with (self.checkout / "scripts/lib/test-needs.sh").open("a") as needs:
            needs.write("""
                NEEDS=(orders third) EVERYDAY_NEEDS=()
                need_orders() { ! grep -qs unavailable "$ORDERS/third" || { say "not here" && return 77; }; }
            """)
        for check in CHECKS:
            self.write(f"scripts/check-{check}", CHECK.format(check))
        self.write("Cargo.toml", CARGO_TOML)
        self.write("src/lib.rs", LIBRARY)
        self.write(".gitignore", "/target\n")
        self.write(".config/nextest.toml", "[profile.default]\ntest-threads = 1\njunit.path = 'junit.xml'\n")
        self.command("cargo", "generate-lockfile", "--quiet", "--offline")
        self.command("git", "init", "--quiet")
        self.commit()

    def write(self, name, text):
        (self.checkout / name).parent.mkdir(exist_ok=True)
        (self.checkout / name).write_text(text)

    def command(self, *words):
        return subprocess.check_output(words, cwd=self.checkout, env=self.env, text=True).strip()

    def commit(self):
        self.command("git", "add", "--all")
        author = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
        self.command("git", *author, "commit", "--quiet", "--no-gpg-sign", "--message=A change")
        return self.command("git", "rev-parse", "--short", "HEAD")

    def start(self, *arguments, **orders):
        for old in self.orders.iterdir():
            old.unlink()
        for test, order in {"ran": "", **orders}.items():
            (self.orders / test).write_text(order)
        return subprocess.Popen(
            ["scripts/test", "--all", *arguments],
            **{"cwd": self.checkout, "env": self.env, "text": True, "start_new_session": True},
            **{"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT},
        )

    def ran(self):
        return sorted((self.orders / "ran").read_text().split())

    def expect(self, run, *, ran, succeeds, verdict):
        output, _ = run.communicate(timeout=120)
        self.assertEqual((self.ran(), run.returncode == 0), (sorted(ran), succeeds), output)
        self.assertRegex(output.splitlines()[-1], verdict, output)
        return output

    def start_until_second_hangs(self, **orders):
        run = self.start(second="hang", **orders)
        deadline = time.monotonic() + 120
        while "second" not in self.ran() or "sample first" not in self.record():
            self.assertTrue(run.poll() is None and time.monotonic() < deadline, "the second test has not begun")
            time.sleep(0.02)
        return run

    def record(self):
        return "".join(file.read_text() for file in self.checkout.glob("target/test-records/*"))

    def test_an_interrupted_run_resumes_and_its_killed_tests_do_not_count_as_failed(self):
        run = self.start_until_second_hangs()
        os.killpg(run.pid, signal.SIGINT)
        self.expect(run, ran=["first", "second"], succeeds=False, verdict="^not green yet .* 0 failed.* 6 not run")

        for ending in [signal.SIGTERM, signal.SIGKILL]:
            run = self.start_until_second_hangs()
            # The runner gives each test its own process group, in the same session.
            self.command("pkill", f"-{ending}", "--session", str(run.pid))
            run.communicate()
            self.assertEqual(self.ran(), ["second"])

        green = f"^green: everything has passed on commit {self.command('git', 'rev-parse', '--short', 'HEAD')}: 7 "
        self.expect(self.start(), ran=["second", "third", *CHECKS], succeeds=True, verdict=green)
        self.expect(self.start(), ran=[], succeeds=True, verdict=green)

    def test_a_changed_tree_starts_a_new_record_and_is_reported_as_uncommitted(self):
        self.expect(self.start(), ran=TESTS + CHECKS, succeeds=True, verdict="^green: .* on commit")
        self.write("a new file", "")
        self.expect(self.start("first"), ran=["first"], succeeds=True, verdict="^not green yet on uncommitted changes")
        commit = self.commit()
        self.expect(self.start(), ran=["second", "third", *CHECKS], succeeds=True, verdict=f"^green: .* {commit}")

    def test_nothing_counts_once_the_tree_has_changed_during_a_run(self):
        output = self.expect(self.start(first="edit"), ran=TESTS + CHECKS, succeeds=False, verdict="^not green: files")
        self.assertIn("not recorded, because files have changed: notes.txt", output)
        (self.checkout / "notes.txt").unlink()
        self.expect(self.start(), ran=TESTS + CHECKS, succeeds=True, verdict="^green")

    def test_a_test_that_fails_and_then_passes_is_flaky_and_never_green(self):
        run = self.start(second="fail", macos="fail")
        self.expect(run, ran=TESTS + CHECKS, succeeds=False, verdict="^not green on .* 5 passed, 2 failed, 0 flaky")
        flaky = "^not green on .* 5 passed, 0 failed, 2 flaky"
        output = self.expect(self.start(), ran=["second", "macos"], succeeds=False, verdict=flaky)
        self.assertRegex(output, "flaky .*: sample second")
        self.expect(self.start(), ran=[], succeeds=False, verdict=flaky)

    def test_a_failure_before_an_interruption_makes_the_resumed_run_flaky(self):
        run = self.start_until_second_hangs(first="fail")
        os.killpg(run.pid, signal.SIGINT)
        run.communicate()
        self.expect(self.start(), ran=TESTS + CHECKS, succeeds=False, verdict="^not green on .* 1 flaky")

    def test_a_test_that_cannot_run_here_is_not_green(self):
        run = self.start(third="unavailable")
        output = self.expect(run, ran=["first", "second", *CHECKS], succeeds=False, verdict="^not green .* 1 not run")
        self.assertIn("skipped third: not here", output)

    def test_the_partitions_together_run_each_test_once(self):
        second = self.start("--partition", "count:2/2")
        self.expect(second, ran=["second"], succeeds=True, verdict="^not green yet")
        first = self.start("--partition", "count:1/2")
        self.expect(first, ran=["first", "third", *CHECKS], succeeds=True, verdict="^green")
