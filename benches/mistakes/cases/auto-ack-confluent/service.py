"""Charges each order."""

import os
import sys
import time
from http.client import HTTPException
from urllib.request import Request, urlopen

from confluent_kafka import Consumer, KafkaException, Message

FIXED = "--fixed" in sys.argv
BOOTSTRAP = os.environ["KAFKA_BOOTSTRAP"]

consumer = Consumer(
    {
        "bootstrap.servers": BOOTSTRAP,
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        # librdkafka does not repeat a cancelled request for metadata, and joins only after the next refresh.
        "topic.metadata.refresh.interval.ms": 30_000,
        "enable.auto.offset.store": not FIXED,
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


def charge(order: bytes) -> bool:
    request = Request(os.environ["PAYMENTS_URL"] + "/charges", order, {"Content-Type": "application/json"})
    try:
        with urlopen(request, timeout=10):
            return True
    except (OSError, HTTPException) as error:
        print(f"the charge failed: {error}")
        return False


def charge_or_exit(order: bytes) -> None:
    for backoff_seconds in (1, 2, 4, 8):
        if charge(order):
            return
        time.sleep(backoff_seconds)
    sys.exit("the payment provider is unavailable")


try:
    while True:
        if (order := next_order()) is not None:
            charge_or_exit(order.value())
            if FIXED:
                consumer.store_offsets(order)
finally:
    consumer.close()
