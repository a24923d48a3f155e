"""Checks whether an acknowledged order survives the crash of the leader that accepted it."""

from __future__ import annotations

import time

from confluent_kafka.admin import AdminClient, NewTopic
from orders import Orders

from odradek import Cluster


def create_topic(cluster: Cluster) -> None:
    topic = NewTopic("orders", num_partitions=1, replication_factor=3, config={"min.insync.replicas": "2"})
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap_servers})
    admin.create_topics([topic])["orders"].result(30)
    cluster.wait_until_healthy()


def test_orders_survive_a_crash_of_their_leader(odradek: Cluster) -> None:
    create_topic(odradek)
    orders = Orders(odradek.bootstrap_servers, careful=True)
    for number in range(20):
        orders.place(f"order {number}")
    odradek.crash("leader(orders/0)", duration="3s")
    for number in range(20, 40):
        orders.place(f"order {number}")
    odradek.wait_until_healthy()
    assert len(orders.placed) == 40
    assert sorted(set(orders.stored())) == sorted(orders.placed)


def test_a_careless_service_loses_orders_when_followers_stand_still(odradek: Cluster) -> None:
    """Finds the bug `acks=1`: the followers are paused, and the leader acknowledges alone and then crashes."""
    create_topic(odradek)
    Orders(odradek.bootstrap_servers, careful=True).place("order 0")
    orders = Orders(odradek.bootstrap_servers, careful=False)
    leader = odradek.state()["partitions"][0]["leader"]
    followers = [f"broker-{id}" for id in (1, 2, 3) if id != leader]
    for follower in followers:
        odradek.pause(follower, duration="5s")
    time.sleep(1)  # lets the followers' pending fetches complete
    orders.place("order 1")
    odradek.crash(f"broker-{leader}", duration="12s")  # longer than the broker's session, so that a new leader is elected
    assert orders.placed == ["order 1"]
    odradek.wait_until_healthy()
    assert orders.stored() == ["order 0"], "order 1 was acknowledged, and is gone"
