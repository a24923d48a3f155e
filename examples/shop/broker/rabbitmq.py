import json
import random
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict

import pika
from pika.adapters.utils.connection_workflow import AMQPConnectorException
from pika.exceptions import AMQPError

from mail import Mail

from . import MAILS, BrokerError


class RabbitMq:
    def __init__(self, urls: list[str]) -> None:
        try:
            self.connection = pika.BlockingConnection(pika.URLParameters(f"{random.choice(urls)}?heartbeat=5&stack_timeout=3"))
        except (AMQPError, AMQPConnectorException) as error:
            raise BrokerError(repr(error)) from error
        with self.closing_on_error():
            self.channel = self.connection.channel()
            self.channel.confirm_delivery()

    def publish(self, mails: list[Mail]) -> None:
        persistent = pika.BasicProperties(delivery_mode=pika.DeliveryMode.Persistent)
        with self.closing_on_error():
            for mail in mails:
                self.channel.basic_publish("", MAILS, json.dumps(asdict(mail)), persistent, mandatory=True)

    def consume(self, handle: Callable[[Mail], None]) -> None:
        with self.closing_on_error():
            self.channel.basic_qos(prefetch_count=20)
            for delivery, _, body in self.channel.consume(MAILS):
                handle(Mail(**json.loads(body)))
                self.channel.basic_ack(delivery.delivery_tag)
            raise BrokerError("the broker cancelled the consumer")

    @contextmanager
    def closing_on_error(self) -> Iterator[None]:
        """Closes the connection after any exception, so that the broker requeues the unacknowledged mails."""
        try:
            yield
        except Exception as error:
            with suppress(AMQPError):
                self.connection.close()
            if isinstance(error, AMQPError):
                raise BrokerError(repr(error)) from error
            raise
