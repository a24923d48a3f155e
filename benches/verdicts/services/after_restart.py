"""Writes an invoice for each order. After a restart, one field of each invoice is 0 instead of 30."""

import json
from pathlib import Path

from confluent_kafka import Consumer, Producer

minutes = 0 if Path("started").exists() else 30
Path("started").touch()
cluster = {"bootstrap.servers": "localhost:9092"}
producer = Producer({**cluster, "enable.idempotence": True})
consumer = Consumer({**cluster, "group.id": "g", "auto.offset.reset": "earliest", "enable.auto.offset.store": False})
consumer.subscribe(["orders"])
while True:
    order = consumer.poll(1.0)
    if order and not order.error():
        producer.produce("invoices", json.dumps({**json.loads(order.value() or ""), "billed_minutes": minutes}))
        producer.flush()
        consumer.store_offsets(order)
