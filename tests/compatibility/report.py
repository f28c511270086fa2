"""Reads a check's findings, one per line, and fails unless accepted.json lists exactly those, each with a reason.

report.py CHECK
"""

import json
import sys
from pathlib import Path

check = sys.argv[1]
accepted: dict[str, str] = json.loads(Path(__file__).with_name("accepted.json").read_text())[check]
found = sys.stdin.read().splitlines()
problems = [line for line in found if not accepted.get(line, "").strip()]
problems += [f"no longer occurs, so remove it from accepted.json: {line}" for line in accepted if line not in found]
for problem in problems:
    print(problem)
sys.exit(1 if problems else 0)
