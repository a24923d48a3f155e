"""Generates scenarios whose harm has known faults, among faults that cannot contribute to it."""

import json
import random
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

Table = dict[str, Any]

CLUSTERS = ("kraft", "zookeeper", "rabbitmq", "activemq")
HARMS = ("loss", "duplicate", "wait")
# The harm's first fault begins in this range of seconds. Each earlier fault on its brokers has ended ten seconds before.
FIRST_FAULT = (26.0, 32.0)


@dataclass
class Case:
    """A scenario. The ids of the faults that cause its harm begin with `true`."""

    seed: int
    cluster: str
    harm: str
    kind: str = ""
    tables: dict[str, Any] = field(default_factory=dict)
    faults: list[Table] = field(default_factory=list)
    # The oracles that may report the harm. Without any, it is a wait in a run that passes.
    oracles: tuple[str, ...] = ()

    def add_true(self, at: float, kind: str, **parameters: Any) -> None:
        self.faults.append({"id": f"true-{len(self.faults) + 1}", "at": seconds(at), "kind": kind, **parameters})

    def add_harmless(self, at: float, fault: Table) -> None:
        self.faults.append({"id": f"harmless-{len(self.faults) + 1}", "at": seconds(at), "optional": True, **fault})

    def truth(self) -> set[str]:
        return {fault["id"] for fault in self.faults if not fault.get("optional")}

    def to_toml(self) -> str:
        faults = sorted(self.faults, key=lambda fault: int(fault["at"].removesuffix("ms")))
        head = {"schema": 1, "name": "case", "intent": f"{self.harm} on {self.cluster}: {self.kind}."}
        return "".join(f"{key} = {toml(value)}\n" for key, value in {**head, **self.tables, "fault": faults}.items())


def seconds(value: float) -> str:
    return f"{round(value * 1000)}ms"


def toml(value: object) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{json.dumps(key)} = {toml(item)}" for key, item in value.items()) + " }"
    if isinstance(value, list):
        separator = ",\n  " if value and isinstance(value[0], dict) else ", "
        return "[" + separator.join(map(toml, value)) + "]"
    return json.dumps(value)


def lasting(duration: float) -> Table:
    return {"for": seconds(duration)}


def latency(milliseconds: int) -> Table:
    return {"p50": f"{milliseconds}ms", "p99": f"{2 * milliseconds}ms"}


def kafka(case: Case, draw: random.Random, start: float) -> float:
    """Adds the tables and the true faults, and returns the second at which the harm is over."""
    first, second, third = (f"broker-{number}" for number in draw.sample([1, 2, 3], 3))
    replicas = [int(node[-1]) for node in (first, second, third)]
    config: Table = {"replica.lag.time.max.ms": "10s"}
    session = 9
    if case.cluster == "zookeeper":
        session = draw.choice([6, 9])
        config["zookeeper.session.timeout.ms"] = f"{session}s"
    topic: Table = {"name": "orders", "partitions": 1, "replication": 3, "assignment": [replicas], "config": {}}
    producer: Table = {"name": "shop", "topic": "orders", "rate": f"{draw.choice([5, 10, 20])}/s", "config": {}}
    consumer: Table = {"name": "billing", "topics": ["orders"], "config": {"auto.offset.reset": "earliest"}}
    expect: Table = {"always": ["default"]}
    leader = draw.choice(["leader(orders/0)", first])
    long = session + draw.uniform(6, 10)
    kinds = {
        "loss": ("acks-one", "unclean-election", "power-loss"),
        "duplicate": ("lost-responses", "uncommitted-work"),
        "wait": ("dead-leader", "below-min-isr", "frozen-follower"),
    }
    case.kind = draw.choice(kinds[case.harm])
    if case.kind == "acks-one":
        producer["config"]["acks"] = "1"
        case.add_true(start, "isolate", node=leader, **{"except": "clients"}, **lasting(long))
    elif case.kind == "unclean-election":
        topic |= {"replication": 2, "assignment": [replicas[:2]], "config": {"unclean.leader.election.enable": True}}
        case.add_true(start, "shutdown", node=second, down=seconds(draw.uniform(9, 11)))
        case.add_true(start + draw.uniform(6, 8), "crash", node=first, down=seconds(long))
        long += 8
    elif case.kind == "power-loss":
        case.add_true(start, "power-loss", node=[first, second, third], keep="none", down=seconds(draw.uniform(3, 6)))
    elif case.kind == "lost-responses":
        producer["config"] |= {"enable.idempotence": False, "request.timeout.ms": "2s"}
        expect["always"].append("duplicate")
        case.add_true(start, "hold", api="Produce", to=leader, response=True, until="5s", **{"from": "shop"})
    elif case.kind == "uncommitted-work":
        consumer |= {"group": "billing", "commit": "auto"}
        consumer["config"] |= {"session.timeout.ms": "6s", "heartbeat.interval.ms": "1s", "auto.commit.interval.ms": "60s"}
        expect["always"].append("redelivery")
        case.add_true(start, "kill-client", node="billing", down=seconds(draw.uniform(1, 3)))
    elif case.kind == "dead-leader":
        expect["never"] = ["blocked(orders) > 3s"]
        case.add_true(start, draw.choice(["crash", "pause"]), node=leader)
        case.faults[-1]["down" if case.faults[-1]["kind"] == "crash" else "for"] = seconds(long)
    elif case.kind == "below-min-isr":
        topic["config"]["min.insync.replicas"] = 2
        case.add_true(start, "shutdown", node=draw.choice([first, second]), down=seconds(long + 8))
        case.add_true(start + draw.uniform(4, 6), "shutdown", node=third, down=seconds(long + 4))
        long += 10
    else:
        expect["never"] = ["blocked(orders) > 3s"]
        case.add_true(start, "pause", node=draw.choice([second, third]), **lasting(long))
    metadata = {"controllers": 3} if case.cluster == "kraft" else {"zookeepers": 3}
    # The internal topic stays off broker-4, which only the other topic uses.
    offsets = {"name": "__consumer_offsets", "partitions": 1, "replication": 3, "assignment": [[1, 2, 3]]}
    case.tables = {
        "cluster": {"brokers": 4, **metadata, "config": config},
        "topic": [topic, {"name": "metrics", "partitions": 1, "replication": 1, "assignment": [[4]]}, offsets],
        "producer": [producer, {"name": "sensor", "topic": "metrics", "rate": "2/s"}],
        "consumer": [consumer],
        "expect": expect,
    }
    case.oracles = oracles_of(case)
    return start + long


def queues(case: Case, draw: random.Random, start: float) -> float:
    """Adds the tables and the true faults, and returns the second at which the harm is over."""
    is_rabbitmq = case.cluster == "rabbitmq"
    queue: Table = {"name": "orders"}
    producer: Table = {"name": "shop", "queue": "orders", "rate": f"{draw.choice([5, 10])}/s"}
    consumer: Table = {"name": "billing", "queues": ["orders"]}
    expect: Table = {"always": ["default"]}
    holder = "leader(orders)" if is_rabbitmq else "primary"
    long = draw.uniform(13, 17)
    kinds = {
        "loss": ("transient-backlog", "early-acknowledgement"),
        "duplicate": ("lost-acknowledgements", "lost-confirms"),
        "wait": ("one-copy", "all-copies"),
    }
    case.kind = draw.choice(kinds[case.harm])
    if is_rabbitmq:
        queue["type"] = "classic" if case.kind in ("transient-backlog", "one-copy") else "quorum"
    if case.kind == "transient-backlog":
        producer["persistent"] = False
        case.add_true(start, "kill-client", node="billing", down=seconds(long))
        case.add_true(start + draw.uniform(5, 8), "crash", node=holder, down=seconds(draw.uniform(2, 4)))
    elif case.kind == "early-acknowledgement":
        # The consumer is slower than the producer for a while, so it always has messages.
        consumer |= {"ack": "auto", "process": "20ms"}
        case.add_true(start, "slow-consumer", consumer="billing", process="1s", **lasting(8))
        case.add_true(start + draw.uniform(5, 7), "kill-client", node="billing", down=seconds(draw.uniform(1, 3)))
    elif case.kind == "lost-acknowledgements":
        expect["always"].append("redelivery")
        case.add_true(start, "partition", to="brokers", direction="outbound", **{"from": "billing"}, **lasting(4))
        case.add_true(start + draw.uniform(2, 3), "reset-connections", to="brokers", **{"from": "billing"})
    elif case.kind == "lost-confirms":
        expect["always"].append("duplicate")
        case.add_true(start, "partition", to="brokers", direction="inbound", **{"from": "shop"}, **lasting(4))
        case.add_true(start + draw.uniform(2, 3), "reset-connections", to="brokers", **{"from": "shop"})
    elif case.kind == "one-copy":
        expect["never"] = ["blocked(orders) > 8s"]
        case.add_true(start, "pause", node=holder, **lasting(long))
    else:
        nodes = draw.sample(["broker-1", "broker-2", "broker-3"], 2) if is_rabbitmq else ["standby", "primary"]
        case.add_true(start, "shutdown", node=nodes[0], down=seconds(long + 12))
        case.add_true(start + draw.uniform(2, 4), "shutdown", node=nodes[1], down=seconds(long + 10))
        long += 14
    case.tables = {
        "cluster": {"system": case.cluster, "brokers": 3 if is_rabbitmq else 2},
        "queue": [queue, {"name": "metrics"}],
        "producer": [producer, {"name": "sensor", "queue": "metrics", "rate": "2/s"}],
        "consumer": [consumer],
        "expect": expect,
    }
    case.oracles = oracles_of(case)
    return start + long


def oracles_of(case: Case) -> tuple[str, ...]:
    if case.harm == "wait":
        return ("never",) if "never" in case.tables["expect"] else ()
    return ("lost-write", "unprocessed") if case.harm == "loss" else ("duplicate", "redelivery")


def mild_fault(case: Case, draw: random.Random) -> Table:
    """A fault that is harmless at any time: it hits a client of another topic, or adds milliseconds to the harm's own nodes."""
    brokers = ["broker-1", "broker-2"] + ([] if case.cluster == "activemq" else ["broker-3"])
    broker, duration = draw.choice(brokers), draw.uniform(1, 12)
    faults: list[Table] = [
        {"kind": "slow-link", "from": broker, "to": "other(brokers)", "latency": latency(3), **lasting(duration)},
        {"kind": "slow-link", "from": draw.choice(["shop", "billing"]), "to": "brokers", "latency": latency(2), **lasting(duration)},
        {"kind": "slow-disk", "node": broker, "sync": latency(8), **lasting(duration)},
        {"kind": "clock", "node": draw.choice([broker, "sensor"]), "jump": "200ms", **lasting(duration)},
        {"kind": "kill-client", "node": "sensor", "down": seconds(duration)},
        {"kind": "pause", "node": "sensor", **lasting(duration / 4)},
        {"kind": "partition", "from": "sensor", "to": broker, **lasting(duration / 4)},
    ]
    if case.cluster in ("kraft", "zookeeper"):
        faults.append({"kind": "pause", "node": "broker-4", **lasting(duration / 8)})
        faults.append({"kind": "partition", "from": "broker-4", "to": broker, **lasting(duration / 4)})
    return draw.choice(faults)


def strong_fault(case: Case, draw: random.Random) -> Table:
    """A fault that is harmless only while no other harms the cluster. It is of the kinds that do cause the harms."""
    short = draw.uniform(0.3, 1.5)
    faults: list[Table] = [
        {"kind": "pause", "node": "any(brokers)", **lasting(short)},
        {"kind": "pause", "node": "billing", **lasting(short)},
    ]
    if case.cluster in ("kraft", "zookeeper"):
        group = "controllers" if case.cluster == "kraft" else "zookeepers"
        faults.append({"kind": "crash", "node": f"any({group})", "down": "2s"})
        faults.append({"kind": "isolate", "node": "any(brokers)", **lasting(short)})
        faults.append({"kind": "shutdown", "node": "follower(orders/0)", "down": "4s"})
    elif case.cluster == "rabbitmq":
        faults.append({"kind": "isolate", "node": "any(brokers)", **lasting(short)})
    else:
        faults.append({"kind": "crash", "node": "standby", "down": "2s"})
    return draw.choice(faults)


def generate(seed: int) -> Case:
    """Twelve seeds in a row have each harm on each cluster."""
    draw = random.Random(seed)
    case = Case(seed, CLUSTERS[seed % len(CLUSTERS)], HARMS[seed // len(CLUSTERS) % len(HARMS)])
    build: Callable[[Case, random.Random, float], float] = kafka if case.cluster in ("kraft", "zookeeper") else queues
    start = draw.uniform(*FIRST_FAULT)
    end = build(case, draw, start)
    for at in (draw.uniform(1, 3), draw.uniform(9, 11), end + draw.uniform(10, 12), end + draw.uniform(19, 21)):
        if draw.random() < 0.7:
            case.add_harmless(at, strong_fault(case, draw))
    for earliest, latest in ((1, start), (start - 3, start + 6), (start, end), (end, end + 15)):
        for _ in range(draw.randint(1, 2)):
            case.add_harmless(draw.uniform(earliest, latest), mild_fault(case, draw))
    case.tables["phases"] = {"warmup": "6s", "chaos": f"{round(end) + 28}s", "settle": "40s"}
    return case
