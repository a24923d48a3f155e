"""Sends a confirmation for each order, after a delay in which the customer can still correct it."""

import os
import time
from collections import deque

import pika

DELAY_SECONDS = 2

pending = deque()


def on_order(channel, delivery, _properties, order):
    pending.append((time.time() + DELAY_SECONDS, order))
    channel.basic_ack(delivery.delivery_tag)


def send_due_mails(channel):
    while pending and pending[0][0] <= time.time():
        _, order = pending[0]
        channel.basic_publish("", "mails", order, pika.BasicProperties(delivery_mode=2), mandatory=True)
        pending.popleft()


def serve(connection):
    channel = connection.channel()
    channel.confirm_delivery()
    channel.basic_qos(prefetch_count=20)
    channel.basic_consume("orders", on_order)
    while channel.consumer_tags:
        connection.process_data_events(time_limit=0.5)
        send_due_mails(channel)


broker = pika.URLParameters(os.environ.get("AMQP_URL", "amqp://localhost"))
while True:
    try:
        with pika.BlockingConnection(broker) as connection:
            serve(connection)
    except pika.exceptions.AMQPError as error:
        print(f"reconnecting after {error!r}")
    time.sleep(1)
