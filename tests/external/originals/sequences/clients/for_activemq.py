"""The client of activemq.toml: sequences of AMQP 1.0 links, transfers and outcomes on one connection.

The response to a step is all that arrives until the connection is quiet.
"""

import os
import socket
from collections import defaultdict
from typing import Any

import proton
from proton import Delivery, Described, Event, Link, Message, Terminus, symbol, ulong
from sequence import Sequence, main

Fields = dict[str, Any]

# Seconds without a frame after which the broker has done all that a step causes.
QUIET = 0.06
# The original sometimes answers an attach or a detach after QUIET, so a step waits this many further times for that answer.
LINK_WAITS = 10
SELECTOR_FILTER = ulong(0x468C_0000_0004)
MESSAGE_FIELDS = ("body", "durable", "priority", "delivery_count", "first_acquirer", "properties", "correlation_id")
# The state, `delivery-failed` and `undeliverable-here` of each outcome.
OUTCOMES = {
    "accepted": (Delivery.ACCEPTED, False, False),
    "rejected": (Delivery.REJECTED, False, False),
    "released": (Delivery.RELEASED, False, False),
    "modified": (Delivery.MODIFIED, False, False),
    "failed": (Delivery.MODIFIED, True, False),
    "undeliverable": (Delivery.MODIFIED, True, True),
}


class Connection:
    """Drives Proton's protocol engine over a socket."""

    def __init__(self, sequence: Sequence) -> None:
        self.sequence = sequence
        self.connect()

    def connect(self) -> None:
        host, port = os.environ["BROKER"].split(":")
        self.socket = socket.create_connection((host, int(port)))
        self.links: dict[str, Any] = {}
        # The unsettled deliveries, each with its link's name and its body.
        self.held: list[tuple[str, str, Any]] = []
        self.transport, self.connection, self.events = proton.Transport(), proton.Connection(), proton.Collector()
        self.connection.container = self.sequence.prefix + "client"
        self.connection.collect(self.events)
        self.transport.sasl().allowed_mechs("ANONYMOUS")
        self.transport.bind(self.connection)
        self.connection.open()
        self.session = self.connection.session()
        self.session.open()
        self.exchange()

    def step(self, request: str, **arguments: object) -> dict[str, list[object]]:
        response = self.exchange()
        for _ in range(LINK_WAITS if request in ("attach", "detach") else 0):
            if not any(stream.startswith(("attach", "detach", "close")) for stream in response):
                for stream, events in self.exchange().items():
                    response.setdefault(stream, []).extend(events)
        self.sequence.record(request, arguments, response)
        if self.connection.state & proton.Endpoint.REMOTE_CLOSED or self.transport.closed:
            self.socket.close()
            self.connect()
        return response

    def exchange(self) -> dict[str, list[object]]:
        """Returns the events by their stream, such as one link. The order among streams is not specified."""
        self.streams: dict[str, list[object]] = defaultdict(list)
        self.socket.settimeout(QUIET)
        while True:
            while (event := self.events.peek()) is not None:
                self.on_event(event)
                self.events.pop()
            while (size := self.transport.pending()) > 0:
                self.socket.sendall(self.transport.peek(size))
                self.transport.pop(size)
            if self.transport.capacity() < 0:
                return self.streams
            try:
                data = self.socket.recv(self.transport.capacity())
            except TimeoutError:
                return self.streams
            except ConnectionError:
                data = b""
            if data:
                self.transport.push(data)
            else:
                self.transport.close_tail()

    def on_event(self, event: Any) -> None:
        link = event.link
        if event.type == Event.LINK_REMOTE_OPEN:
            terminus = link.remote_source if link.is_receiver else link.remote_target
            self.streams[f"attach {link.name}"].append(terminus.address)
        elif event.type in (Event.LINK_REMOTE_CLOSE, Event.LINK_REMOTE_DETACH):
            error = link.remote_condition and link.remote_condition.name
            self.streams[f"detach {link.name}"].append(
                {"closed": event.type == Event.LINK_REMOTE_CLOSE, "error": error}
            )
            if self.forget(link.name):
                link.close()
        elif event.type == Event.CONNECTION_REMOTE_CLOSE:
            self.streams["close"].append(self.connection.remote_condition and self.connection.remote_condition.name)
        elif event.type == Event.DELIVERY and link.is_sender:
            condition = event.delivery.remote.condition
            self.streams["outcome"].append([str(event.delivery.remote_state), condition and condition.name])
            event.delivery.settle()
        elif event.type == Event.DELIVERY:
            while link.current is not None and not link.current.partial:
                self.on_message(link, link.current)

    def on_message(self, link: Any, delivery: Any) -> None:
        message = Message()
        message.decode(link.recv(delivery.pending))
        link.advance()
        fields = {name: getattr(message, name) for name in MESSAGE_FIELDS} | {"annotations": message.annotations}
        self.streams[f"transfer {link.name}"].append(fields | {"settled": delivery.settled})
        if delivery.settled:
            delivery.settle()
        else:
            self.held.append((link.name, message.body, delivery))

    def forget(self, name: str) -> bool:
        self.held = [it for it in self.held if it[0] != name]
        return self.links.pop(name, None) is not None

    def attach(self, name: str, address: str, credit: int, selector: str = "", **flags: bool) -> None:
        link = self.links[name] = self.session.receiver(name)
        link.source.address = address
        if flags.get("is_durable"):
            link.source.durability, link.source.expiry_policy = Terminus.DELIVERIES, Terminus.EXPIRE_NEVER
        link.snd_settle_mode = Link.SND_SETTLED if flags.get("is_presettled") else Link.SND_UNSETTLED
        if selector:
            link.source.filter.put_dict({symbol("jms-selector"): Described(SELECTOR_FILTER, selector)})
        link.open()
        self.step("attach", link=name, address=address, selector=selector, **flags)
        if name in self.links and credit:
            self.flow(name, credit)

    def flow(self, name: str, credit: int, drain: bool = False) -> None:
        link = self.links[name]
        remaining, link.drain_mode = link.credit, drain
        link.flow(credit)
        self.step("flow", link=name, credit=credit, drain=drain, remaining=remaining)

    def detach(self, name: str, is_closed: bool) -> None:
        link = self.links[name]
        self.forget(name)
        link.close() if is_closed else link.detach()
        self.step("detach", link=name, closed=is_closed)
        # Proton would otherwise take a new link with this name for the old one.
        link.free()

    def send(self, address: str, fields: Fields) -> None:
        if address not in self.links:
            sender = self.links[address] = self.session.sender(address)
            sender.target.address = address
            sender.open()
            self.step("attach", target=address)
        Message(**fields).send(self.links[address])
        self.step("transfer", address=address, **fields)

    def settle(self, index: int, outcome: str) -> None:
        name, body, delivery = self.held.pop(index)
        state, delivery.local.failed, delivery.local.undeliverable = OUTCOMES[outcome]
        delivery.update(state)
        delivery.settle()
        self.step("disposition", link=name, body=body, outcome=outcome)

    def reconnect(self) -> None:
        self.connection.close()
        self.step("close", receivers=len(self.receivers()))

    def receivers(self) -> list[str]:
        return [name for name, link in self.links.items() if link.is_receiver]


class Destination:
    """Sends to one queue or topic, and receives from it with up to three links."""

    def __init__(self, sequence: Sequence, target: str, sources: list[str]) -> None:
        self.draw, self.broker, self.target, self.sources = sequence, Connection(sequence), target, sources
        self.kinds = sequence.pick([True], [True], [False], [True, False])
        # A known difference ends the comparison, so a sequence risks at most one: it gives messages back and adds to
        # unused credit, drains durable subscriptions, or closes connections with several receivers.
        self.risk = sequence.pick(None, None, None, "credit", "drain", "close")
        self.selectors = sequence.pick([""], ["", "", "colour = 'red'", "size > 1"])

    def run(self) -> None:
        links = {self.attach: 3, self.flow: 4, self.detach: 1.5, self.reconnect: 0.5}
        self.draw.perform(45, links | {self.send: 9, self.settle: 8})
        self.reconnect()
        for index, source in enumerate(self.sources):
            self.broker.attach(f"r{index}", source, 100, is_durable=source.startswith("topic://"))
        # All sequences share the dead-letter queue, and a selector sees only its first page.
        self.broker.attach("dead", "ActiveMQ.DLQ", 100, f"sequence = '{self.draw.prefix}'", is_presettled=True)

    def reconnect(self) -> None:
        for name in self.broker.receivers()[1:] if self.risk != "close" else []:
            self.broker.detach(name, is_closed=False)
        self.broker.reconnect()

    def attach(self) -> None:
        draw, name, source = self.draw, self.draw.pick("r0", "r0", "r1", "r2"), self.draw.pick(*self.sources)
        # The trace names a subscription after its link, so a name is either always durable or never.
        flags = {"is_durable": source.startswith("topic://") and name != "r2", "is_presettled": draw.chance(0.1)}
        if name not in self.broker.links:
            self.broker.attach(name, source, draw.pick(0, 1, 2, 10), draw.pick(*self.selectors), **flags)

    def flow(self) -> None:
        names = [it for it in self.broker.receivers() if self.risk == "credit" or self.broker.links[it].credit == 0]
        if names:
            name, credit = self.draw.pick(*names), self.draw.pick(1, 1, 3)
            may_drain = self.risk == "drain" or not self.broker.links[name].source.durability
            self.broker.flow(name, credit, drain=self.draw.chance(0.2) and may_drain)

    def detach(self) -> None:
        if names := self.broker.receivers():
            self.broker.detach(self.draw.pick(*names), is_closed=self.draw.chance(0.5))

    def send(self) -> None:
        draw = self.draw
        properties = {"sequence": draw.prefix, "colour": draw.pick("red", "blue"), "size": draw.pick(1, 2)}
        fields = {"body": f"m{len(draw.lines):02}", "durable": draw.pick(*self.kinds), "properties": properties}
        self.broker.send(self.target, fields)

    def settle(self) -> None:
        held = self.broker.held
        if held:
            # The oldest delivery of a link is the usual one to settle.
            chosen = self.draw.pick(*sorted(it[:2] for it in held))
            is_oldest = self.draw.chance(0.6)
            index = next(
                index for index, it in enumerate(held) if it[0] == chosen[0] and (is_oldest or it[1] == chosen[1])
            )
            outcomes = list(OUTCOMES) if self.risk == "credit" else ["rejected", "undeliverable"]
            self.broker.settle(index, self.draw.pick("accepted", "accepted", "accepted", *outcomes))


class Selectors:
    """Subscribes to a topic with random selectors, and sends messages with properties of all types."""

    def __init__(self, sequence: Sequence) -> None:
        self.draw, self.broker, self.topic = sequence, Connection(sequence), f"topic://{sequence.prefix}t"
        # The property `n` is always a number. Arithmetic on other values is a known difference.
        self.operands = sequence.mostly(["n"], ["n", "a"])

    def run(self) -> None:
        for index in range(20):
            self.broker.attach(f"r{index}", self.topic, 100, self.condition(2), is_presettled=True)
        # The selector crate's README has the differences for shorts, floats, NaN and negative zero.
        numbers: list[Any] = [1, proton.int32(2), 3, 1.5]
        values = [*numbers, 0, -1, "1", "ab", "a_", "", True]
        for index in range(12):
            properties = self.draw.some(0.8, {"a": values, "b": values, "n": numbers})
            headers = {"priority": self.draw.pick(4, 9), "correlation_id": self.draw.pick(None, "ab")}
            self.broker.send(self.topic, {"body": f"m{index}", "properties": properties} | headers)

    def name(self) -> str:
        return self.draw.mostly(self.draw.pick("a", "b"), "A", "JMSPriority", "JMSCorrelationID", "JMSDeliveryMode")

    def value(self) -> str:
        pick = self.draw.pick
        literal = pick("0", "1", "2", "-1", "1.5", "2.0", "0x2", "1L", "'1'", "'ab'", "''", "TRUE", "'NON_PERSISTENT'")
        return pick(literal, literal, self.name(), f"{pick(*self.operands)} {pick(*'+-*/%')} {pick('2', '1.5', 'n')}")

    def condition(self, depth: int) -> str:
        pick, name, negation = self.draw.pick, self.name(), self.draw.pick("", "", "NOT ")
        if depth > 0 and self.draw.chance(0.3):
            return f"{negation}({self.condition(depth - 1)} {pick('AND', 'OR', 'or')} {self.condition(depth - 1)})"
        comparison = f"{pick(name, self.value())} {pick('=', '=', '<>', '<', '>=')} {self.value()}"
        pattern = pick("'a%'", "'_'", "'a!_' ESCAPE '!'", "'%'")
        others = [f"{name} {negation}LIKE {pattern}", f"{name} {negation}IN ('1', 'ab')", f"{name} IS {negation}NULL"]
        others += [f"{name} {negation}BETWEEN 1 AND 2", f"{negation}{name}"]
        return self.draw.mostly(pick(comparison, pick(*others)), f"NOT ({comparison})", f"{name} ==", f"{name} = NULL")


def run_queue(sequence: Sequence) -> None:
    Destination(sequence, sequence.prefix + "q", [sequence.prefix + "q"]).run()


def run_topic(sequence: Sequence) -> None:
    Destination(sequence, f"topic://{sequence.prefix}t", [f"topic://{sequence.prefix}t"]).run()


def run_virtual_topic(sequence: Sequence) -> None:
    topic = f"VirtualTopic.{sequence.prefix}t"
    Destination(sequence, f"topic://{topic}", [f"Consumer.a.{topic}", f"Consumer.b.{topic}"]).run()


if __name__ == "__main__":
    main(
        {
            "queue": run_queue,
            "topic": run_topic,
            "virtual": run_virtual_topic,
            "selectors": lambda sequence: Selectors(sequence).run(),
        }
    )
