"""kafka-python: commits orders after their invoices are stored."""

import logging
import os

from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition
from kafka.errors import CommitFailedError, RebalanceInProgressError

logging.basicConfig(level=logging.WARNING)
servers = os.environ["KAFKA_BOOTSTRAP"].split(",")
invoices = KafkaProducer(bootstrap_servers=servers, acks="all", retries=1000)
orders = KafkaConsumer(bootstrap_servers=servers, group_id="billing", enable_auto_commit=False)

# A new group starts at the first order. It has offsets from then on, so the default reset to the end never applies.
partitions = [TopicPartition("orders", number) for number in invoices.partitions_for("orders")]
if new := [partition for partition in partitions if orders.committed(partition) is None]:
    orders.commit({partition: OffsetAndMetadata(0, "", -1) for partition in new})

orders.subscribe(["orders"])
while True:
    batch = [order for records in orders.poll(timeout_ms=1000).values() for order in records]
    for sent in [invoices.send("invoices", order.value, order.key) for order in batch]:
        sent.get()
    if batch:
        try:
            orders.commit()
        except (CommitFailedError, RebalanceInProgressError) as error:
            logging.warning("the orders will be read again: %s", error)
