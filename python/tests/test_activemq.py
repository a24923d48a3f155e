"""Tests ActiveMQ brokers with Qpid Proton."""

from __future__ import annotations

import socket
import time
from contextlib import closing

import pytest
from proton import Message
from proton.utils import BlockingConnection

from odradek import Cluster, OdradekError


def connect(url: str) -> closing[BlockingConnection]:
    return closing(BlockingConnection(url, timeout=60, allow_insecure_mechs=True))


def test_the_fixture_has_a_primary_a_standby_and_the_store(odradek_activemq: Cluster) -> None:
    odradek_activemq.wait_until_healthy()
    state = odradek_activemq.state()
    assert [node["name"] for node in state["nodes"]] == ["store-1", "broker-1", "broker-2"]
    assert len(odradek_activemq.urls) == 2 and len(state["standbys"]) == 1
    with connect(odradek_activemq.url) as connection:
        connection.create_sender("mail").send(Message(body="mail 1"))


def test_the_addresses_of_openwire_and_stomp_name_both_brokers(odradek_activemq: Cluster) -> None:
    assert odradek_activemq.openwire_url.count("tcp://127.0.0.1:") == len(odradek_activemq.stomp_addresses) == 2
    primary = odradek_activemq.urls.index(odradek_activemq.url)
    with socket.create_connection(odradek_activemq.stomp_addresses[primary], timeout=60) as connection:
        connection.sendall(b"CONNECT\n\n\0")
        assert connection.makefile().readline() == "CONNECTED\n"


def test_a_persistent_message_survives_a_crash_of_the_primary() -> None:
    with Cluster(system="activemq", short_timeouts=True) as cluster:
        with connect(cluster.url) as connection:
            connection.create_sender("mail").send(Message(body="mail 1", durable=True))
        [crashed] = cluster.crash("primary")
        deadline = time.monotonic() + 60
        while cluster.state()["primary"] in (None, crashed):
            assert time.monotonic() < deadline, cluster.log()
            time.sleep(0.1)
        [standby] = [url for url in cluster.urls if url != cluster.url]
        with connect(standby) as connection:
            assert connection.create_receiver("mail").receive().body == "mail 1"
        cluster.heal()
        cluster.wait_until_healthy()
        assert cluster.verdict()["verdict"] == "pass"


def test_options_of_other_systems_are_refused() -> None:
    with pytest.raises(OdradekError, match="--controllers applies only to Kafka"):
        Cluster(system="activemq", controllers=3).start()
    with pytest.raises(OdradekError, match="--vhost applies only to RabbitMQ"):
        Cluster(system="activemq", virtual_hosts=["shop"]).start()
