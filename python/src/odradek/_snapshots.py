"""Runs scenarios and compares them with their snapshots."""

from __future__ import annotations

import os

from ._program import run_scenarios


def test(
    *paths: str | os.PathLike[str],
    filter: str | None = None,
    snapshots: str | os.PathLike[str] | None = None,
    accept: bool = False,
    jobs: int | None = None,
    original: str | os.PathLike[str] | None = None,
    allow_incomplete: bool = False,
) -> None:
    """Runs `odradek test`, and raises `ScenarioFailed` if a scenario fails or its snapshot is new or changed.

    `paths` are scenario files or folders; the default is `scenarios`. The other arguments are the options of the same name.
    """
    __tracebackhide__ = True  # pytest then reports a failure at the caller's line
    values = {"filter": filter, "snapshots": None if snapshots is None else os.fspath(snapshots), "jobs": jobs}
    values["original"] = None if original is None else os.fspath(original)
    options = [f"--{name}={value}" for name, value in values.items() if value is not None]
    options += ["--allow-incomplete"] if allow_incomplete else []
    options += ["--accept"] if accept else []
    run_scenarios(["test", *options, "--", *(os.fspath(path) for path in paths)])


# pytest would otherwise collect this function from every module that imports it.
test.__test__ = False  # type: ignore[attr-defined]
