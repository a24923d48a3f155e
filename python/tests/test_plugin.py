"""Tests the fixtures and the reports, by running pytest on small files."""

from __future__ import annotations

import shlex
import subprocess
import tempfile
from pathlib import Path

import pytest

from odradek._program import find_program

pytest_plugins = ["pytester"]


@pytest.fixture
def temporary(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty folder, which the inner pytest uses for temporary files."""
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    return tmp_path


def test_a_violation_fails_the_test_itself_unless_the_test_has_caught_it(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import pytest
        from odradek import BrokenPromise, Cluster

        @pytest.fixture(autouse=True)
        def violation(monkeypatch):
            broken = {"violations": [{"signature": "log-matching", "summary": "two replicas differ", "at": 1.0}], "unchecked": []}
            monkeypatch.setattr(Cluster, "verdict", lambda self: broken)

        def test_fixture(odradek):
            pass

        def test_own():
            with Cluster(brokers=1):
                pass

        def test_caught():
            with Cluster(brokers=1) as cluster, pytest.raises(BrokenPromise):
                cluster.check()
    """)
    result = pytester.runpytest()
    result.assert_outcomes(failed=2, passed=1)
    result.stdout.fnmatch_lines(["*log-matching: two replicas differ*", "*what the cluster did*", "*broker-1*"] * 2)


def test_only_a_failed_test_leaves_its_trace(pytester: pytest.Pytester, temporary: Path) -> None:
    pytester.makepyfile("""
        def test_passes(odradek):
            pass

        def test_fails(odradek):
            odradek.crash("broker-2")
            assert False
    """)
    result = pytester.runpytest()
    result.assert_outcomes(failed=1, passed=1)
    ignore, trace = sorted((pytester.path / "runs/pytest").iterdir())
    assert (ignore.name, ignore.read_text()) == (".gitignore", "*\n")
    assert "test_fails" in trace.name and f"odradek view {shlex.quote(str(trace))}" in result.outlines
    assert not list(temporary.iterdir())
    shown = subprocess.run([find_program(), "show", trace], capture_output=True, text=True, check=True)
    assert "truncated" not in shown.stdout + shown.stderr
    assert "crash" in shown.stdout


def test_markers_and_ini_options_configure_the_fixture(pytester: pytest.Pytester) -> None:
    pytester.makeini("[pytest]\nodradek_short_timeouts = true\nodradek_traces =")
    pytester.makepyfile("""
        import pytest

        pytestmark = pytest.mark.odradek(brokers=5, settings={"num.partitions": 2})

        @pytest.mark.odradek(brokers=2, settings={"auto.create.topics.enable": False})
        def test_fails(odradek):
            assert False, " ".join(odradek._options)
    """)
    result = pytester.runpytest("--strict-markers")
    settings = "num.partitions=2 *auto.create.topics.enable=false *default.replication.factor=2"
    result.stdout.fnmatch_lines([f"E *--brokers 2 *{settings} --short-timeouts", "*what the cluster did*"])
    assert not (pytester.path / "runs").exists()


def test_a_shared_cluster_keeps_its_data_and_is_healed_before_each_test(pytester: pytest.Pytester, temporary: Path) -> None:
    pytester.makepyfile("""
        from odradek.pytest_plugin import cluster_fixture

        kafka = cluster_fixture(scope="module", brokers=1)

        def test_first(kafka):
            kafka.create_topic("orders")
            kafka.pause("broker-1")

        def test_second(kafka):
            state = kafka.state()
            assert state["healthy"] and len(state["partitions"]) == 1

        def test_fails_with_the_cluster(kafka):
            assert False

        def test_fails_without_the_cluster():
            assert False
    """)
    result = pytester.runpytest()
    result.assert_outcomes(passed=2, failed=2)
    assert result.stdout.str().count("what the cluster did") == 1
    assert not list(temporary.iterdir())
