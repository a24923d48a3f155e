"""Tries each failure at each step of the programs in a scenario."""

from __future__ import annotations

import os
from collections.abc import Mapping

from ._program import run_scenarios


def crash_points(
    scenario: str | os.PathLike[str],
    *,
    variant: str | None = None,
    overrides: Mapping[str, str] | None = None,
    budget: str | None = None,
    jobs: int | None = None,
    original: str | os.PathLike[str] | None = None,
    allow_incomplete: bool = False,
    fail_fast: bool = False,
) -> None:
    """Runs `odradek sweep --crash-points`, and raises `ScenarioFailed` with the table if it has a new finding or a trial is missing.

    The findings that `odradek accept` has written beside the scenario do not fail it.

    `overrides` is `--set`, and the other arguments are the options of the same name. The table and the failing
    runs stay in `runs/crash-points`.
    """
    __tracebackhide__ = True  # pytest then reports a failure at the caller's line
    options = [f"--set={path}={value}" for path, value in (overrides or {}).items()]
    values = {"variant": variant, "budget": budget, "jobs": jobs, "original": None if original is None else os.fspath(original)}
    options += [f"--{name}={value}" for name, value in values.items() if value is not None]
    options += ["--allow-incomplete"] if allow_incomplete else []
    options += ["--fail-fast"] if fail_fast else []
    run_scenarios(["sweep", "--crash-points", *options, "--", os.fspath(scenario)], heading=os.fspath(scenario))
