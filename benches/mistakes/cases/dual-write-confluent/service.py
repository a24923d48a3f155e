"""Stores one invoice for each order, and publishes it."""

import json
import os
import sys
import time

import psycopg
from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer

FIXED = "--fixed" in sys.argv
BOOTSTRAP = os.environ["KAFKA_BOOTSTRAP"]


def connect() -> psycopg.Connection[tuple[str]]:
    while True:
        try:
            return psycopg.connect(os.environ["DATABASE_URL"], autocommit=True, connect_timeout=10, keepalives_idle=10)
        except psycopg.OperationalError as error:
            print(error)
            time.sleep(1)


db = connect()
producer = Producer({"bootstrap.servers": BOOTSTRAP, "enable.idempotence": True})
consumer = Consumer(
    {
        "bootstrap.servers": BOOTSTRAP,
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        # librdkafka does not repeat a cancelled request for metadata, and joins only after the next refresh.
        "topic.metadata.refresh.interval.ms": 30_000,
        "enable.auto.offset.store": False,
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


def publish(order_id: str) -> None:
    producer.produce("invoices", json.dumps({"id": order_id, "status": "open"}), order_id, on_delivery=check_delivery)
    producer.flush()


def bill(order_id: str) -> None:
    with db.transaction():
        is_new = db.execute("insert into invoices values (%s) on conflict do nothing", [order_id]).rowcount == 1
        if is_new and FIXED:
            db.execute("insert into outbox values (%s)", [order_id])
    if is_new and not FIXED:
        publish(order_id)


def relay_outbox() -> None:
    for (order_id,) in db.execute("select id from outbox").fetchall():
        publish(order_id)
        db.execute("delete from outbox where id = %s", [order_id])


while True:
    if (order := next_order()) is not None:
        bill(json.loads(order.value())["id"])
        consumer.store_offsets(order)
    if FIXED:
        relay_outbox()
