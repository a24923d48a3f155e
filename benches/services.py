"""Runs a service with the scenario that `odradek new` writes for it. Shared by the benches `mistakes` and `real-bugs`."""

import ctypes
import json
import os
import re
import resource
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NoReturn

TARGET = Path(os.environ.get("CARGO_TARGET_DIR", Path(__file__).resolve().parents[1] / "target"))
LANGUAGES = {"python": "Python", "go": "Go", "node": "Node", "java": "Java"}
BROKERS = {"kafka": "Kafka", "rabbitmq": "RabbitMQ", "activemq": "ActiveMQ"}
FINDINGS = ("lost", "twice", "stuck", "wrong", "dropped", "parked", "differs", "other")
PR_SET_CHILD_SUBREAPER = 36

Json = dict[str, Any]


class BenchError(Exception):
    """A problem of the bench or of a case, as opposed to a result."""


@dataclass(frozen=True)
class Finished:
    """A command of Odradek that has ended."""

    status: int
    lines: list[Json]
    stderr: str
    cpu_seconds: float

    def describe(self) -> str:
        lines = self.stderr.splitlines()
        errors = [line for line in lines if line.startswith("error")] or lines
        return f"status {self.status}" + (f", {errors[0]}" if errors else "")


def call(command: list[str | Path], folder: Path, **variables: str) -> None:
    done = subprocess.run(command, cwd=folder, env=os.environ | variables, capture_output=True, text=True)
    if done.returncode != 0:
        raise BenchError(f"`{' '.join(map(str, command))}` failed in {folder}:\n{done.stdout}{done.stderr}")


def children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def adopt_orphans() -> None:
    """Makes this process the parent of orphaned descendants, whose CPU time would otherwise go to init."""
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise BenchError("prctl(PR_SET_CHILD_SUBREAPER) failed")


def reap_orphans() -> None:
    try:
        while os.waitpid(-1, os.WNOHANG)[0] != 0:
            pass
    except ChildProcessError:
        pass


class Scenario:
    """A fresh copy of a service in `folder`, with its scenario."""

    def __init__(self, odradek: str, source: Path, folder: Path, variables: dict[str, str], settings: Sequence[str]) -> None:
        self.odradek, self.variables, self.folder = odradek, variables, folder
        self.flags = [word for setting in settings for word in ("--set", setting)]
        shutil.rmtree(folder, ignore_errors=True)
        # The results stay outside the service's folder, which the service can read.
        self.service = folder / "service"
        shutil.copytree(source, self.service)

    def write(self, arguments: Sequence[str], fragment: str) -> None:
        """Calls `odradek new`, and appends `fragment` to its file."""
        call([self.odradek, "new", *arguments], self.service, **self.variables)
        [self.file] = (self.service / "scenarios").glob("*.toml")
        self.file.write_text(f"{self.file.read_text()}\n{fragment}")

    def learn(self) -> None:
        """Replaces the file by its plan without queries and flows, and lets `odradek new --learn` complete that."""
        plan = subprocess.check_output([self.odradek, "plan", self.file, *self.flags, "--toml"], text=True)
        # A plan has a seed, and with `count = 1` it would forbid a second instance.
        self.file.write_text(re.sub(r"(?m)^(flows = \[\n(  .*\n)*\]|queries\b.*|(schedule_)?seed = .*|count = 1)\n", "", plan))
        # The cases have no guard against input that they cannot read, with or without their mistake. `verdicts` tests odd inputs.
        self.flags = ["--set", "expect.odd_inputs=false"]
        call([self.odradek, "new", self.file.stem, "--learn"], self.service, **self.variables)

    def execute(self, verb: str, *arguments: str) -> Finished:
        command = [self.odradek, verb, str(self.file), *self.flags, "--json", *arguments]
        before = children_cpu_seconds()
        done = subprocess.run(command, cwd=self.folder, env=os.environ | self.variables, capture_output=True, text=True)
        reap_orphans()
        with (self.folder / "log.txt").open("a") as log:
            print(shlex.join(command), done.stderr, done.stdout, sep="\n", file=log)
        lines = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
        return Finished(done.returncode, lines, done.stderr, children_cpu_seconds() - before)

    def sweep(self, *arguments: str, fail_fast: bool = True) -> Finished:
        return self.execute("sweep", *arguments, *["--fail-fast"] * fail_fast, "--jobs", "1", "--out", str(self.folder / "out"))


def try_crash_points(scenario: Scenario, *arguments: str, ignored: Sequence[str] = ()) -> Json:
    """`ignored` names the failures that have another known cause, each with its outcome, as in "stuck: error at OffsetFetch"."""
    done = scenario.sweep("--crash-points", *arguments, fail_fast=not ignored)
    table = next((line for line in done.lines if "rows" in line), None)
    result: Json = {"cpu_seconds": done.cpu_seconds, "runs": table["runs"] if table else 0}
    if table is None:
        return result | {"outcome": "error", "detail": done.describe()}
    if table["obstacle"]:
        return result | {"outcome": "error", "detail": table["obstacle"]["summary"]}
    cells = [(row["step"], failure, cell) for row in table["rows"] for failure, cell in row["cells"].items()]
    others = [(step, failure, cell) for step, failure, cell in cells if f"{cell['outcome']}: {failure} at {step}" not in ignored]
    for outcome, wanted in (("found", FINDINGS), ("error", ("error",))):
        for step, failure, cell in others:
            if cell["failed"] and cell["outcome"] in wanted:
                detail = f"{cell['outcome']}: {failure} at `{step}`"
                return result | {"outcome": outcome, "detail": detail, "failed": cell["failed"]}
    if len(others) < len(cells) and done.status == 1 and not any(cell["outcome"].startswith("not-") for *_, cell in cells):
        return result | {"outcome": "passed", "detail": "except " + " and ".join(ignored)}
    if table["incomplete"] and "--budget" in arguments:
        return result | {"outcome": "unfinished", "detail": table["checks"][0]["reason"]}
    return result | ({"outcome": "passed"} if done.status == 0 else {"outcome": "error", "detail": done.describe()})


def find_program() -> str:
    program = shutil.which(os.environ.get("ODRADEK", "odradek"))
    if program is None:
        raise BenchError("set ODRADEK to the path of the program")
    return os.path.abspath(program)


def find_cases(parent: Path, names: Sequence[str]) -> list[Path]:
    """Returns the folders of the named cases, or of all."""
    folders = {file.parent.name: file.parent for file in sorted(parent.resolve().glob("*/case.toml"))}
    if not folders:
        raise BenchError(f"no folder in {parent} has a case.toml")
    if unknown := [name for name in names if name not in folders]:
        raise BenchError(f"unknown case {unknown[0]}; the cases are: {', '.join(folders)}")
    return [folders[name] for name in dict.fromkeys(names or folders)]


def exit_with(main: Callable[[], int]) -> NoReturn:
    try:
        sys.exit(main())
    except (BenchError, OSError) as problem:
        print(f"error: {problem}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)
