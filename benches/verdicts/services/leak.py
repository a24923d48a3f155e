"""Charges each order. With a file `mistake` it keeps a session, and so an open connection, for each."""
import os, requests
from bus import ack, serve

sessions = [requests.Session()]

def handle(order, delivery):
    if os.path.exists("mistake"):
        sessions.append(requests.Session())
    sessions[-1].post("http://payments/charges", json=order, timeout=5).raise_for_status()
    ack(delivery)

serve("orders", handle)
