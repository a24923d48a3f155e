"""Correct: a scheduled job. It empties the queue and exits with status 0, and runs again after 15 s."""
import json
from bus import ack, channel, connection, publish

while (message := channel.basic_get("orders"))[0]:
    publish("invoices", json.loads(message[2]))
    ack(message[0])
connection.close()
