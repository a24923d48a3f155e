"""A service that stores orders in Kafka. Like many services, it trusts an acknowledgement without asking how durable it is."""

from __future__ import annotations

from confluent_kafka import Consumer, Producer


class Orders:
    """Stores orders in the topic `orders`."""

    def __init__(self, bootstrap_servers: str, careful: bool) -> None:
        self._servers = bootstrap_servers
        # With acks=1 the leader acknowledges before its followers have the order. A careful service waits for them.
        acks = "all" if careful else "1"
        self._producer = Producer({"bootstrap.servers": bootstrap_servers, "acks": acks, "linger.ms": 0})
        self.placed: list[str] = []

    def place(self, order: str) -> None:
        """Returns when Kafka has acknowledged the order."""
        self._producer.produce("orders", order.encode(), on_delivery=self._delivered)
        self._producer.flush(60)

    def _delivered(self, error: object, message: object) -> None:
        if error is None:
            self.placed.append(message.value().decode())  # type: ignore[attr-defined]

    def stored(self) -> list[str]:
        """Returns all orders in Kafka, in log order."""
        consumer = Consumer({
            "bootstrap.servers": self._servers,
            "group.id": "audit",
            "auto.offset.reset": "earliest",
            "enable.partition.eof": True,
        })
        consumer.subscribe(["orders"])
        found: list[str] = []
        while True:
            message = consumer.poll(30)
            if message is None:
                raise TimeoutError("the topic cannot be read")
            if message.error() is not None:
                break  # the end of the topic's only partition
            found.append(message.value().decode())
        consumer.close()
        return found
