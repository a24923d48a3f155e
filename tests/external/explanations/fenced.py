"""Has two bugs of its own: one order takes longer than the transaction may, and a fatal error is only logged."""
import os
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

common = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP"]}
producer = Producer(common | {"transactional.id": "billing", "transaction.timeout.ms": 5000})
producer.init_transactions()
consumer = Consumer(common | {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["orders"])
while True:
    if (order := consumer.poll(1)) is None or order.error():
        continue
    while True:
        try:
            producer.begin_transaction()
            producer.produce("invoices", order.value())
            producer.flush()
            if order.offset() == 5:
                time.sleep(20)
            offsets = [TopicPartition("orders", order.partition(), order.offset() + 1)]
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), 30)
            producer.commit_transaction()
            break
        except KafkaException as error:
            print("will try again:", error, flush=True)
            time.sleep(30)
