"""Writes an invoice for each order. After a restart, the field that the argument names is 0 instead of 30."""

import json
import sys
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
        producer.produce("invoices", json.dumps({**json.loads(order.value() or ""), sys.argv[1]: minutes}))
        producer.flush()
        consumer.store_offsets(order)
