"""Tests the package without a Kafka client."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from odradek import Cluster, OdradekError

pytest_plugins = ["pytester"]


def test_a_cluster_starts_fast_fails_on_command_and_heals(odradek: Cluster) -> None:
    assert len(odradek.bootstrap_servers.split(",")) == 3
    odradek.wait_until_healthy()
    assert odradek.crash("broker-2", duration="500ms") == ["broker-2"]
    assert not odradek.state()["healthy"]
    odradek.wait_until_healthy()
    assert len(odradek.pause("brokers")) == 3
    odradek.heal()
    odradek.wait_until_healthy()


def test_the_network_fails_on_command_and_heals(odradek: Cluster) -> None:
    odradek.wait_until_healthy()
    assert odradek.isolate("broker-1") == ["broker-1"]
    assert [fault["nodes"] for fault in odradek.state()["faults"]] == [["broker-1"]]
    odradek.heal()
    assert odradek.partition("broker-1", to="broker-2", duration="2s") == ["broker-1"]
    assert odradek.slow_link("broker-3", latency="20ms", duration="2s") == ["broker-3"]
    assert len(odradek.state()["faults"]) == 2
    odradek.wait_until_healthy()


def test_what_cannot_be_done_is_said() -> None:
    with Cluster(brokers=1, controllers=1) as cluster:
        with pytest.raises(OdradekError, match="broker-9"):
            cluster.crash("broker-9")
        with pytest.raises(OdradekError, match="soon"):
            cluster.crash("broker-1", duration="soon")
    with pytest.raises(OdradekError, match="no.such.setting"):
        Cluster(settings={"no.such.setting": "1"}).start()


def test_a_cluster_has_the_settings_of_a_file(tmp_path: Path) -> None:
    own = tmp_path / "server.properties"
    own.write_text("broker.id=0\nnum.partitions=none\n")
    with pytest.raises(OdradekError, match="server.properties:2: `num.partitions` must be a whole number"):
        Cluster(properties=own).start()
    own.write_text("broker.id=0\nnum.partitions=2\n")
    with Cluster(brokers=1, properties=own) as cluster:
        assert "server.properties: not simulated: broker.id" in cluster.log()


def test_it_is_ready_within_seconds() -> None:
    begun = time.monotonic()
    with Cluster():
        assert time.monotonic() - begun < 10


def test_a_broken_promise_fails_the_test_itself(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        def test_nothing(odradek, monkeypatch):
            broken = {"violations": [{"oracle": "log-matching", "summary": "two replicas differ"}]}
            monkeypatch.setattr(odradek, "verdict", lambda: broken)
    """)
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*log-matching: two replicas differ*", "*what the cluster did*"])
