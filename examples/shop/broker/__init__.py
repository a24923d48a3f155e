"""Connects to RabbitMQ if AMQP_URLS is set, and otherwise to Kafka."""

import os
from collections.abc import Callable
from typing import Protocol

from mail import Mail

MAILS = "mails"


class BrokerError(Exception):
    """The broker is unavailable. The connection must not be used again."""


class Broker(Protocol):
    def publish(self, mails: list[Mail]) -> None:
        """Returns when the broker has stored all mails."""

    def consume(self, handle: Callable[[Mail], None]) -> None:
        """Acknowledges each mail after it was handled, until an exception ends the subscription."""


def connect() -> Broker:
    if "AMQP_URLS" in os.environ:
        from .rabbitmq import RabbitMq

        return RabbitMq(os.environ["AMQP_URLS"].split(","))
    from .kafka import Kafka

    return Kafka(os.environ["KAFKA_BOOTSTRAP"])
