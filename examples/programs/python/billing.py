"""Writes an invoice for each order."""

import json
import os

from confluent_kafka import Consumer, KafkaException, Producer


def check_delivery(error, _invoice):
    if error:
        raise KafkaException(error)


cluster = {"bootstrap.servers": os.environ.get("KAFKA_BOOTSTRAP", "localhost:9092")}
producer = Producer({**cluster, "enable.idempotence": True})
consumer = Consumer({
    **cluster,
    "group.id": "billing",
    "auto.offset.reset": "earliest",
    "session.timeout.ms": 6000,
    "heartbeat.interval.ms": 1000,
    "auto.commit.interval.ms": 1000,
    "topic.metadata.refresh.interval.ms": 30000,  # librdkafka may not join its group before the next refresh
})
consumer.subscribe(["orders"])

while True:
    producer.poll(0)
    order = consumer.poll(1.0)
    if order is None:
        continue
    if order.error():
        raise KafkaException(order.error())  # after some errors, only a new consumer fetches again
    try:
        invoice = json.dumps({**json.loads(order.value()), "due_days": 30})
    except (TypeError, ValueError):
        print("skipped an order that is no JSON object")
        continue
    producer.produce("invoices", invoice, order.key(), on_delivery=check_delivery)
