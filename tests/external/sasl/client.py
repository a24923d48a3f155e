"""The client with librdkafka. suite.py describes its variables and its output."""

from __future__ import annotations

import os
import time

from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition

TOPIC = "payloads"
FATAL = (KafkaError._AUTHENTICATION, KafkaError._SSL)


def round_trip(mechanism: str, variant: str) -> str:
    errors: list[KafkaError] = []
    offsets: list[int | None] = []
    settings = {
        "bootstrap.servers": os.environ["BOOTSTRAP"],
        "security.protocol": "SASL_SSL",
        "sasl.mechanism": mechanism,
        "sasl.username": "billing",
        "sasl.password": os.environ["PASSWORD"] + ("x" if variant == "wrong" else ""),
        "ssl.ca.location": os.environ["OTHER_CA" if variant == "untrusted" else "CA"],
        "error_cb": errors.append,
        "log_level": 0,
    }
    values = [f"{mechanism} {variant} {index}".encode().ljust(100_000) for index in range(int(os.environ["RECORDS"]))]

    def on_delivery(error: KafkaError | None, message: Message) -> None:
        assert error is None, error
        offsets.append(message.offset())

    producer = Producer({**settings, "enable.idempotence": True})
    for value in values:
        producer.produce(TOPIC, value, partition=0, on_delivery=on_delivery)
    while producer.flush(0.1):
        for error in errors:
            if error.code() in FATAL:
                return str(error.str())
    consumer = Consumer({**settings, "group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition(TOPIC, 0, offsets[0] or 0)])
    read: list[bytes | None] = []
    while len(read) < len(values):
        read += [message.value() for message in consumer.consume(len(values) - len(read), 0.1)]
    consumer.close()
    return "ok" if read == values else "other records were read"


for case in os.environ["CASES"].split():
    print(f"{case}: {round_trip(*case.split('/'))}", flush=True)
time.sleep(int(os.environ["STAY"]))
