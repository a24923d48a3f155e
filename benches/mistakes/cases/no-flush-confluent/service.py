"""Writes an invoice for each order, in batches."""

import json
import os
import signal
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer

FIXED = "--fixed" in sys.argv
BOOTSTRAP = os.environ["KAFKA_BOOTSTRAP"]
COMMIT_INTERVAL_SECONDS = 5

producer = Producer({"bootstrap.servers": BOOTSTRAP, "enable.idempotence": True, "linger.ms": 1000})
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
consumer.subscribe(["orders"])


def next_order() -> Message | None:
    message = consumer.poll(1)
    if message is None or (error := message.error()) is None:
        return message
    # librdkafka does not ask for its offsets again after NOT_COORDINATOR, and then never fetches.
    if error.fatal() or error.name() == "NOT_COORDINATOR":
        raise KafkaException(error)
    print(error)
    return None


def check_delivery(error: KafkaError | None, _: Message) -> None:
    if error is not None:
        raise KafkaException(error)


def commit() -> None:
    try:
        consumer.commit(asynchronous=False)
    except KafkaException as error:
        if error.args[0].code() != KafkaError._NO_OFFSET:
            print(error)


stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())
committed_at = time.monotonic()
while not stopping.is_set():
    if time.monotonic() - committed_at >= COMMIT_INTERVAL_SECONDS:
        producer.flush()
        commit()
        committed_at = time.monotonic()
    if (order := next_order()) is not None:
        invoice = {"id": json.loads(order.value())["id"], "status": "open"}
        producer.produce("invoices", json.dumps(invoice), order.key(), on_delivery=check_delivery)
if FIXED:
    producer.flush()
commit()
consumer.close()
