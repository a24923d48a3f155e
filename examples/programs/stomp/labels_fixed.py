"""Prints a shipping label for each parcel, which takes a moment."""

import os
import queue
import time

import stomp

PRINTING_SECONDS = 0.15

addresses = os.environ.get("STOMP_BROKERS", "localhost:61613").split(",")
brokers = [(host, int(port)) for host, port in (address.split(":") for address in addresses)]


class Inbox(stomp.ConnectionListener):
    def __init__(self):
        self.parcels = queue.Queue()

    def on_message(self, frame):
        self.parcels.put(frame)

    def on_disconnected(self):
        self.parcels.put(None)


def serve():
    connection, inbox = stomp.Connection12(brokers), Inbox()
    connection.set_listener("inbox", inbox)
    connection.connect(wait=True)
    connection.subscribe("/queue/parcels", id="parcels", ack="client-individual")
    while parcel := inbox.parcels.get():
        time.sleep(PRINTING_SECONDS)
        transaction = connection.begin()
        connection.send("/queue/labels", parcel.body, persistent="true", transaction=transaction)
        connection.ack(parcel.headers["ack"], transaction=transaction)
        connection.commit(transaction, receipt=transaction)


while True:
    try:
        serve()
    except (stomp.exception.StompException, OSError) as error:
        print(f"reconnecting after {error!r}")
    time.sleep(1)
