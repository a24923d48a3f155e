"""Runs the real client libraries in the suite's scenarios, and compares their observations with those in observed/. `run` starts this script."""

from __future__ import annotations

import argparse
import difflib
import json
import os
import subprocess
import sys
import tempfile
import tomllib
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
ODRADEK = os.environ.get("ODRADEK", "odradek")
MARKER = "observed: "
# The keys that a service with a `command` may have too.
DESCRIPTIVE_KEYS = ("name", "topic", "topics", "queue", "queues", "group")
# The outcomes of JMS whose counts have no tolerance.
EXACT_OUTCOMES = ("dead-lettered", "failed", "processed again", "suppressed by the broker")

Table = dict[str, Any]


@dataclass(frozen=True)
class Library:
    """A real library: its folder in observed/, the command of its program, and the name of its package."""

    name: str
    command: list[str]
    package: str

    def version(self) -> str:
        return f"{self.package} {output_of([*self.command, '--version']).strip()}"


def libraries(built: Path) -> list[Library]:
    locked = tomllib.loads((HERE / "real/Cargo.lock").read_text())["package"]
    rdkafka = next(package["version"] for package in locked if package["name"] == "rdkafka")
    java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp"]
    return [
        Library("rdkafka", [f"{built}/debug/real-rdkafka"], f"rdkafka {rdkafka} with librdkafka"),
        Library("librdkafka", [f"{built}/python/bin/python", f"{HERE}/programs/service.py"], "librdkafka"),
        *(Library(name, [*java, f"{built}/classes:{built}/{name}/*", "Service"], "kafka-clients") for name in ("java-3", "java-4")),
        Library("jms", [*java, f"{built}/classes:{built}/jms/*", "JmsService"], "activemq-client"),
    ]


def output_of(command: list[str]) -> str:
    result = subprocess.run(command, capture_output=True, text=True)
    if result.returncode != 0:
        sys.exit(f"error: {' '.join(command)} failed:\n{result.stderr}")
    return result.stdout


def to_toml(value: object) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{json.dumps(key)} = {to_toml(item)}" for key, item in value.items()) + " }"
    if isinstance(value, list):
        return "[" + ", ".join(map(to_toml, value)) + "]"
    return json.dumps(value)


def simulate(scenario: Table, folder: Path, *options: str) -> list[str]:
    """Runs a scenario, and returns the observations that its program printed. The verdict does not matter."""
    file = folder / "scenario.toml"
    file.write_text("".join(f"{key} = {to_toml(value)}\n" for key, value in scenario.items()))
    run = subprocess.run([ODRADEK, "run", str(file), "--out", str(folder / "run"), *options], capture_output=True, text=True)
    if run.returncode not in (0, 1):
        sys.exit(f"error: {scenario['name']} {' '.join(options)} cannot be run:\n{run.stdout}{run.stderr}")
    lines = (folder / "run/program-output.txt").read_text().splitlines()
    return [line.split(MARKER, 1)[1] for line in lines if MARKER in line]


def observe_rdkafka(library: Library, case: str, folder: Path) -> list[str]:
    scenario = tomllib.loads((HERE / "rdkafka.toml").read_text())
    scenario["consumer"][0]["command"] = [*library.command, case]
    observations = simulate(scenario, folder, "--variant", case)
    if observations[-1:] != ["done"]:
        sys.exit(f"error: {case} did not finish:\n{(folder / 'run/program-output.txt').read_text()}")
    return observations


def flatten(table: Table, prefix: str = "") -> Iterator[str]:
    for key, value in table.items():
        if isinstance(value, dict):
            yield from flatten(value, f"{prefix}{key}.")
        else:
            yield f"{prefix}{key}={value if isinstance(value, str) else json.dumps(value)}"


def with_program(library: Library, file: Path, address: str) -> Table:
    """Reads a scenario, and replaces the built-in service `app` by a program that gets its keys as arguments."""
    scenario = tomllib.loads(file.read_text())
    phases = {name: int(time.removesuffix("s")) for name, time in scenario["phases"].items()}
    seconds = phases["warmup"] + phases["chaos"] + phases["settle"] // 2
    for services in (scenario.get("producer", []), scenario.get("consumer", [])):
        for index, service in enumerate(services):
            if service["name"] == "app":
                topic = service.get("topic") or service.get("queue") or (service.get("topics") or service["queues"])[0]
                arguments = flatten({**service, "topic": topic, "seconds": seconds, "bootstrap": address})
                kept = {key: service[key] for key in DESCRIPTIVE_KEYS if key in service}
                services[index] = {**kept, "command": [*library.command, *arguments]}
    return scenario


def events_of(run: Path) -> Iterator[tuple[float, str, Table]]:
    """The time in seconds, the kind and the fields of each event that has fields."""
    for line in output_of(["zstd", "-dc", str(run / "trace.jsonl.zst")]).splitlines()[1:]:
        event = json.loads(line)
        if isinstance(event["kind"], dict):
            yield event["at"] / 1e9, *event["kind"].popitem()


def observe_jms(library: Library, case: str, folder: Path) -> list[str]:
    """Counts the outcomes of the program and of the brokers as src/jms.rs does."""
    scenario = with_program(library, HERE / f"jms/{case}.toml", "{openwire}")
    outcomes = Counter(simulate(scenario, folder))
    held: set[int] = set()
    first_assigned: dict[int, float] = {}
    for at, kind, fields in events_of(folder / "run"):
        if kind == "PhaseBegan" and fields["phase"] == "verify":
            break
        if kind == "PrimaryChanged":
            held.clear()
        if fields.get("queue") != "orders":
            continue
        if kind == "MessageEnqueued" and case.endswith("producer"):
            outcomes["stored"] += 1
        elif kind == "DuplicateSuppressed":
            outcomes["suppressed by the broker"] += 1
        elif kind == "MessageAssigned":
            held.add(fields["entry"])
            first_assigned.setdefault(fields["message"], at)
            outcomes["most held"] = max(outcomes["most held"], len(held))
        elif kind in ("MessageRemoved", "MessageRequeued"):
            held.discard(fields["entry"])
            if fields.get("reason") == "rejected":
                outcomes["dead-lettered"] += 1
                seconds = round(at - first_assigned[fields["message"]])
                outcomes.setdefault("seconds until the first dead letter", seconds)
    return [f"{name}: {'' if name in EXACT_OUTCOMES else '~'}{count}" for name, count in sorted(outcomes.items())]


def observe_profile(library: Library, case: str, folder: Path) -> list[str]:
    """Counts the outcomes of the program as src/profiles.rs does."""
    scenario = with_program(library, HERE / f"profiles/{case}.toml", "{bootstrap}")
    outcomes = Counter(simulate(scenario, folder))
    if ended := outcomes["committed"] + outcomes["aborted"]:
        markers = output_of([ODRADEK, "show", str(folder / "run"), "--kind", "TransactionMarked"])
        outcomes["torn"] = markers.count("orders/0") - ended
    return [f"{outcome}: ~{count}" for outcome, count in sorted(outcomes.items()) if count > 0]


def cases_of(library: Library) -> list[str]:
    if library.name == "rdkafka":
        return [variant["name"] for variant in tomllib.loads((HERE / "rdkafka.toml").read_text())["variant"]]
    return sorted(file.stem for file in HERE.glob("jms/*.toml" if library.name == "jms" else "profiles/*.toml"))


def record(library: Library, case: str, version: str) -> str:
    observe = {"rdkafka": observe_rdkafka, "jms": observe_jms}.get(library.name, observe_profile)
    with tempfile.TemporaryDirectory() as folder:
        observations = observe(library, case, Path(folder))
    return "".join(f"{line}\n" for line in [f"# Recorded from {version} by `run --rewrite`.", *observations])


def is_near(stored: str, observed: str) -> bool:
    """Compares two words as src/compare.rs does."""
    if not (stored.startswith("~") and observed.startswith("~")):
        return stored == observed
    return abs(float(stored[1:]) - float(observed[1:])) <= 1 + 0.1 * float(stored[1:])


def agree(stored: str, observed: str) -> bool:
    return len(stored.split()) == len(observed.split()) and all(map(is_near, stored.split(), observed.split()))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("built", type=Path, help="the folder in which `run` has installed the libraries")
    parser.add_argument("--rewrite", action="store_true", help="store the observations that have changed")
    parser.add_argument("prefixes", nargs="*", help="take only the cases that begin with one of these, such as java-4/")
    arguments = parser.parse_intermixed_args()
    prefixes = tuple(arguments.prefixes or [""])
    checked = changed = 0
    for library in libraries(arguments.built.resolve()):
        cases = [case for case in cases_of(library) if f"{library.name}/{case}".startswith(prefixes)]
        version = library.version() if cases else ""
        for case in cases:
            file = HERE / f"observed/{library.name}/{case}.txt"
            stored, observed = file.read_text() if file.exists() else "", record(library, case, version)
            checked += 1
            if agree(stored, observed):
                continue
            changed += 1
            name = str(file.relative_to(HERE))
            print(*difflib.unified_diff(stored.splitlines(), observed.splitlines(), name, "now", lineterm=""), sep="\n", flush=True)
            if arguments.rewrite:
                file.parent.mkdir(exist_ok=True)
                file.write_text(observed)
    if not checked:
        parser.error(f"no case begins with {' or '.join(prefixes)}")
    print(f"{changed} of {checked} observations {'rewritten' if arguments.rewrite else 'differ from the stored ones'}")
    return 1 if changed and not arguments.rewrite else 0


if __name__ == "__main__":
    sys.exit(main())
