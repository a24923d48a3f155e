"""Runs a scenario in simulated time."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping

from ._program import run_scenarios


def sweep(
    scenario: str | os.PathLike[str],
    seeds: int | range = 20,
    *,
    variant: str | None = None,
    overrides: Mapping[str, str] | None = None,
    jobs: int | None = None,
    original: str | os.PathLike[str] | None = None,
    allow_incomplete: bool = False,
) -> None:
    """Runs each variant of a scenario, or `variant`, with each seed in simulated time, and raises `ScenarioFailed` at the first failure.

    `seeds` is a count or a range. `overrides` is `--set` of `odradek sweep`, and the others are its options of the same name.
    """
    __tracebackhide__ = True  # pytest then reports a failure at the caller's line
    seeds = range(seeds) if isinstance(seeds, int) else seeds
    if not seeds or seeds.step != 1:
        raise ValueError(f"seeds must be a positive count, or a range with step 1 that is not empty; got {seeds}")
    options = [f"--seeds={seeds.start}..{seeds.stop}", "--fail-fast"]
    options += [f"--set={path}={value}" for path, value in (overrides or {}).items()]
    values = {"variant": variant, "jobs": jobs, "original": None if original is None else os.fspath(original)}
    options += [f"--{name}={value}" for name, value in values.items() if value is not None]
    options += ["--allow-incomplete"] if allow_incomplete else []
    # A new folder keeps the sweep from resuming an earlier one.
    with tempfile.TemporaryDirectory() as results:
        options += [f"--out={results}", f"--ledger={results}/ledger.jsonl"]
        run_scenarios(["sweep", *options, "--", os.fspath(scenario)], heading=os.fspath(scenario))
