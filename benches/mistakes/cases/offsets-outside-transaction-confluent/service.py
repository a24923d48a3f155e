"""Writes exactly one invoice for each order."""

import json
import os
import sys

from confluent_kafka import Consumer, KafkaException, Message, Producer, TopicPartition

FIXED = "--fixed" in sys.argv
BOOTSTRAP = os.environ["KAFKA_BOOTSTRAP"]

producer = Producer(
    {
        "bootstrap.servers": BOOTSTRAP,
        "transactional.id": os.environ["INSTANCE"],
        # After starting again from its bootstrap servers, librdkafka never returns from send_offsets_to_transaction.
        "metadata.recovery.strategy": "none",
    }
)
producer.init_transactions()
consumer = Consumer(
    {
        "bootstrap.servers": BOOTSTRAP,
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        # librdkafka does not repeat a cancelled request for metadata, and joins only after the next refresh.
        "topic.metadata.refresh.interval.ms": 30_000,
        "enable.auto.commit": False,
    }
)
batch: list[Message] = []
# The next owner of a partition reads its uncommitted orders again.
consumer.subscribe(["orders"], on_revoke=lambda *_: batch.clear())


def next_order(timeout: float) -> Message | None:
    message = consumer.poll(timeout)
    if message is None or (error := message.error()) is None:
        return message
    # librdkafka does not ask for its offsets again after NOT_COORDINATOR, and then never fetches.
    if error.fatal() or error.name() == "NOT_COORDINATOR":
        raise KafkaException(error)
    print(error)
    return None


# Any error ends the process, and init_transactions then aborts the open transaction.
while True:
    while len(batch) < 100 and (order := next_order(0 if batch else 1)) is not None:
        batch.append(order)
    if not batch:
        continue
    membership = consumer.consumer_group_metadata()
    positions = {order.partition(): order.offset() + 1 for order in batch}
    offsets = [TopicPartition("orders", partition, offset) for partition, offset in positions.items()]
    producer.begin_transaction()
    for order in batch:
        producer.produce("invoices", json.dumps({"id": json.loads(order.value())["id"], "status": "open"}), order.key())
    if FIXED:
        producer.send_offsets_to_transaction(offsets, membership)
    producer.commit_transaction()
    if not FIXED:
        consumer.commit(offsets=offsets, asynchronous=False)
    batch.clear()
