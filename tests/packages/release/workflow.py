"""Reads a workflow into a flat list of jobs, with those of called workflows, and one for each entry of a matrix."""

import itertools
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from graphlib import TopologicalSorter
from pathlib import Path
from typing import Any

import yaml
from expressions import Context, UnsupportedError, expand, list_of

Yaml = Mapping[str, Any]

# YAML reads the key `on` as true.
WORKFLOW_KEYS = {"name", True, "permissions", "concurrency", "env", "jobs"}
CALL_KEYS = {"needs", "uses", "with"}
JOB_KEYS = {
    "needs",
    "runs-on",
    "container",
    "strategy",
    "environment",
    "permissions",
    "timeout-minutes",
    "env",
    "steps",
}
STEP_KEYS = {"name", "if", "env", "run", "uses", "with"}


@dataclass(frozen=True)
class Job:
    name: str
    needs: frozenset[str]
    runner: str
    image: str | None
    # The permissions that are "write".
    may_write: frozenset[str]
    context: Context
    env: Yaml
    steps: list[Yaml]


def check_keys(where: str, found: Mapping[Any, Any], known: set[Any]) -> None:
    if unknown := found.keys() - known:
        raise UnsupportedError(f"{where}: unknown keys: {', '.join(sorted(map(str, unknown)))}")


def read_jobs(checkout: Path, file: str, inputs: Yaml) -> list[Job]:
    """The jobs, each after those that it needs."""
    workflow = yaml.safe_load((checkout / file).read_text())
    check_keys(file, workflow, WORKFLOW_KEYS)
    declared = (workflow[True].get("workflow_call") or {}).get("inputs", {})
    check_keys(f"the inputs of {file}", inputs, set(declared))
    context = {f"inputs.{name}": inputs.get(name, it.get("default")) for name, it in declared.items()}
    needs = {name: as_list(job.get("needs", [])) for name, job in workflow["jobs"].items()}
    groups: dict[str, list[Job]] = {}
    for name in TopologicalSorter(needs).static_order():
        job = workflow["jobs"][name]
        jobs = called_jobs(checkout, name, job) if "uses" in job else matrix_jobs(workflow, name, context)
        earlier = {it.name for need in needs[name] for it in groups[need]}
        groups[name] = [replace(it, needs=it.needs | earlier) for it in jobs]
    return [job for group in groups.values() for job in group]


def as_list(value: str | list[str]) -> list[str]:
    return [value] if isinstance(value, str) else value


def called_jobs(checkout: Path, name: str, call: Yaml) -> Iterator[Job]:
    check_keys(name, call, CALL_KEYS)
    for job in read_jobs(checkout, call["uses"], call.get("with", {})):
        yield replace(job, name=f"{name}.{job.name}", needs=frozenset(f"{name}.{it}" for it in job.needs))


def matrix_jobs(workflow: Yaml, name: str, inputs: Context) -> Iterator[Job]:
    job = workflow["jobs"][name]
    check_keys(name, job, JOB_KEYS)
    check_keys(name, job.get("container", {}), {"image", "options"})
    for step in job["steps"]:
        check_keys(name, step, STEP_KEYS)
    matrix = job.get("strategy", {}).get("matrix", {})
    check_keys(name, matrix, set(matrix) - {"include", "exclude"})
    permissions = job.get("permissions", workflow["permissions"])
    for values in itertools.product(*(list_of(values, inputs) for values in matrix.values())):
        context = {**inputs, **{f"matrix.{key}": value for key, value in zip(matrix, values, strict=True)}}
        yield Job(
            name=".".join([name, *map(str, values)]),
            needs=frozenset(),
            runner=expand(job["runs-on"], context),
            image=job.get("container", {}).get("image"),
            may_write=frozenset(key for key, level in permissions.items() if level == "write"),
            context=context,
            env={**workflow.get("env", {}), **job.get("env", {})},
            steps=job["steps"],
        )


def early_uploads(jobs: list[Job]) -> Iterator[str]:
    """Describes each job that may publish while a job that builds or checks can still fail."""
    checks = {job.name for job in jobs if not job.may_write}
    before: dict[str, frozenset[str]] = {}
    for job in jobs:
        before[job.name] = job.needs.union(*(before[need] for need in job.needs))
        if job.may_write and (later := checks - before[job.name]):
            yield f"{job.name} may publish, but does not wait for {', '.join(sorted(later))}"
