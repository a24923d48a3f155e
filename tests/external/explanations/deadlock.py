"""Has a bug of its own: it takes a lock twice at the sixteenth order. PROTOCOL is `classic`, `consumer` or `assign`."""
import os
import threading

from confluent_kafka import Consumer, Producer, TopicPartition

common = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP"]}
protocol = os.environ["PROTOCOL"]
producer = Producer(common)
settings = {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.offset.store": False}
consumer = Consumer(common | settings | {"group.protocol": "consumer" if protocol == "consumer" else "classic"})
if protocol == "assign":
    consumer.assign([TopicPartition("orders", 0)])
else:
    consumer.subscribe(["orders"])
lock = threading.Lock()
while True:
    if (order := consumer.poll(1)) is None or order.error():
        continue
    with lock:
        if order.offset() == 15:
            lock.acquire()
        producer.produce("invoices", order.value())
        producer.flush()
    consumer.store_offsets(order)
