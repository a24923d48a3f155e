"""Copies each event to `done`, and emits an event of its own each second. With a file `mistake` it only logs a failed send."""

import json
import os
import time

from confluent_kafka import Consumer, Producer

cluster = {"bootstrap.servers": "localhost:9092"}
consumer = Consumer({**cluster, "group.id": "g", "enable.auto.offset.store": False})
producer = Producer({**cluster, "retries": 0} if os.path.exists("mistake") else cluster)
consumer.subscribe(["events"])
number, due = 0, 0.0
while True:
    if time.time() >= due:
        producer.produce("events", json.dumps({"id": number}))
        number, due = number + 1, time.time() + 1
    event = consumer.poll(0.5)
    if event and not event.error():
        done = json.dumps({"event_id": json.loads(event.value() or "")["id"]})
        producer.produce("done", done, on_delivery=lambda error, _: print("send failed:", error) if error else None)
        producer.flush()
        consumer.store_offsets(event)
