"""The client of rabbitmq.toml: sequences of AMQP 0-9-1 methods on several channels of one connection.

The response to a method is every frame that arrives until the connection is quiet.
"""

import os
import socket
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from pika import frame, spec
from sequence import Sequence, main

Fields = dict[str, Any]

# Seconds without a frame after which the broker has done all that a method causes.
QUIET = 0.06
# The fields whose values are clock times.
IGNORED = {"time", "timestamp"}


@dataclass
class Channel:
    # The unacknowledged deliveries' bodies, tags and consumers. The order of tags among consumers is not specified.
    held: list[tuple[str, int, str]] = field(default_factory=list)
    confirmed: set[int] = field(default_factory=set)
    # The delivery, or the returned message, whose content has not arrived yet.
    incomplete: Fields = field(default_factory=dict)
    is_get_acknowledged: bool = False


def plain(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: plain(it) for key, it in value.items() if key not in IGNORED and it is not None and key[0] != "_"}
    return [plain(it) for it in value] if isinstance(value, list) else value


class Connection:
    def __init__(self, sequence: Sequence) -> None:
        self.sequence = sequence
        self.connect()

    def connect(self) -> None:
        host, port = os.environ["BROKER"].split(":")
        self.socket, self.buffer = socket.create_connection((host, int(port))), b""
        self.channels: dict[int, Channel] = {}
        self.is_open = True
        self.socket.sendall(frame.ProtocolHeader().marshal())
        self.receive(awaits_reply=True)
        capabilities = {"capabilities": {"consumer_cancel_notify": True, "basic.nack": True}}
        self.send(0, spec.Connection.StartOk(capabilities, "PLAIN", "\0guest\0guest"))
        self.receive(awaits_reply=True)
        self.send(0, spec.Connection.TuneOk(100, 131072, 0))
        self.send(0, spec.Connection.Open("/"))
        self.receive(awaits_reply=True)

    def send(self, number: int, method: Any) -> None:
        self.socket.sendall(frame.Method(number, method).marshal())

    def channel(self, number: int) -> Channel:
        if not self.is_open:
            self.connect()
        if number not in self.channels:
            self.channels[number] = Channel()
            self.send(number, spec.Channel.Open())
            self.receive(awaits_reply=True)
        return self.channels[number]

    def call(self, number: int, name: str, /, **fields: Any) -> None:
        channel = self.channel(number)
        channel.is_get_acknowledged = fields.get("no_ack", False)
        group, method_name = name.split(".")
        method = getattr(getattr(spec, group), method_name)(**fields)
        self.send(number, method)
        response = self.receive(method.synchronous)
        if number not in self.channels:
            # The number of consumers whose messages the closed channel returns. All gets count as one consumer.
            fields["holders"] = len({it[2] for it in channel.held})
        self.sequence.record(name, {"channel": number} | fields, response)

    def settle(self, number: int, name: str, body: str, /, **fields: Any) -> None:
        """Sends an ack, nack or reject, and records it by the message's body in place of its tag."""
        self.send(number, getattr(spec.Basic, name)(**fields))
        del fields["delivery_tag"]
        self.sequence.record(f"Basic.{name}", {"channel": number, "body": body} | fields, self.receive(False))

    def publish(self, number: int, body: str, route: Fields, properties: Fields) -> None:
        self.channel(number)
        self.send(number, spec.Basic.Publish(**route))
        # Without ids, the oracles take the equal bodies of different sequences for one message.
        header = frame.Header(
            number, len(body), spec.BasicProperties(message_id=self.sequence.prefix + body, **properties)
        )
        self.socket.sendall(header.marshal() + frame.Body(number, body.encode()).marshal())
        self.sequence.record(
            "Basic.Publish", {"channel": number, "body": body} | route | properties, self.receive(False)
        )

    def receive(self, awaits_reply: bool) -> dict[str, list[object]]:
        """Returns the frames by their stream, such as one consumer. The order among streams is not specified."""
        self.streams: dict[str, list[object]] = defaultdict(list)
        self.awaits_reply = awaits_reply
        while self.is_open:
            self.socket.settimeout(10 if self.awaits_reply else QUIET)
            try:
                data = self.socket.recv(65536)
            except TimeoutError:
                break
            except ConnectionError:
                data = b""
            self.buffer, self.is_open = self.buffer + data, bool(data)
            while (decoded := frame.decode_frame(self.buffer))[1] is not None:
                self.buffer = self.buffer[decoded[0] :]
                self.on_frame(decoded[1].channel_number, decoded[1])
        return self.streams

    def on_frame(self, number: int, received: Any) -> None:
        channel = self.channels.get(number, Channel())
        if isinstance(received, frame.Header):
            channel.incomplete |= plain(vars(received.properties))
        elif isinstance(received, frame.Body):
            self.on_message(number, channel, channel.incomplete | {"body": received.fragment.decode()})
        elif spec.has_content(received.method.INDEX):
            channel.incomplete = {"method": received.method.NAME} | plain(vars(received.method))
        else:
            self.on_method(number, channel, received.method)

    def on_message(self, number: int, channel: Channel, message: Fields) -> None:
        method, tag = message.pop("method"), message.pop("delivery_tag", None)
        consumer = message.pop("consumer_tag", "")
        is_acknowledged = consumer.endswith("auto") if consumer else channel.is_get_acknowledged
        if tag is not None and not is_acknowledged:
            channel.held.append((message["body"], tag, consumer))
        self.awaits_reply &= method != "Basic.GetOk"
        self.streams[f"{method} {number} {consumer}".strip()].append(message)

    def on_method(self, number: int, channel: Channel, method: Any) -> None:
        if isinstance(method, spec.Basic.Ack | spec.Basic.Nack):
            # A broker may confirm several publishes at once.
            tags = set(range(1 if method.multiple else method.delivery_tag, method.delivery_tag + 1))
            for tag in sorted(tags - channel.confirmed):
                self.streams[f"confirm {number} {tag}"].append(method.NAME)
            channel.confirmed |= tags
        elif isinstance(method, spec.Basic.Cancel):
            self.streams[f"{method.NAME} {number} {method.consumer_tag}"].append({})
        else:
            self.awaits_reply = False
            self.streams[f"{method.NAME} {number}"].append(plain(vars(method)))
        if isinstance(method, spec.Channel.Close):
            self.send(number, spec.Channel.CloseOk())
        if isinstance(method, spec.Channel.Close | spec.Channel.CloseOk):
            self.channels.pop(number, None)
        if isinstance(method, spec.Connection.Close):
            self.send(0, spec.Connection.CloseOk())
            self.socket.close()
            self.is_open = False


class Queues:
    """Channel 1 declares and publishes with confirms. Channels 2 and 3 consume from a queue and its dead letters."""

    def __init__(self, sequence: Sequence, queue_type: str) -> None:
        self.draw, self.broker, self.queue_type = sequence, Connection(sequence), queue_type
        self.queue, self.dead_letters = sequence.prefix + "q", sequence.prefix + "dead"
        self.consumers: list[tuple[int, str]] = []
        self.has_priorities = sequence.chance(0.4)

    def arguments(self) -> Fields:
        common: dict[str, list[Any]] = {
            "x-max-length": [0, 1, 2, 4],
            "x-max-length-bytes": [5, 9],
            "x-overflow": ["reject-publish", "reject-publish-dlx"],
            "x-single-active-consumer": [True],
        }
        own: dict[str, list[Any]] = {"x-max-priority": [2, 9], "x-message-ttl": [0, 999_999]}
        if self.queue_type == "quorum":
            own = {"x-delivery-limit": [-1, 0, 1, 2], "x-dead-letter-strategy": ["at-least-once"]}
        target = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": self.dead_letters}
        drawn = self.draw.some(0.25, common | own) | self.draw.pick(target, target, {})
        return drawn | {"x-queue-type": self.queue_type}

    def run(self) -> None:
        back = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": self.queue}
        self.broker.call(1, "Queue.Declare", queue=self.dead_letters, durable=True, arguments=back)
        self.broker.call(1, "Queue.Declare", queue=self.queue, durable=True, arguments=self.arguments())
        self.broker.call(1, "Confirm.Select")
        consuming = {self.consume: 2, self.cancel: 1, self.limit: 2, self.get: 4, self.settle: 9, self.recover: 0.5}
        others = {self.publish: 12, self.close: 1, self.count: 1, self.purge: 0.5, self.transact: 1}
        self.draw.perform(45, {**consuming, **others})
        for queue in (self.queue, self.dead_letters):
            self.broker.call(4, "Basic.Consume", queue=queue, consumer_tag="last-" + queue)
        for queue in (self.dead_letters, self.queue):
            self.broker.call(1, "Queue.Delete", queue=queue)

    def channel(self) -> int:
        return self.draw.pick(2, 2, 3)

    def source(self) -> str:
        return self.draw.mostly(self.queue, self.dead_letters)

    def publish(self) -> None:
        choices: dict[str, list[Any]] = {"priority": [0, 1, 5, 9], "delivery_mode": [2], "expiration": ["999999"]}
        properties = self.draw.some(0.5 * self.has_priorities, choices)
        route = {"exchange": "", "routing_key": self.queue}
        self.broker.publish(self.draw.pick(1, 1, 1, 3), f"m{len(self.draw.lines):02}", route, properties)

    def consume(self) -> None:
        draw, no_ack = self.draw, self.draw.chance(0.1)
        # Tags fall, so that their order differs from the order of subscription.
        number, tag = self.channel(), f"c{99 - len(draw.lines)}" + "auto" * no_ack
        self.consumers.append((number, tag))
        options = {
            "no_ack": no_ack,
            "exclusive": draw.chance(0.04),
            "arguments": draw.some(0.2, {"x-priority": [1, 5]}),
        }
        self.broker.call(number, "Basic.Consume", queue=self.source(), consumer_tag=tag, **options)

    def cancel(self) -> None:
        if self.consumers:
            number, tag = self.draw.pick(*self.consumers[-3:])
            self.broker.call(number, "Basic.Cancel", consumer_tag=tag)

    def limit(self) -> None:
        self.broker.call(self.channel(), "Basic.Qos", prefetch_count=self.draw.pick(1, 2, 3))

    def get(self) -> None:
        self.broker.call(self.channel(), "Basic.Get", queue=self.source(), no_ack=self.draw.chance(0.2))

    def settle(self) -> None:
        number, name = self.channel(), self.draw.pick("Ack", "Nack", "Nack", "Reject")
        channel = self.broker.channel(number)
        if not channel.held:
            return
        body, tag, _ = self.draw.pick(*sorted(channel.held))
        fields: Fields = {} if name == "Ack" else {"requeue": self.draw.chance(0.6)}
        if name != "Reject" and self.draw.chance(0.2):
            body, tag, fields["multiple"] = "all", 0, True
        elif self.draw.chance(0.02):
            body, tag = "unknown", 999
        channel.held = [it for it in channel.held if tag not in (0, it[1])]
        self.broker.settle(number, name, body, delivery_tag=tag, **fields)

    def recover(self) -> None:
        number = self.channel()
        self.broker.channel(number).held.clear()
        self.broker.call(number, "Basic.Recover", requeue=True)

    def close(self) -> None:
        self.broker.call(self.channel(), "Channel.Close", reply_code=200, class_id=0, method_id=0)

    def count(self) -> None:
        self.broker.call(1, "Queue.Declare", queue=self.source(), passive=True)

    def purge(self) -> None:
        self.broker.call(1, "Queue.Purge", queue=self.source())

    def transact(self) -> None:
        self.broker.call(3, self.draw.pick("Tx.Select", "Tx.Commit", "Tx.Commit", "Tx.Rollback"))


class Topology:
    """Declares, binds and deletes two exchanges and three queues. Each queue's consumer shows the routes."""

    def __init__(self, sequence: Sequence) -> None:
        self.draw, self.broker = sequence, Connection(sequence)
        self.bindings: list[tuple[str, Fields]] = []

    def run(self) -> None:
        for name in "xy":
            self.declare_exchange(self.draw.prefix + name)
        for number, name in ((2, "p"), (3, "q")):
            self.broker.call(number, "Queue.Declare", queue=self.draw.prefix + name, durable=True)
            self.broker.call(
                number, "Basic.Consume", queue=self.draw.prefix + name, consumer_tag=name + "-auto", no_ack=True
            )
        changes = {self.declare_exchange: 1.5, self.declare_queue: 3, self.delete_exchange: 0.7, self.delete_queue: 0.7}
        self.draw.perform(45, changes | {self.bind: 7, self.unbind: 2, self.publish: 9})

    def exchange(self) -> str:
        return self.draw.prefix + self.draw.pick("x", "y")

    def queue(self) -> str:
        return self.draw.prefix + self.draw.pick("p", "q", "p", "q", "r")

    def key(self, *words: str) -> str:
        return ".".join(self.draw.pick(*words) for _ in range(self.draw.pick(0, 1, 1, 2, 3)))

    def headers(self) -> Fields:
        choices: dict[str, list[Any]] = {"a": [1, "1", None, True], "b": [2], "x-c": [1]}
        return self.draw.some(0.4, choices)

    def declare_exchange(self, name: str | None = None) -> None:
        draw = self.draw
        kind = draw.pick("direct", "topic", "topic", "fanout", "headers")
        flags = {"auto_delete": draw.chance(0.3), "internal": draw.chance(0.05), "durable": draw.chance(0.5)}
        arguments = draw.some(0.3, {"alternate-exchange": [self.exchange()]})
        name = name or draw.mostly(self.exchange(), "amq.direct.x", "")
        self.broker.call(1, "Exchange.Declare", exchange=name, type=kind, arguments=arguments, **flags)

    def declare_queue(self) -> None:
        choices: dict[str, list[Any]] = {
            "x-queue-type": ["classic", "quorum", "quorum", "other"],
            "x-message-ttl": [999_999, -1, "1"],
            "x-expires": [999_999, 0],
            "x-max-length": [5, -1, True],
            "x-max-priority": [5, 256],
            "x-overflow": ["drop-head", "other"],
            "x-dead-letter-routing-key": ["a"],
            "x-delivery-limit": [3],
            "x-queue-mode": ["lazy", "other"],
        }
        flags = {name: self.draw.chance(0.2) for name in ("exclusive", "auto_delete", "passive")}
        queue, arguments = (
            self.draw.mostly(self.draw.prefix + "r", self.queue(), "amq.q"),
            self.draw.some(0.12, choices),
        )
        self.broker.call(1, "Queue.Declare", queue=queue, durable=self.draw.chance(0.8), arguments=arguments, **flags)

    def delete_exchange(self) -> None:
        self.broker.call(1, "Exchange.Delete", exchange=self.exchange(), if_unused=self.draw.chance(0.7))

    def delete_queue(self) -> None:
        flags = {"if_unused": self.draw.chance(0.4), "if_empty": self.draw.chance(0.4)}
        self.broker.call(1, "Queue.Delete", queue=self.draw.pick(self.queue(), self.draw.prefix + "r"), **flags)

    def bind(self) -> None:
        match = self.draw.some(0.5, {"x-match": ["all", "any", "all", "any", "any-with-x", "all-with-x", "some"]})
        fields = {"routing_key": self.key("a", "b", "*", "#", ""), "arguments": self.headers() | match}
        if self.draw.chance(0.2):
            self.bindings.append(("Exchange", fields | {"source": self.exchange(), "destination": self.exchange()}))
        else:
            self.bindings.append(("Queue", fields | {"exchange": self.exchange(), "queue": self.queue()}))
        self.broker.call(1, self.bindings[-1][0] + ".Bind", **self.bindings[-1][1])

    def unbind(self) -> None:
        if self.bindings:
            group, fields = self.draw.pick(*self.bindings[-4:])
            self.broker.call(1, group + ".Unbind", **fields)

    def publish(self) -> None:
        draw = self.draw
        route = {"exchange": self.exchange(), "routing_key": self.key("a", "b", ""), "mandatory": draw.chance(0.8)}
        copies: dict[str, list[Any]] = {"CC": [["a"], ["a"], "a"], "BCC": [["b"]]}
        invalid = draw.some(0.02, {"expiration": ["soon", "-1"], "user_id": ["other"]})
        properties = {"headers": self.headers() | draw.some(0.12, copies)} | invalid
        self.broker.publish(1, f"m{len(draw.lines):02}", route, properties)


if __name__ == "__main__":
    main(
        {
            "topology": lambda sequence: Topology(sequence).run(),
            "classic": lambda sequence: Queues(sequence, "classic").run(),
            "quorum": lambda sequence: Queues(sequence, "quorum").run(),
        }
    )
