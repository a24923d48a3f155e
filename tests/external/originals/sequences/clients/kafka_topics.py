"""Sequences that create, change, describe and delete topics."""

import time
import uuid

from kafka_connection import Connection, Fields
from sequence import Sequence

TOPIC_RESOURCE = 2
SETTINGS: dict[str, list[str | None]] = {
    "cleanup.policy": ["compact", "delete", "compact,delete", "compact", "shred", ""],
    "retention.ms": ["-1", "86400000", " 3600000", "-2", "soon", None],
    "min.insync.replicas": ["1", "2", "0"],
    "compression.type": ["gzip", "producer", "GZIP"],
    "min.cleanable.dirty.ratio": ["0.25", "1", "1.5"],
    "unclean.leader.election.enable": ["true", "FALSE", "1"],
    "max.message.bytes": ["1000", "-1", "3000000000"],
}
# Seconds for a change of metadata to reach the broker.
PROPAGATION = 0.1


class Topics:
    def __init__(self, sequence: Sequence) -> None:
        self.draw, self.broker = sequence, Connection(sequence)
        self.ids: dict[str, uuid.UUID] = {}

    def run(self) -> None:
        weights = {self.create: 5, self.delete: 1, self.add_partitions: 2, self.metadata: 2, self.describe: 3}
        self.draw.perform(25, weights | {self.alter: 1, self.alter_incrementally: 4})

    def name(self) -> str:
        # Kafka refuses a name that differs from another only in `.` and `_`.
        return self.draw.prefix + self.draw.mostly(self.draw.pick("a", "a", "b.c"), "b_c", "no spaces", "x" * 250)

    def names(self) -> list[str]:
        return [self.name() for _ in range(self.draw.mostly(1, 2))]

    def settings(self, probability: float) -> list[Fields]:
        chosen = self.draw.some(probability, SETTINGS) | self.draw.some(0.03, {"no.such.setting": ["1"]})
        return [{"name": name, "value": value} for name, value in chosen.items()]

    def change(self, api: str, version: int | None = None, /, **fields: object) -> Fields:
        response = self.broker.call(api, version, **fields)
        time.sleep(PROPAGATION)
        return response

    def new_topic(self, name: str) -> Fields:
        draw = self.draw
        topic = {"name": name, "configs": self.settings(0.1), "assignments": []}
        if draw.chance(0.2):
            partitions = draw.mostly([0, 1], [1], [0, 0], [0, 2])
            replicas = [{"partition_index": it, "broker_ids": draw.mostly([1], [], [1, 1], [7])} for it in partitions]
            return topic | {"num_partitions": draw.mostly(-1, 2), "replication_factor": -1, "assignments": replicas}
        return topic | {"num_partitions": draw.mostly(2, -1, 0, -2), "replication_factor": draw.mostly(1, -1, 0, 2)}

    def create(self) -> None:
        topics = [self.new_topic(name) for name in self.names()]
        self.change("CreateTopics", topics=topics, timeout_ms=5000, validate_only=self.draw.chance(0.15))

    def delete(self) -> None:
        names, version = self.names(), self.broker.version("DeleteTopics")
        if version < 6:
            self.change("DeleteTopics", version, topic_names=names, timeout_ms=5000)
            return
        by_id = [{"name": self.draw.mostly(None, it), "topic_id": self.ids.get(it, uuid.UUID(int=7))} for it in names]
        topics = self.draw.pick(by_id, [{"name": it} for it in names])
        self.change("DeleteTopics", version, topics=topics, timeout_ms=5000)

    def add_partitions(self) -> None:
        replicas = self.draw.pick(None, None, [{"broker_ids": self.draw.mostly([1], [], [1, 1], [7])}])
        topics = [{"name": it, "count": self.draw.pick(0, 2, 3, 3, 4), "assignments": replicas} for it in self.names()]
        self.change("CreatePartitions", topics=topics, timeout_ms=5000, validate_only=self.draw.chance(0.15))

    def metadata(self) -> None:
        topics = [{"name": it} for it in self.names()]
        response = self.change("Metadata", topics=topics, allow_auto_topic_creation=self.draw.chance(0.3))
        self.ids |= {it["name"]: it["topic_id"] for it in response["topics"] if it.get("topic_id")}

    def resource(self, **fields: object) -> list[Fields]:
        return [{"resource_type": TOPIC_RESOURCE, "resource_name": self.name()} | fields]

    def describe(self) -> None:
        resources = self.resource(configuration_keys=[*SETTINGS, "no.such.setting"])
        self.broker.call("DescribeConfigs", resources=resources, include_synonyms=self.draw.chance(0.2))

    def alter(self) -> None:
        resources = self.resource(configs=self.settings(0.2))
        self.change("AlterConfigs", resources=resources, validate_only=self.draw.chance(0.15))

    def alter_incrementally(self) -> None:
        # The operations are set, delete, append and subtract.
        changes = [it | {"config_operation": self.draw.pick(0, 0, 0, 1, 2, 3)} for it in self.settings(0.2)]
        resources = self.resource(configs=changes + self.draw.mostly([], changes[:1]))
        self.change("IncrementalAlterConfigs", resources=resources, validate_only=self.draw.chance(0.15))
