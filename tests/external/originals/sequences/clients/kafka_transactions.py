"""Sequences of the producers of one transactional id, with version 1 or 2 of transactions (KIP-890)."""

import time

from kafka import errors
from kafka_connection import Fields
from kafka_groups import fetch_offsets, offsets_to_commit
from kafka_log import Log, Producer

# Seconds for the coordinator to write its markers.
MARKERS = 0.3
# The first version of each request that belongs to version 2 of transactions.
VERSION_2 = {"Produce": 12, "EndTxn": 5, "TxnOffsetCommit": 5}


class Transactions(Log):
    def run(self) -> None:
        self.create_topic({})
        self.group, self.id = self.draw.prefix + "g", self.draw.prefix + "x"
        self.is_version_2 = self.draw.chance(0.5)
        # The last producer is the current one, and the others are fenced.
        self.producers: list[Producer] = []
        self.initialise(is_valid=True)
        writes = {self.initialise: 1, self.produce: 7, self.commit_offsets: 2, self.end: 4}
        reads = {self.fetch: 2, self.list_offsets: 1, self.fetch_offsets: 2, self.describe_producers: 1}
        self.draw.perform(45, writes | reads | {self.describe: 2, self.list_transactions: 0.5})

    def version(self, api: str) -> int:
        return VERSION_2[api] if self.is_version_2 else self.broker.version(api, last=VERSION_2[api] - 1)

    def producer(self, may_be_ahead: bool = True) -> Producer:
        current = self.producers[-1]
        ahead = Producer(current.id, current.epoch + 1, self.id) if may_be_ahead else current
        stranger = Producer(current.id, current.epoch, self.id + "-missing")
        return self.draw.mostly(current, *self.producers[-3:], ahead, stranger)

    def identity(self, producer: Producer) -> Fields:
        return {
            "transactional_id": producer.transactional_id,
            "producer_id": producer.id,
            "producer_epoch": producer.epoch,
        }

    def adopt(self, response: Fields) -> None:
        if response["error_code"] == 0 and "producer_id" in response:
            self.producers.append(Producer(response["producer_id"], response["producer_epoch"], self.id))
        time.sleep(MARKERS)

    def initialise(self, is_valid: bool = False) -> None:
        fields: Fields = {"transactional_id": self.id, "transaction_timeout_ms": 600_000}
        if not is_valid:
            fields |= self.draw.pick({}, self.identity(self.producer()) | {"transactional_id": self.id})
            fields |= self.draw.mostly({}, {"transaction_timeout_ms": 0}, {"transaction_timeout_ms": 900_001})
        response = self.broker.call("InitProducerId", **fields)
        self.adopt(response)
        if response["error_code"] == errors.ConcurrentTransactionsError.errno:
            self.adopt(self.broker.call("InitProducerId", **fields))

    def produce(self) -> None:
        # After a batch with a future epoch, Kafka refuses the batches of the current one.
        producer, partition, count = self.producer(may_be_ahead=False), self.partition(), self.draw.pick(1, 2)
        if not self.is_version_2 and self.draw.chance(0.8):
            partitions = self.draw.mostly([partition], [partition, self.partition()])
            fields = self.identity(producer) | {"topics": [{"name": self.topic, "partitions": partitions}]}
            self.broker.call("AddPartitionsToTxn", **{f"v3_and_below_{name}": it for name, it in fields.items()})
        first = producer.sequences.get(partition, 0) + self.draw.mostly(0, 0, 1)
        batch, version = self.batch(producer, first, count), self.version("Produce")
        if self.send(partition, batch, version, transactional_id=producer.transactional_id)["error_code"] == 0:
            producer.sequences[partition] = first + count

    def commit_offsets(self) -> None:
        fields = self.identity(self.producer()) | {"group_id": self.group}
        if not self.is_version_2 and self.draw.chance(0.8):
            self.broker.call("AddOffsetsToTxn", **fields)
        fields |= self.draw.mostly({}, {"generation_id": 1, "member_id": "unknown"})
        self.broker.call("TxnOffsetCommit", self.version("TxnOffsetCommit"), topics=offsets_to_commit(self), **fields)

    def end(self) -> None:
        fields = self.identity(self.producer()) | {"committed": self.draw.chance(0.6)}
        self.adopt(self.broker.call("EndTxn", self.version("EndTxn"), **fields))

    def fetch_offsets(self) -> None:
        fetch_offsets(self, self.group)

    def describe(self) -> None:
        self.broker.call("DescribeTransactions", transactional_ids=[self.id + self.draw.mostly("", "-missing")])

    def list_transactions(self) -> None:
        self.broker.call("ListTransactions", state_filters=self.draw.pick([], ["Ongoing"], ["CompleteCommit", "none"]))
