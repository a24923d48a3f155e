"""Stores each transfer and announces it. With a file `mistake` it announces it before the commit."""
import json, os
import pika, psycopg2

FIXED = not os.path.exists("mistake")
db = psycopg2.connect(os.environ["DATABASE_URL"])
channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
for name in "transfers", "events":
    channel.queue_declare(name, durable=True, arguments={"x-queue-type": "quorum"})
channel.confirm_delivery()
channel.basic_qos(prefetch_count=10)


def announce(transfer):
    channel.basic_publish("", "events", json.dumps({"id": transfer["id"]}), pika.BasicProperties(delivery_mode=2), mandatory=True)


for delivery, _, body in channel.consume("transfers"):
    transfer = json.loads(body)
    with db, db.cursor() as sql:
        sql.execute("insert into transfers values (%s, %s) on conflict do nothing", (transfer["id"], transfer["amount"]))
        if not FIXED:
            announce(transfer)
    if FIXED:
        announce(transfer)
    channel.basic_ack(delivery.delivery_tag)
raise SystemExit("the subscription has ended")
