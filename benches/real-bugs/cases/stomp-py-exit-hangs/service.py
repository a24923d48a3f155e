"""stomp.py as a context manager: bills each order in a transaction, and exits when the connection ends."""

import sys
from contextlib import nullcontext
from queue import SimpleQueue
from threading import Event

import stomp
from stomp.utils import Frame

connected = Event()
orders: SimpleQueue[Frame | None] = SimpleQueue()


class Listener(stomp.ConnectionListener):
    def on_connected(self, frame: Frame) -> None:
        connected.set()

    def on_message(self, frame: Frame) -> None:
        orders.put(frame)

    def on_error(self, frame: Frame) -> None:
        orders.put(None)

    def on_disconnected(self) -> None:
        orders.put(None)


connection = stomp.Connection12([("localhost", 61613)], heartbeats=(5000, 5000), heart_beat_receive_scale=3)
connection.set_listener("billing", Listener())
with nullcontext() if "--no-context-manager" in sys.argv else connection:
    connection.connect()
    if not connected.wait(30):
        sys.exit("the handshake timed out")
    connection.subscribe("/queue/orders", "1", ack="client-individual", headers={"activemq.prefetchSize": 10})
    while order := orders.get():
        transaction = connection.begin()
        connection.send("/queue/invoices", order.body, persistent="true", transaction=transaction)
        connection.ack(order.headers["ack"], transaction=transaction)
        connection.commit(transaction, receipt=transaction)
    print("the connection has ended", file=sys.stderr)
sys.exit("exiting")
