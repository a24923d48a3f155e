"""Relates each `Cluster` to the tests that use it, checks its verdict, and adds its log and trace to a failed test's report."""

from __future__ import annotations

import os
import re
import shlex
import tempfile
import zlib
from collections.abc import Generator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from ._cluster import Cluster
from ._errors import OdradekError

# A trace is copied while its cluster runs, and a compressed one is incomplete until the cluster stops.
_TRACE_SUFFIX = ".jsonl"
# The number of characters of a test's id in a file name, which file systems limit to 255 bytes.
_MAX_NAME_LENGTH = 150


@dataclass
class _Started:
    """One start of a cluster."""

    cluster: Cluster
    # The name of the fixture that started the cluster, and the test during which that happened.
    fixture: str | None
    test: pytest.Item | None
    trace: Path | None
    is_trace_temporary: bool


class Reporter:
    """The hooks of one pytest session. `traces` is the folder for the traces of failed tests, or `None` to record none."""

    def __init__(self, traces: Path | None) -> None:
        self._traces = traces
        self._started: list[_Started] = []
        self._fixtures: list[str] = []
        self._test: pytest.Item | None = None

    def on_start(self, cluster: Cluster) -> Path | None:
        """Registers a cluster that is about to start, and returns the file for its trace."""
        trace = cluster._trace
        is_temporary = trace is None and self._traces is not None
        if is_temporary:
            descriptor, name = tempfile.mkstemp(prefix="odradek-", suffix=_TRACE_SUFFIX)
            os.close(descriptor)
            trace = Path(name)
        self._started.append(_Started(cluster, self._fixtures[-1] if self._fixtures else None, self._test, trace, is_temporary))
        return trace

    def _used_by(self, test: pytest.Item) -> list[_Started]:
        """Returns the clusters that the test or one of its fixtures has started."""
        fixtures = getattr(test, "fixturenames", ())
        used = (it for it in self._started if it.test is test or it.fixture in fixtures)
        # A cluster that was never ready has no control address.
        return [it for it in used if it.cluster._control]

    def _forget(self, started: list[_Started]) -> None:
        for it in started:
            self._started.remove(it)
            if it.trace is not None and it.is_trace_temporary:
                it.trace.unlink(missing_ok=True)

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef: pytest.FixtureDef[Any]) -> Generator[None, object, object]:
        self._fixtures.append(fixturedef.argname)
        try:
            return (yield)
        finally:
            self._fixtures.pop()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, object, object]:
        self._test = item
        try:
            return (yield)
        finally:
            self._test = None
            self._forget([it for it in self._started if it.cluster._process is None])

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None, None, None]:
        """Checks the verdict in the call phase, so that a violation fails the test and not its teardown."""
        __tracebackhide__ = True
        yield
        for it in self._used_by(item):
            # A violation fails one test of a shared cluster, and none if the test has caught it from `check`.
            it.cluster._check_after_test()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        for index, it in enumerate(self._used_by(item) if report.failed else []):
            # The cluster writes its pending events to the log and the trace before it responds.
            with suppress(OdradekError):
                it.cluster.state()
            report.sections.append(("what the cluster did", it.cluster.log()))
            if it.trace is not None:
                report.sections.append(("the cluster's trace", self._keep(it.trace, it.is_trace_temporary, item, index)))
        return report

    def _keep(self, trace: Path, is_temporary: bool, test: pytest.Item, index: int) -> str:
        """Copies a temporary trace into the folder for traces. Returns the commands that open the trace."""
        if is_temporary and self._traces is not None:
            kept = self._traces / _trace_name(test.nodeid, index)
            try:
                _create_ignored_folder(self._traces)
                with trace.open("rb") as lines, kept.open("wb") as copy:
                    copy.writelines(line for line in lines if line.endswith(b"\n"))
                trace = kept
            except OSError as error:
                return f"the trace could not be kept: {error}"
        path = shlex.quote(os.fspath(trace))
        return f"odradek view {path}\nodradek show {path}"

    def pytest_unconfigure(self) -> None:
        self._forget(list(self._started))


def _create_ignored_folder(folder: Path) -> None:
    """Creates a folder that git ignores. One that exists is left as it is, since it may hold files of the user."""
    with suppress(FileExistsError):
        folder.mkdir(parents=True)
        (folder / ".gitignore").write_text("*\n")


def _trace_name(test_id: str, index: int) -> str:
    """Returns the file name for a test's cluster. The checksum separates ids that differ only in replaced characters."""
    readable = re.sub(r"[^A-Za-z0-9_]+", "-", test_id).strip("-")[-_MAX_NAME_LENGTH:]
    checksum = zlib.crc32(f"{test_id} {index}".encode(errors="replace"))
    return f"{readable}-{checksum:08x}{_TRACE_SUFFIX}"
