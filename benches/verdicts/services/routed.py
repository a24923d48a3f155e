"""Gets all events of an order through one queue, and writes a receipt for the one whose routing key says that it is paid."""

import json

import pika

channel = pika.BlockingConnection(pika.ConnectionParameters("localhost")).channel()
channel.confirm_delivery()
channel.exchange_declare("shop", "topic", durable=True)
for name in ("orders", "receipts"):
    channel.queue_declare(name, durable=True)
channel.queue_bind("orders", "shop", "order.*")
for delivery, _, body in channel.consume("orders"):
    if delivery.routing_key == "order.paid":
        receipt = json.dumps({"order_id": json.loads(body)["order_id"]})
        channel.basic_publish("", "receipts", receipt, pika.BasicProperties(delivery_mode=2), mandatory=True)
    channel.basic_ack(delivery.delivery_tag)
