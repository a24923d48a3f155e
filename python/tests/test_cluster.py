"""Tests the package without a Kafka client."""

from __future__ import annotations

import socket
import ssl
import subprocess
import tempfile
import time
from datetime import timedelta
from itertools import islice
from pathlib import Path

import pytest

from odradek import Cluster, OdradekError
from odradek._program import find_program
from odradek._random_faults import KINDS, draw_faults

pytestmark = pytest.mark.odradek(short_timeouts=True)


def test_a_cluster_starts_fast_fails_on_command_and_heals(odradek: Cluster) -> None:
    assert len(odradek.bootstrap_servers.split(",")) == 3
    odradek.wait_until_healthy()
    assert odradek.crash("broker-2", duration=0.5) == ["broker-2"]
    assert not odradek.state()["healthy"]
    odradek.wait_until_healthy()
    assert len(odradek.pause("brokers")) == 3
    odradek.heal()
    odradek.wait_until_healthy()


@pytest.mark.odradek(brokers=1, tls=True, users={"billing": "not-a-real-one"})
def test_a_cluster_with_tls_and_users_is_trusted_through_its_ca_and_needs_a_login(odradek: Cluster) -> None:
    host, port = odradek.bootstrap_servers.split(":")
    context = ssl.create_default_context(cafile=odradek.ca)
    with context.wrap_socket(socket.create_connection((host, int(port)), 10), server_hostname=host) as connection:
        metadata_request = bytes.fromhex("0000000e 0003 0001 00000001 ffff 00000000")
        connection.sendall(metadata_request)
        assert connection.recv(1) == b""
    odradek.stop()
    assert "before a SASL login" in odradek.log()


def test_the_network_fails_on_command_and_heals(odradek: Cluster) -> None:
    odradek.wait_until_healthy()
    assert odradek.isolate("broker-1") == ["broker-1"]
    assert [fault["nodes"] for fault in odradek.state()["faults"]] == [["broker-1"]]
    odradek.heal()
    assert odradek.partition("broker-1", to="broker-2", duration=2) == ["broker-1"]
    assert odradek.slow_link("broker-3", latency="20ms", duration=timedelta(seconds=2)) == ["broker-3"]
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


def test_a_created_topic_is_replicated_and_invalid_ones_are_refused(odradek: Cluster) -> None:
    with pytest.raises(OdradekError, match="there is no topic `orders`"):
        odradek.crash("leader(orders/0)")
    odradek.create_topic("orders", partitions=2, config={"min.insync.replicas": 2})
    assert [len(partition["isr"]) for partition in odradek.state()["partitions"]] == [3, 3]
    with pytest.raises(OdradekError, match="the last partition of `orders` is orders/1"):
        odradek.crash("leader(orders/2)")
    with pytest.raises(OdradekError, match="already exists"):
        odradek.create_topic("orders")
    with pytest.raises(OdradekError, match="INVALID_REPLICATION_FACTOR"):
        odradek.create_topic("mail", replication_factor=4)
    with pytest.raises(OdradekError, match="INVALID_CONFIG"):
        odradek.create_topic("mail", config={"retention.ms": "long"})


def test_a_restarted_leader_is_healthy_only_after_the_failover(odradek: Cluster) -> None:
    odradek.create_topic("orders")
    odradek.crash("leader(orders/0)", duration=0.1)
    odradek.wait_until_healthy()
    assert odradek.state()["partitions"][0]["leader_epoch"] > 0


def test_a_broken_cluster_stops_within_a_second_and_leaves_only_named_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    temporary, trace = tmp_path / "temporary", tmp_path / "trace.jsonl"
    temporary.mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(temporary))
    # A busy machine may delay one stop, but a stop that waits for a node is slow each time.
    for _ in range(3):
        with Cluster(trace=trace) as cluster:
            cluster.create_topic("orders")
            cluster.isolate("broker-1")
            cluster.pause("broker-2")
            cluster.crash("controllers")
            begun = time.monotonic()
        seconds = time.monotonic() - begun
        assert not list(temporary.iterdir()) and trace.exists()
        assert cluster.verdict()["verdict"] == "pass" and "broker-1" in cluster.log()
        if seconds < 1:
            return
    pytest.fail(f"the stop took {seconds:.1f} s")


def test_serve_creates_its_topics_and_keeps_named_data_when_its_input_ends(tmp_path: Path) -> None:
    ports = ["--port=0", "--zookeeper-port=0", "--zookeepers=1"]
    command = [find_program(), "serve", *ports, "--short-timeouts", "--topic=orders:2", "--stop-on-eof", f"--data={tmp_path}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as serve:
        assert serve.stdout is not None and serve.stdout.readline().startswith("ready")
        serve.communicate(timeout=20)
    assert serve.returncode == 0
    assert list(tmp_path.glob("broker-*/data/orders-1"))


def test_a_seed_is_printed_and_decides_the_random_faults(
    odradek: Cluster, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("ODRADEK_SEED", "7")
    deadline = time.monotonic() + 60
    with odradek.random_faults(kinds=["pause", "isolate"], max_duration=0.2) as faults:
        while len(faults.injected) < 3:
            assert time.monotonic() < deadline
            time.sleep(0.05)
    assert "ODRADEK_SEED=7" in capsys.readouterr().out
    assert not odradek.state()["faults"]
    brokers = ["broker-1", "broker-2", "broker-3"]
    assert faults.injected[:3] == list(islice(draw_faults(7, ["pause", "isolate"], brokers, 0.2), 3))
    assert {fault.kind for fault in islice(draw_faults(8, KINDS, brokers, 1), 50)} == set(KINDS)
