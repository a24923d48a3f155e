"""Compares the responses of an original broker with those of the built-in one.

compare.py examples SYSTEM: prints the sequences that show the known differences.
compare.py compare SYSTEM ORIGINAL BUILT_IN: compares two runs' program-output.txt, and exits with status 1 if a
difference is new, or if a known one is gone.
"""

import json
import re
import sys
import tomllib
import traceback
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

CLIENT_LINE = re.compile(r"\s*\S+ client-0 \| (?P<kind>step|more|error|finished) (?P<sequence>\S+) (?P<rest>.*)")


class Step(NamedTuple):
    request: str
    arguments: Any
    response: Any

    def __str__(self) -> str:
        return f"{self.request} {json.dumps(self.arguments)}"


@dataclass(frozen=True)
class Known:
    """An entry of known.toml."""

    summary: str
    request: str
    field: str
    example: str | None = None
    setup: str = ""
    ends_sequence: bool = False

    def covers(self, steps: list[Step], difference: str) -> bool:
        """Whether the entry describes a difference in the response to the last of the steps."""
        texts = (self.request, str(steps[-1])), (self.field, difference), (self.setup, "\n".join(map(str, steps)))
        return all(re.search(pattern, text) for pattern, text in texts)


def read_known(system: str) -> list[Known]:
    tables = tomllib.loads(Path(__file__).with_name("known.toml").read_text())
    return [Known(**entry) for entry in tables.get(system, [])]


def read_sequences(path: str) -> dict[str, list[Step]]:
    lines = [it for it in map(CLIENT_LINE.fullmatch, Path(path).read_text(errors="replace").splitlines()) if it]
    if errors := [f"{it['sequence']}: {it['rest']}" for it in lines if it["kind"] == "error"]:
        sys.exit("\n".join([f"error: the client failed in {path}", *errors[:40]]))
    texts: dict[str, list[str]] = defaultdict(list)
    for line in lines:
        if line["kind"] == "step":
            texts[line["sequence"]].append("")
        if line["kind"] in ("step", "more"):
            texts[line["sequence"]][-1] += line["rest"][1:-1]
    count = sum(map(len, texts.values()))
    if count == 0 or [it["sequence"] for it in lines if it["kind"] == "finished"] != [str(count)]:
        sys.exit(
            f"error: {path} lacks some of the client's output\nhelp: lengthen the scenario's chaos, or lower SEEDS"
        )
    return defaultdict(list, {name: [Step(*json.loads(it)) for it in steps] for name, steps in texts.items()})


def differences(path: str, original: Any, built_in: Any) -> Iterator[str]:
    """Yields `PATH: ORIGINAL != BUILT_IN` for each field that differs."""
    if isinstance(original, dict) and isinstance(built_in, dict):
        for key in sorted(original.keys() | built_in.keys()):
            yield from differences(f"{path}.{key}", original.get(key), built_in.get(key))
    elif isinstance(original, list) and isinstance(built_in, list) and len(original) == len(built_in):
        for index, (left, right) in enumerate(zip(original, built_in)):
            yield from differences(f"{path}[{index}]", left, right)
    elif original != built_in:
        yield f"{path}: {json.dumps(original)} != {json.dumps(built_in)}"


class Comparison(NamedTuple):
    compared: int
    known: set[Known]
    new: list[str]


def compare_sequence(original: list[Step], built_in: list[Step], known: list[Known]) -> Comparison:
    """Compares up to the first difference that is new, or after which the brokers' states differ."""
    seen: set[Known] = set()
    for count, (left, right) in enumerate(zip(original, built_in), start=1):
        if str(left) != str(right):
            return Comparison(count, seen, [f"the client sent another request: {right}"])
        found = list(differences("response", left.response, right.response))
        entries = [next((it for it in known if it.covers(original[:count], text)), None) for text in found]
        seen |= {it for it in entries if it}
        if any(it and it.ends_sequence for it in entries):
            return Comparison(count, seen, [])
        if new := [text for text, entry in zip(found, entries) if entry is None]:
            return Comparison(count, seen, new)
    lengths = [f"the number of requests: {len(original)} != {len(built_in)}"] if len(original) != len(built_in) else []
    return Comparison(min(len(original), len(built_in)), seen, lengths)


def compare(system: str, original_path: str, built_in_path: str) -> bool:
    known, original, built_in = read_known(system), read_sequences(original_path), read_sequences(built_in_path)
    results = {name: compare_sequence(original[name], built_in[name], known) for name in original | built_in}
    differing = {name: result for name, result in results.items() if result.new}
    for name, result in differing.items():
        print(f"\n{system} {name} differs at request {result.compared} (original != built-in):")
        for number, step in enumerate(original[name][: result.compared], start=1):
            print(f"  {number:3} {step}\n        -> {json.dumps(step.response)}")
        print("\n".join(f"  DIFFERENT {it}" for it in result.new))
    counts = Counter(entry for result in results.values() for entry in result.known)
    gone = [it for it in known if it.example and (it.example not in results or it not in results[it.example].known)]
    for entry in known:
        print(f"known, in {counts[entry]} sequences: {entry.summary}")
    for entry in gone:
        others = [name for name, result in results.items() if entry in result.known]
        remedy = f"its example can be {others[0]}" if others else "remove it from known.toml if it is fixed"
        print(f"GONE from {entry.example}: {entry.summary}\nhelp: {remedy}")
    requests = sum(it.compared for it in results.values())
    print(f"{system}: {len(results)} sequences, {requests} requests compared, {len(differing)} with a new difference")
    return not differing and not gone


def main() -> int:
    match sys.argv[1:]:
        case ["examples", system]:
            print(*(it.example for it in read_known(system) if it.example))
            return 0
        case ["compare", system, original_path, built_in_path]:
            return 0 if compare(system, original_path, built_in_path) else 1
        case _:
            print(__doc__, file=sys.stderr)
            return 2


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Exception:
        # Python's own status would be 1, which means a difference.
        traceback.print_exc()
        sys.exit(2)
