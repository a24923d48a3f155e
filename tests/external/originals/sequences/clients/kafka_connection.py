"""Sends single requests to Kafka, and records the responses without the values that a broker chooses freely."""

import os
import socket
import time
import uuid
from typing import Any

from kafka import errors
from kafka.protocol import admin, consumer, metadata, producer
from kafka.record import MemoryRecords
from sequence import Sequence

Fields = dict[str, Any]

# The versions that both brokers serve.
VERSIONS = {
    "AddOffsetsToTxn": (0, 4), "AddPartitionsToTxn": (0, 3), "AlterConfigs": (0, 2), "CreatePartitions": (0, 3),
    "CreateTopics": (2, 7), "DeleteGroups": (0, 2), "DeleteRecords": (0, 2), "DeleteTopics": (1, 6),
    "DescribeConfigs": (1, 4), "DescribeGroups": (0, 6), "DescribeProducers": (0, 0), "DescribeTransactions": (0, 0),
    "EndTxn": (0, 5), "Fetch": (4, 17), "FindCoordinator": (0, 6), "Heartbeat": (0, 4),
    "IncrementalAlterConfigs": (0, 1), "InitProducerId": (0, 5), "JoinGroup": (0, 9), "LeaveGroup": (0, 5),
    "ListGroups": (0, 5), "ListOffsets": (1, 10), "ListTransactions": (0, 1), "Metadata": (0, 12),
    "OffsetCommit": (2, 9), "OffsetDelete": (0, 0), "OffsetFetch": (1, 9), "OffsetForLeaderEpoch": (2, 4),
    "Produce": (3, 12), "SyncGroup": (0, 5), "TxnOffsetCommit": (0, 5),
}  # fmt: skip
# Texts for people, and the identity of the cluster.
IGNORED = {"error_message", "batch_index_error_message", "documentation", "cluster_id", "client_host"}
# The fields that identify an element of a list whose order is not specified.
KEYS = ("name", "topic", "group_id", "transactional_id", "member_id", "producer_id", "partition_index", "index")
# The first letter of the alias that replaces each id.
ALIASES = {"producer_id": "P", "v3_and_below_producer_id": "P", "topic_id": "T", "member_id": "M", "leader": "M"}
TIMES = {"timestamp", "last_timestamp", "log_append_time_ms", "transaction_start_time_ms"}
# A group or a list that belongs to all sequences is reduced to the elements of this one.
SHARED_LISTS = {"groups": "group_id", "transaction_states": "transactional_id"}


def message_class(name: str) -> Any:
    return next(getattr(module, name) for module in (admin, consumer, metadata, producer) if hasattr(module, name))


def build(struct: Any, fields: Fields) -> Any:
    """Converts nested dictionaries to kafka-python's classes."""

    def convert(field: Any, value: Any) -> Any:
        return [build(field.data_class, it) for it in value] if value and field.is_struct_array() else value

    return struct(**{name: convert(struct.fields[name], value) for name, value in fields.items()})


class Connection:
    def __init__(self, sequence: Sequence) -> None:
        self.sequence = sequence
        self.aliases: dict[tuple[str, object], str] = {}
        self.connect()

    def connect(self) -> None:
        host, port = os.environ["BROKER"].split(":")
        self.socket = socket.create_connection((host, int(port)), timeout=20)
        self.reader = self.socket.makefile("rb")

    def version(self, api: str, first: int = 0, last: int = 99) -> int:
        """Draws a version within the limits, which is the newest one in half of the draws."""
        first, last = max(first, VERSIONS[api][0]), min(last, VERSIONS[api][1])
        return self.sequence.pick(last, self.sequence.random.randint(first, last))

    def exchange(self, api: str, version: int, fields: Fields) -> Fields | None:
        """Returns the response, or None if the broker closed the connection."""
        request = build(message_class(api + "Request"), fields)
        request.API_VERSION = version
        request.with_header(client_id="sequences")
        self.socket.sendall(request.encode(header=True, framed=True))
        size = self.reader.read(4)
        if not size:
            self.connect()
            return None
        body = self.reader.read(int.from_bytes(size, "big"))
        response: Fields = message_class(api + "Response").decode(body, version, header=True).to_dict(json=False)
        return response

    def call(self, api: str, version: int | None = None, /, **fields: Any) -> Fields:
        """Sends a request, and records it with its response. The result is empty if the connection was closed."""
        version = self.version(api) if version is None else version
        arguments = self.normalise("", fields, is_request=True)
        response = self.exchange(api, version, fields)
        normalised = "connection closed" if response is None else self.normalise("", response, is_request=False)
        self.sequence.record(f"{api} v{version}", arguments, normalised)
        return response or {}

    def normalise(self, name: str, value: Any, is_request: bool) -> Any:
        if isinstance(value, dict):
            return {key: self.normalise(key, it, is_request) for key, it in value.items() if key not in IGNORED}
        if isinstance(value, list):
            if name in SHARED_LISTS and not is_request:
                key = SHARED_LISTS[name]
                value = [it for it in value if it[key] == "" or it[key].startswith(self.sequence.prefix)]
            elements = [self.normalise(name, it, is_request) for it in value]
            return elements if is_request else sorted(elements, key=sort_key)
        if name == "records" and value is not None:
            return getattr(value, "description", None) or self.describe_batches(bytes(value))
        if name.endswith("error_code"):
            return errors.for_code(value).message
        if name in ALIASES and value not in (None, "", -1, "unknown"):
            return self.aliases.setdefault((ALIASES[name], value), f"{ALIASES[name]}{len(self.aliases)}")
        if name in TIMES and abs(value - time.time() * 1000) < 3_600_000:
            return "now"
        if isinstance(value, bytes | memoryview):
            return bytes(value).hex()
        return str(value) if isinstance(value, uuid.UUID) else value

    def describe_batches(self, data: bytes) -> list[str]:
        batches, descriptions = MemoryRecords(data), []
        while (batch := batches.next_batch()) is not None:
            producer_id = self.normalise("producer_id", batch.producer_id, is_request=False)
            records = [
                f"{it.offset}@{self.normalise('timestamp', it.timestamp, is_request=False)}"
                + (f":marker{it.type}" if batch.is_control_batch else f":{len(it.value or b'')}B")
                for it in batch
            ]
            header = f"{producer_id}/{batch.producer_epoch}/{batch.base_sequence} attributes={batch.attributes}"
            descriptions.append(f"{header} leader_epoch={batch.leader_epoch} {' '.join(records)}")
        return [f"{index:02} {it}" for index, it in enumerate(descriptions)]


def sort_key(element: Any) -> list[str]:
    return [str(element.get(key)) for key in KEYS] if isinstance(element, dict) else [str(element)]
