"""Sends a confirmation for each order, after a delay in which the customer can still correct it.

The pending mails are in SQLite, so they outlive the process.
"""

import os
import sqlite3
import time

import pika

DELAY_SECONDS = 2

database = sqlite3.connect("pending.db", isolation_level=None)
database.execute("CREATE TABLE IF NOT EXISTS pending (id INTEGER PRIMARY KEY, due REAL, body BLOB)")


def on_order(channel, delivery, _properties, order):
    database.execute("INSERT INTO pending (due, body) VALUES (?, ?)", (time.time() + DELAY_SECONDS, order))
    channel.basic_ack(delivery.delivery_tag)


def send_due_mails(channel):
    due = database.execute("SELECT id, body FROM pending WHERE due <= ? ORDER BY id", (time.time(),))
    for row_id, order in due.fetchall():
        channel.basic_publish("", "mails", order, pika.BasicProperties(delivery_mode=2), mandatory=True)
        database.execute("DELETE FROM pending WHERE id = ?", (row_id,))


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
