"""Injects faults that are drawn from a seed."""

from __future__ import annotations

import os
import random
import threading
from collections.abc import Iterator, Sequence
from types import TracebackType
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from ._cluster import Cluster

KINDS = ("crash", "shutdown", "pause", "isolate")

# The seconds between two requests for the cluster's health.
_POLL_INTERVAL = 0.1


class Fault(NamedTuple):
    """A drawn fault. `duration` is in seconds."""

    kind: str
    node: str
    duration: float


def draw_faults(seed: int, kinds: Sequence[str], nodes: Sequence[str], max_duration: float) -> Iterator[Fault]:
    """Yields the endless sequence of a seed's faults."""
    # Only `random()` gives the same numbers in all versions of Python.
    draw = random.Random(seed).random
    while True:
        kind, node = kinds[int(draw() * len(kinds))], nodes[int(draw() * len(nodes))]
        yield Fault(kind, node, round(max_duration * (0.1 + 0.9 * draw()), 3))


class RandomFaults:
    """The result of `Cluster.random_faults`. `seed` repeats the faults, and `injected` lists those so far.

    The first fault is injected on entry, and each further one when the cluster is healthy again. On exit all faults are
    healed, and unless the block raised an exception, the exit waits until the cluster is healthy.
    """

    def __init__(self, cluster: Cluster, seed: int | None, kinds: Sequence[str], nodes: Sequence[str], max_duration: float) -> None:
        if isinstance(kinds, str) or not kinds or not set(kinds) <= set(KINDS):
            raise ValueError(f"kinds must be a list with some of {', '.join(KINDS)}; got {kinds!r}")
        if isinstance(nodes, str) or not nodes:
            raise ValueError(f"nodes must be a list of names or selectors, such as ['broker-1']; got {nodes!r}")
        if max_duration <= 0:
            raise ValueError(f"max_duration must be a positive number of seconds; got {max_duration!r}")
        if seed is None:
            # A test may have seeded the module `random`, which would give each run the same faults.
            seed = int(os.environ.get("ODRADEK_SEED") or random.SystemRandom().randrange(1_000_000))
        self.seed = seed
        self.injected: list[Fault] = []
        self._cluster = cluster
        self._faults = draw_faults(seed, kinds, nodes, max_duration)
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, name="odradek-random-faults", daemon=True)
        self._error: Exception | None = None

    def __enter__(self) -> RandomFaults:
        print(f"odradek: random faults with seed {self.seed}; ODRADEK_SEED={self.seed} repeats them")
        self._inject_next()
        self._thread.start()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self._stopping.set()
        self._thread.join()
        self._cluster.heal()
        if error is None:
            if self._error is not None:
                raise self._error
            self._cluster.wait_until_healthy()

    def _inject_next(self) -> None:
        fault = next(self._faults)
        nodes = self._cluster._fault(fault.kind, fault.node, fault.duration)
        self.injected.append(fault)
        print(f"odradek: {fault.kind} {', '.join(nodes)} for {fault.duration} s")

    def _run(self) -> None:
        try:
            while not self._stopping.wait(_POLL_INTERVAL):
                state = self._cluster.state()
                if state["healthy"] and not state["faults"] and not self._stopping.is_set():
                    self._inject_next()
        except Exception as error:  # `__exit__` raises it in the test's thread
            self._error = error
