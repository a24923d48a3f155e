"""stomp.py: sends the invoice and acknowledges the order in one transaction, and reconnects in its listener."""

import logging
import os
import sys
import threading

import stomp
from stomp.exception import StompException
from stomp.utils import Frame

connection = stomp.Connection12([("localhost", 61613)], heartbeats=(5000, 5000), heart_beat_receive_scale=3)


def fail(reason: object) -> None:
    logging.error("exiting: %r", reason)
    os._exit(1)


def connect_and_subscribe() -> None:
    # Heartbeats begin only after the handshake.
    deadline = threading.Timer(30, fail, ["the handshake timed out"])
    deadline.start()
    try:
        connection.connect(wait=True)
        connection.subscribe("/queue/orders", "1", ack="client-individual", headers={"activemq.prefetchSize": 10})
    except (OSError, StompException) as error:
        fail(error)
    deadline.cancel()


class Billing(stomp.ConnectionListener):
    def on_message(self, frame: Frame) -> None:
        try:
            transaction = connection.begin()
            connection.send("/queue/invoices", frame.body, persistent="true", transaction=transaction)
            connection.ack(frame.headers["ack"], transaction=transaction)
            connection.commit(transaction, receipt=transaction)
        except (OSError, StompException) as error:
            logging.warning("not billed: %r", error)

    def on_error(self, frame: Frame) -> None:
        fail(frame.headers)

    def on_disconnected(self) -> None:
        if "--exit-on-disconnect" in sys.argv:
            fail("disconnected")
        connect_and_subscribe()


logging.basicConfig(level=logging.INFO)
connection.set_listener("billing", Billing())
connect_and_subscribe()
threading.Event().wait()
