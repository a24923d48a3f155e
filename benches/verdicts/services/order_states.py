"""Keeps the state of each order, and reports it at the order's last event. With a file `mistake`, that state is only in memory."""

import json
import os
import urllib.request

from confluent_kafka import Consumer

states = {}
if not os.path.exists("mistake") and os.path.exists("events.log"):
    with open("events.log") as earlier:
        states = dict(json.loads(line) for line in earlier)
consumer = Consumer({"bootstrap.servers": "localhost:9092", "group.id": "g", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["orders"])
with open("events.log", "a") as log:
    while True:
        record = consumer.poll(1.0)
        if not record or record.error():
            continue
        event = json.loads(record.value() or "")
        if event["type"] == "cancelled":
            ending = {"order": event["order_id"], "refund": states.get(event["order_id"]) == "paid"}
            urllib.request.urlopen("http://ledger:8080/endings", json.dumps(ending).encode(), timeout=10).close()
        else:
            states[event["order_id"]] = event["type"]
            print(json.dumps([event["order_id"], event["type"]]), file=log, flush=True)
            os.fsync(log.fileno())
        consumer.commit(record, asynchronous=False)
