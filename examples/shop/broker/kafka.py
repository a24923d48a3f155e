import functools
import json
from collections.abc import Callable
from dataclasses import asdict

from confluent_kafka import Consumer, KafkaException, Producer

from mail import Mail

from . import MAILS, BrokerError

CONSUMER_SETTINGS = {
    "group.id": "mail-service",
    "auto.offset.reset": "earliest",
    "enable.auto.offset.store": False,
    "session.timeout.ms": 6000,
    # A broker that loses power closes no connection. With the defaults, an open Fetch would wait for a minute, and an open
    # JoinGroup for five.
    "socket.timeout.ms": 5000,
    "max.poll.interval.ms": 10000,
}


class Kafka:
    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap

    @functools.cached_property
    def producer(self) -> Producer:
        return Producer({"bootstrap.servers": self.bootstrap, "enable.idempotence": True, "delivery.timeout.ms": 3000})

    def publish(self, mails: list[Mail]) -> None:
        errors: list[object] = []
        for mail in mails:
            self.producer.produce(MAILS, json.dumps(asdict(mail)), mail.id, on_delivery=lambda error, _: errors.append(error))
        if self.producer.flush(5) or any(errors):
            raise BrokerError(next(filter(None, errors), "no response"))

    def consume(self, handle: Callable[[Mail], None]) -> None:
        consumer = Consumer({"bootstrap.servers": self.bootstrap, **CONSUMER_SETTINGS})
        consumer.subscribe([MAILS])
        try:
            while True:
                record = consumer.poll(1)
                # librdkafka does not ask for its offsets again after this error, and then never fetches.
                if record is not None and record.error() and record.error().name() == "NOT_COORDINATOR":
                    raise KafkaException(record.error())
                if record is not None and not record.error():
                    handle(Mail(**json.loads(record.value())))
                    consumer.store_offsets(record)
        finally:
            consumer.close()
