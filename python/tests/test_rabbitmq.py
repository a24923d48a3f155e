"""Tests a RabbitMQ cluster with pika."""

from __future__ import annotations

import time

import pika
import pytest
from pika.adapters.blocking_connection import BlockingChannel

from odradek import BrokenPromise, Cluster, OdradekError


def connect(url: str) -> pika.BlockingConnection:
    return pika.BlockingConnection(pika.URLParameters(url))


def open_mail(connection: pika.BlockingConnection) -> BlockingChannel:
    """Opens a channel with publisher confirms, and declares the quorum queue `mail`."""
    channel = connection.channel()
    channel.confirm_delivery()
    channel.queue_declare("mail", durable=True, arguments={"x-queue-type": "quorum"})
    return channel


@pytest.mark.odradek(short_timeouts=True)
def test_confirmed_messages_survive_a_crash_of_their_leader(odradek_rabbitmq: Cluster) -> None:
    with connect(odradek_rabbitmq.url) as connection:
        open_mail(connection).basic_publish("", "mail", b"mail 1")
    assert odradek_rabbitmq.crash("leader(mail)") == ["broker-1"]
    assert not odradek_rabbitmq.state()["healthy"]
    with connect(odradek_rabbitmq.urls[1]) as connection:
        open_mail(connection).basic_publish("", "mail", b"mail 2")
    odradek_rabbitmq.heal()
    odradek_rabbitmq.wait_until_healthy()
    [queue] = odradek_rabbitmq.state()["queues"]
    assert (queue["name"], queue["type"], queue["ready"]) == ("mail", "quorum", 2)
    with connect(odradek_rabbitmq.url) as connection:
        channel = open_mail(connection)
        assert [channel.basic_get("mail", auto_ack=True)[2] for _ in range(3)] == [b"mail 1", b"mail 2", None]
    assert odradek_rabbitmq.verdict()["verdict"] == "pass"


def test_a_cluster_has_the_given_settings_and_virtual_hosts() -> None:
    with Cluster(system="rabbitmq", brokers=1, virtual_hosts=["shop"], settings={"default_pass": "s3/cret"}) as cluster:
        assert cluster.urls == [f"amqp://guest:s3%2Fcret@{cluster.bootstrap_servers}/%2F"]
        with connect(cluster.url.removesuffix("%2F") + "shop") as connection:
            open_mail(connection)
        assert [queue["name"] for queue in cluster.state()["queues"]] == ["shop/mail"]
        with pytest.raises(OdradekError, match="only Kafka has topics"):
            cluster.create_topic("orders")


def test_options_of_the_other_system_are_refused() -> None:
    with pytest.raises(OdradekError, match="--controllers applies only to Kafka"):
        Cluster(system="rabbitmq", controllers=3).start()
    with pytest.raises(OdradekError, match="--vhost applies only to RabbitMQ"):
        Cluster(virtual_hosts=["shop"]).start()
    with pytest.raises(OdradekError, match='pass system="rabbitmq"'):
        Cluster().url


def crash_with_a_message(cluster: Cluster, delivery_mode: int) -> None:
    """Crashes the only broker while a classic queue has a confirmed message."""
    with connect(cluster.url) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("audit", durable=True)
        channel.basic_publish("", "audit", b"entry", pika.BasicProperties(delivery_mode=delivery_mode))
    cluster.crash("broker-1")
    while cluster.state()["nodes"][0]["state"] != "down":
        time.sleep(0.05)


@pytest.mark.odradek(brokers=1)
def test_a_lost_message_is_raised(odradek_rabbitmq: Cluster) -> None:
    crash_with_a_message(odradek_rabbitmq, delivery_mode=1)
    with pytest.raises(BrokenPromise, match="lost-write/transient: audit: 1 message lost"):
        odradek_rabbitmq.check()


@pytest.mark.odradek(brokers=1, allow=["lost-write/transient"])
def test_an_allowed_loss_is_counted(odradek_rabbitmq: Cluster) -> None:
    crash_with_a_message(odradek_rabbitmq, delivery_mode=1)
    verdict = odradek_rabbitmq.verdict()
    assert (verdict["verdict"], verdict["allowed"]) == ("pass", {"lost-write/transient": 1})


@pytest.mark.odradek(brokers=1)
def test_a_message_on_a_crashed_broker_is_checked_after_the_test(odradek_rabbitmq: Cluster) -> None:
    crash_with_a_message(odradek_rabbitmq, delivery_mode=2)
    assert odradek_rabbitmq.verdict()["incomplete"]
