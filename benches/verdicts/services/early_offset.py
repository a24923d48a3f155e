"""Stores its offsets by hand, but does not wait for its output. It crashes on a body that is not JSON."""

import json

from confluent_kafka import Consumer, Producer

cluster = {"bootstrap.servers": "localhost:9092"}
producer = Producer(cluster)
consumer = Consumer({**cluster, "group.id": "g", "auto.offset.reset": "earliest", "enable.auto.offset.store": False})
consumer.subscribe(["orders"])
while True:
    order = consumer.poll(0.5)
    if order and not order.error():
        producer.produce("invoices", json.dumps(json.loads(order.value() or "")))
        producer.poll(0)
        consumer.store_offsets(order)
