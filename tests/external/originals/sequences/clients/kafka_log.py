"""Sequences that write and read the partitions of one topic, without and with idempotence."""

import time
from dataclasses import dataclass, field

from kafka.record.default_records import DefaultRecordBatchBuilder
from kafka_connection import Connection, Fields
from kafka_topics import PROPAGATION
from sequence import Sequence

# Timestamps in milliseconds: the records' usual one, and one that `message.timestamp.after.max.ms` refuses.
PAST, FUTURE = 1_000_000, 9_000_000_000_000
PARTITIONS = 2


class Batch(bytes):
    """An encoded batch with a text for the recorded request, since a damaged one cannot be decoded."""

    description: str


@dataclass
class Producer:
    id: int = -1
    epoch: int = -1
    transactional_id: str | None = None
    # The next sequence number, by partition.
    sequences: dict[int, int] = field(default_factory=dict)


class Log:
    def __init__(self, sequence: Sequence) -> None:
        self.draw, self.broker = sequence, Connection(sequence)
        self.topic = sequence.prefix + "t"
        # The log end offset of each partition, as far as the responses show it.
        self.ends: dict[int, int] = {}

    def create_topic(self, settings: dict[str, str]) -> None:
        configs = [{"name": name, "value": value} for name, value in (settings | {"retention.ms": "-1"}).items()]
        topic = {"name": self.topic, "num_partitions": PARTITIONS, "replication_factor": 1, "configs": configs}
        self.broker.call("CreateTopics", 4, topics=[topic], timeout_ms=5000)
        time.sleep(PROPAGATION)
        self.topic_id = self.broker.call("Metadata", 12, topics=[{"name": self.topic}])["topics"][0]["topic_id"]

    def run(self) -> None:
        settings = {
            "cleanup.policy": ["compact", "compact,delete"],
            "compression.type": ["gzip", "uncompressed"],
            "max.message.bytes": ["300"],
            "message.timestamp.type": ["LogAppendTime"],
            "min.insync.replicas": ["2"],
        }
        self.create_topic(self.draw.some(0.2, settings))
        weights = {self.produce: 8, self.fetch: 5, self.list_offsets: 5, self.delete_records: 1, self.find_epoch: 1}
        self.draw.perform(50, weights)

    def partition(self) -> int:
        return self.draw.pick(*[0] * 14, 1, 1, 1, 1, PARTITIONS, -1)

    def offset(self, partition: int) -> int:
        return self.draw.random.randint(-1, self.ends.get(partition, 0) + 1)

    def leader_epoch(self) -> int:
        return self.draw.mostly(self.draw.pick(-1, 0), 1, -2)

    def batch(self, producer: Producer, first: int, count: int, is_valid: bool = True) -> Batch:
        draw, is_transactional = self.draw, producer.transactional_id is not None
        codec = draw.pick(0, 0, 1)
        builder = DefaultRecordBatchBuilder(2, codec, is_transactional, producer.id, producer.epoch, first, 1 << 20)
        flaw = None if is_valid else draw.pick("no key", "large", "future", "no time", "checksum", "cut", "two", "gap")
        timestamps = [
            {"future": FUTURE, "no time": -1}.get(flaw or "", PAST + draw.pick(*range(20))) for _ in range(count)
        ]
        for index, timestamp in enumerate(timestamps):
            key = None if flaw == "no key" and index == count - 1 else b"key"
            value = draw.random.randbytes(400) if flaw == "large" else b"v" * 40
            builder.append(index * 2 if flaw == "gap" else index, timestamp, key, value, [])
        data = bytes(builder.build())
        damaged = {"checksum": data[:-1] + bytes([data[-1] ^ 1]), "cut": data[:-5], "two": data * 2}
        batch = Batch(damaged.get(flaw or "", data))
        batch.description = f"epoch={producer.epoch} sequence={first} codec={codec} timestamps={timestamps} flaw={flaw}"
        return batch

    def send(self, partition: int, batch: Batch, version: int | None = None, **fields: object) -> Fields:
        data = [{"name": self.topic, "partition_data": [{"index": partition, "records": batch}]}]
        response = self.broker.call("Produce", version, **{"acks": -1, "timeout_ms": 5000, "topic_data": data} | fields)
        result: Fields = response["responses"][0]["partition_responses"][0] if response else {"error_code": -1}
        if result["error_code"] == 0:
            self.ends[partition] = max(self.ends.get(partition, 0), result["base_offset"] + 2)
        return result

    def produce(self) -> None:
        batch = self.batch(Producer(), -1, self.draw.pick(1, 2, 3), is_valid=self.draw.chance(0.8))
        self.send(self.partition(), batch, acks=self.draw.mostly(self.draw.pick(-1, 1), 2))
        # With `LogAppendTime`, two batches could otherwise have equal timestamps on only one of the brokers.
        time.sleep(0.002)

    def fetch(self) -> None:
        draw, partitions = self.draw, []
        for partition in draw.pick([self.partition()], [self.partition()], [0, 1]):
            limit = draw.mostly(10_000, 0, 1, 200)
            position = {"fetch_offset": self.offset(partition), "current_leader_epoch": self.leader_epoch()}
            partitions.append({"partition": partition, "partition_max_bytes": limit} | position)
        topics = [{"topic": self.topic, "topic_id": self.topic_id, "partitions": partitions}]
        limits = {"max_wait_ms": 0, "min_bytes": 1, "max_bytes": draw.mostly(10_000, 0, 200)}
        self.broker.call("Fetch", topics=topics, isolation_level=draw.pick(0, 1), **limits)

    def list_offsets(self) -> None:
        draw = self.draw
        timestamp = draw.mostly(draw.pick(-1, -1, -2, -3, PAST + draw.pick(*range(22))), -4, -5, -9, 0, FUTURE)
        lookup = {"partition_index": self.partition(), "timestamp": timestamp}
        topics = [{"name": self.topic, "partitions": [lookup | {"current_leader_epoch": self.leader_epoch()}]}]
        self.broker.call("ListOffsets", replica_id=-1, isolation_level=draw.pick(0, 1), topics=topics, timeout_ms=5000)

    def delete_records(self) -> None:
        partition = self.partition()
        partitions = [{"partition_index": partition, "offset": self.draw.mostly(self.offset(partition), -2, 999)}]
        self.broker.call("DeleteRecords", topics=[{"name": self.topic, "partitions": partitions}], timeout_ms=5000)

    def find_epoch(self) -> None:
        epochs = {"current_leader_epoch": self.leader_epoch(), "leader_epoch": self.draw.pick(-1, 0, 0, 1)}
        topics = [{"topic": self.topic, "partitions": [{"partition": self.partition()} | epochs]}]
        self.broker.call("OffsetForLeaderEpoch", replica_id=-1, topics=topics)

    def describe_producers(self) -> None:
        self.broker.call("DescribeProducers", topics=[{"name": self.topic, "partition_indexes": [self.partition()]}])


class Idempotence(Log):
    def run(self) -> None:
        self.create_topic({})
        self.producers = [self.new_producer(), self.new_producer()]
        self.sent: list[tuple[int, Batch]] = []
        weights = {self.produce: 10, self.repeat: 4, self.bump_epoch: 1, self.describe_producers: 2}
        self.draw.perform(50, weights | {self.fetch: 1, self.delete_records: 1})

    def new_producer(self) -> Producer:
        response = self.broker.call("InitProducerId", transactional_id=None, transaction_timeout_ms=60_000)
        return Producer(response["producer_id"], response["producer_epoch"])

    def bump_epoch(self) -> None:
        producer = self.draw.pick(*self.producers)
        producer.epoch, producer.sequences = producer.epoch + 1, {}

    def produce(self) -> None:
        draw = self.draw
        producer, partition, count = draw.pick(*self.producers), self.partition(), draw.pick(1, 2, 3)
        expected = producer.sequences.get(partition, 0)
        first = draw.mostly(expected, expected + 1, expected - 1, 0, 2**31 - 2)
        batch = self.batch(Producer(producer.id, max(0, producer.epoch - draw.mostly(0, 1))), first, count)
        self.sent.append((partition, batch))
        if self.send(partition, batch)["error_code"] == 0:
            producer.sequences[partition] = (first + count) % 2**31

    def repeat(self) -> None:
        if self.sent:
            self.send(*self.draw.pick(*self.sent[-12:]))
