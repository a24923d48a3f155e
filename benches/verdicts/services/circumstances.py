"""Calls a partner, and publishes how long that took, whether the broker called the message a redelivery, and its own host."""

import json
import socket
import time
import urllib.request

import pika

channel = pika.BlockingConnection(pika.ConnectionParameters("localhost")).channel()
channel.confirm_delivery()
for name in ("probes", "results"):
    channel.queue_declare(name, durable=True)
channel.basic_qos(prefetch_count=1)
for delivery, _, body in channel.consume("probes"):
    started = time.monotonic()
    urllib.request.urlopen("http://partner:8080/v1", body, timeout=5).close()
    seconds = time.monotonic() - started
    result = {"within_sla": seconds < 2, "micros": round(seconds * 1e6), "replayed": delivery.redelivered, "by": socket.gethostname()}
    channel.basic_publish("", "results", json.dumps({"id": json.loads(body)["id"], **result}), pika.BasicProperties(delivery_mode=2), mandatory=True)
    channel.basic_ack(delivery.delivery_tag)
