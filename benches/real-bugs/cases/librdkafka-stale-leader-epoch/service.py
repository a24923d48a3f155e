"""confluent-kafka: stores an order's offset after its invoice is acknowledged."""

import os

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer


def exit_on_error(error: KafkaError | None, _: Message) -> None:
    if error:
        print(error, flush=True)
        os._exit(1)


cluster = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP"]}
invoices = Producer(cluster)
orders = Consumer({**cluster, "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.offset.store": False})
orders.subscribe(["orders"])
while True:
    order = orders.poll(1.0)
    if order is None:
        continue
    exit_on_error(order.error(), order)
    invoices.produce("invoices", order.value(), order.key(), on_delivery=exit_on_error)
    invoices.flush()
    try:
        orders.store_offsets(order)
    except KafkaException as error:
        print("the order will be read again:", error, flush=True)
