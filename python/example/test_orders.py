"""Checks whether an acknowledged order survives the crash of the leader that accepted it."""

from __future__ import annotations

import time

import pytest
from orders import Orders

from odradek import Cluster


@pytest.mark.odradek(short_timeouts=True)
def test_orders_survive_a_crash_of_their_leader(odradek: Cluster) -> None:
    """The first order creates the topic, with three replicas."""
    orders = Orders(odradek.bootstrap_servers, careful=True)
    for number in range(20):
        orders.place(f"order {number}")
    odradek.crash("leader(orders/0)", duration=5)
    for number in range(20, 40):
        orders.place(f"order {number}")
    odradek.wait_until_healthy()
    assert len(orders.placed) == 40
    assert sorted(set(orders.stored())) == sorted(orders.placed)
    [partition] = [it for it in odradek.state()["partitions"] if it["topic"] == "orders"]
    assert len(partition["replicas"]) == 3 and partition["leader_epoch"] > 0


@pytest.mark.odradek(short_timeouts=True)
def test_orders_survive_random_faults(odradek: Cluster) -> None:
    odradek.create_topic("orders", config={"min.insync.replicas": 2})
    orders = Orders(odradek.bootstrap_servers, careful=True)
    with odradek.random_faults(max_duration=1):
        for number in range(30):
            orders.place(f"order {number}")
            time.sleep(0.05)
    assert len(orders.placed) == 30 and set(orders.placed) <= set(orders.stored())


@pytest.mark.odradek(allow=["lost-write/acked-one"])
def test_a_careless_service_loses_orders_when_followers_stand_still(odradek: Cluster) -> None:
    """Finds the bug `acks=1`: the followers are paused, and the leader acknowledges alone and then crashes."""
    odradek.create_topic("orders", config={"min.insync.replicas": 2})
    Orders(odradek.bootstrap_servers, careful=True).place("order 0")
    orders = Orders(odradek.bootstrap_servers, careful=False)
    leader = odradek.state()["partitions"][0]["leader"]
    followers = [f"broker-{id}" for id in (1, 2, 3) if id != leader]
    for follower in followers:
        odradek.pause(follower, duration=5)
    time.sleep(1)  # lets the followers' pending fetches complete
    orders.place("order 1")
    odradek.crash(f"broker-{leader}", duration=12)  # longer than the broker's session, so that a new leader is elected
    assert orders.placed == ["order 1"]
    odradek.wait_until_healthy()
    assert orders.stored() == ["order 0"], "order 1 was acknowledged, and is gone"
