"""Reads a check's findings, one per line, and fails unless accepted.json lists exactly those, each with a reason.

A `*` in its keys stands for any text.

report.py CHECK
"""

import json
import re
import sys
from pathlib import Path

check = sys.argv[1]
accepted: dict[str, str] = json.loads(Path(__file__).with_name("accepted.json").read_text())[check]
found = sys.stdin.read().splitlines()
covered = {
    key: [line for line in found if re.fullmatch(".*".join(map(re.escape, key.split("*"))), line)]
    for key, reason in accepted.items()
    if reason.strip()
}
problems = [line for line in found if not any(line in lines for lines in covered.values())]
problems += [f"no longer occurs, so remove it from accepted.json: {key}" for key in covered if not covered[key]]
for problem in problems:
    print(problem)
sys.exit(1 if problems else 0)
