"""Runs the sequences that the variable SEQUENCES names, and prints one line of JSON for each request."""

import json
import os
import random
import signal
import traceback
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

T = TypeVar("T")
# Sequences mostly wait, and an original broker costs CPU time for each simulated second.
CONCURRENT_SEQUENCES = 16
# program-output.txt cuts longer lines, so a request's text continues in lines that begin with `more`.
MAX_LINE = 1900


class Sequence:
    """The random choices of one sequence, such as `log/17`, and its requests so far."""

    def __init__(self, name: str) -> None:
        self.name = name
        # The beginning of the names of all topics, queues and groups, which keeps sequences apart.
        self.prefix = name.replace("/", "") + "-"
        self.random = random.Random(name)
        self.lines: list[str] = []

    def pick(self, *choices: T) -> T:
        return self.random.choice(choices)

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def mostly(self, usual: T, *rare: T) -> T:
        """Returns one of `rare` once in eight calls."""
        return self.pick(*rare) if self.chance(1 / 8) else usual

    def some(self, probability: float, choices: Mapping[str, list[T]]) -> dict[str, T]:
        """Returns each key with the probability, and one of its values."""
        return {key: self.pick(*values) for key, values in choices.items() if self.chance(probability)}

    def perform(self, count: int, weights: Mapping[Callable[[], None], float]) -> None:
        for action in self.random.choices(list(weights), list(weights.values()), k=count):
            action()

    def record(self, request: str, arguments: object, response: object) -> None:
        line = json.dumps([request, arguments, response], separators=(",", ":"), default=repr)
        line = line.replace(self.prefix, "")
        parts = [line[start : start + MAX_LINE] for start in range(0, len(line), MAX_LINE)]
        self.lines.append(f"step {self.name} |" + f"|\nmore {self.name} |".join(parts) + "|")


def select(families: list[str], selection: str) -> list[str]:
    """Expands words such as `log/17` and `100..120`. A range of seeds applies to every family."""
    names: list[str] = []
    for word in selection.split():
        first, is_range, end = word.partition("..")
        names += [f"{it}/{seed}" for seed in range(int(first), int(end)) for it in families] if is_range else [word]
    return list(dict.fromkeys(names))


def main(families: Mapping[str, Callable[[Sequence], None]]) -> None:
    def run(name: str) -> list[str]:
        sequence = Sequence(name)
        try:
            families[name.partition("/")[0]](sequence)
        except Exception:
            sequence.lines += [f"error {name} {line}" for line in traceback.format_exc().splitlines()]
        return sequence.lines

    count = 0
    with ThreadPoolExecutor(CONCURRENT_SEQUENCES) as pool:
        for lines in pool.map(run, select(list(families), os.environ["SEQUENCES"])):
            print("\n".join(lines))
            count += len(lines)
    print(f"finished {count} requests")
    # A service that exits is started again.
    signal.pause()
