"""client.py HOST:PORT [MANAGEMENT_URL]: prints what the policies of definitions.json do, one line for each case.

With the URL of the management API, it also changes policies while queues have messages.
"""

import base64
import itertools
import json
import sys
import time
import urllib.request

import pika
from pika.adapters.blocking_connection import BlockingChannel
from pika.exceptions import AMQPChannelError, AMQPConnectionError, NackError

OPERATOR = ("operator", "operator-test-password")
SHOP = ("shop-app", "shop-test-password")
TYPES = ("classic", "quorum")
IDS = itertools.count()
Arguments = dict[str, int | str]


def connect(vhost: str = "/", login: tuple[str, str] = OPERATOR) -> BlockingChannel:
    host, port = sys.argv[1].split(",")[0].rsplit(":", 1)
    parameters = pika.ConnectionParameters(host, int(port), vhost, pika.PlainCredentials(*login))
    channel = pika.BlockingConnection(parameters).channel()
    channel.confirm_delivery()
    return channel


def declare(channel: BlockingChannel, name: str, kind: str, arguments: Arguments | None = None) -> str:
    channel.queue_declare(name, durable=True, arguments={"x-queue-type": kind, **(arguments or {})})
    return name


def publish(channel: BlockingChannel, key: str, count: int, exchange: str = "") -> list[int]:
    """Publishes the numbers from 1, and returns those that were nacked."""
    nacked = []
    for number in range(1, count + 1):
        try:
            channel.basic_publish(exchange, key, str(number).encode(), pika.BasicProperties(message_id=str(next(IDS))))
        except NackError:
            nacked.append(number)
        # A quorum queue tells a publisher that it is full after the confirm.
        time.sleep(0.02)
    return nacked


def drain(channel: BlockingChannel, queue: str) -> list[str]:
    """The bodies, each with the reason and the routing key if it is a dead letter."""
    bodies = []
    while (got := channel.basic_get(queue, auto_ack=True))[0]:
        reason = (got[1].headers or {}).get("x-first-death-reason")
        bodies.append(got[2].decode() + (f":{reason}:{got[0].routing_key}" if reason else ""))
    return bodies


def report(channel: BlockingChannel, queue: str, detail: str, wait: float = 0.2) -> None:
    time.sleep(wait)
    print(f"{queue}: {detail}, left {drain(channel, queue)}, dead {drain(channel, 'dead')}")


def fill(channel: BlockingChannel, queue: str, count: int = 6, wait: float = 0.2) -> None:
    report(channel, queue, f"nacked {publish(channel, queue, count)}", wait)


def requeue(channel: BlockingChannel, queue: str) -> None:
    publish(channel, queue, 1)
    deliveries = 0
    while deliveries < 6 and (got := channel.basic_get(queue))[0]:
        deliveries += 1
        channel.basic_reject(got[0].delivery_tag, requeue=True)
        time.sleep(0.1)
    report(channel, queue, f"{deliveries} deliveries")


def limits(channel: BlockingChannel, kind: str) -> None:
    """Queues of the file, and queues that are declared later, with and without arguments of their own."""
    fill(channel, f"ttl.{kind}", 2, wait=1)
    fill(channel, f"cap.{kind}")
    cases: list[tuple[str, Arguments]] = [
        ("cap.{}.new", {}),
        ("cap.{}.lower", {"x-max-length": 1}),
        ("cap.{}.higher", {"x-max-length": 5}),
        ("cap.{}.own-exchange", {"x-dead-letter-exchange": "amq.fanout"}),
        ("cap.{}.own-overflow", {"x-overflow": "reject-publish"}),
        ("cap.{}.limited", {}),
        ("cap.{}.loose", {}),
        ("plain.{}.limited", {"x-max-length": 4}),
        ("bytes.{}", {}),
        ("reject.{}", {}),
        ("reject.{}.own-overflow", {"x-overflow": "drop-head"}),
        ("reject-dlx.{}", {}),
        ("typed.{}", {}),
        ("poison.{}.full", {}),
    ]
    for name, arguments in cases:
        fill(channel, declare(channel, name.format(kind), kind, arguments))
    fill(channel, declare(channel, f"cap.vip{TYPES.index(kind)}", kind))
    fill(channel, declare(channel, f"ttl.{kind}.higher", kind, {"x-message-ttl": 60_000}), 2, wait=1)
    fill(channel, declare(channel, f"ttl.{kind}.own-key", kind, {"x-dead-letter-exchange": "dlx"}), 2, wait=1)
    fill(channel, declare(channel, f"safe.{kind}", kind), 2, wait=1)


def errors(kind: str) -> None:
    for label, arguments in (("no arguments", {}), ("the policy's value", {"x-max-length": 3})):
        try:
            print(f"redeclaration of {declare(connect(), f'cap.{kind}.new', kind, dict(arguments))} with {label}: ok")
        except AMQPChannelError as error:
            print(f"redeclaration with {label}: {error}")
    channel = connect()
    slow = declare(channel, f"slow.{kind}", kind)
    publish(channel, slow, 1)
    idle = declare(channel, f"idle.{kind}", kind)
    try:
        for _ in channel.consume(slow, inactivity_timeout=8):
            channel.connection.sleep(7)
            channel.queue_declare(slow, passive=True)
            print(f"{slow}: no timeout")
            break
    except AMQPChannelError:
        print(f"{slow}: the channel is closed")
    # RabbitMQ checks the expiry of a quorum queue every five seconds.
    time.sleep(10)
    try:
        connect().queue_declare(idle, passive=True)
        print(f"{idle}: exists")
    except AMQPChannelError as error:
        print(f"{idle}: {error}")


def virtual_hosts() -> None:
    shop, billing = connect("shop", SHOP), connect("billing")
    fill(shop, "cap.classic")
    publish(shop, "new", 4, "carts")
    report(shop, "carts", "through its exchange")
    requeue(billing, "invoices")
    billing.queue_declare("invoices.untyped", durable=True)
    requeue(billing, "invoices.untyped")
    for label, vhost, login in (("wrong password", "shop", (SHOP[0], "x")), ("no permission", "billing", SHOP)):
        try:
            connect(vhost, login)
            print(f"{label}: connected")
        except AMQPConnectionError as error:
            print(f"{label}: {type(error).__name__}")


def changes(channel: BlockingChannel, kind: str) -> None:
    def call(method: str, definition: Arguments | None) -> None:
        body = json.dumps({"pattern": "^changed", "definition": definition}).encode() if definition else None
        login = base64.b64encode(":".join(OPERATOR).encode()).decode()
        headers = {"authorization": f"Basic {login}", "content-type": "application/json"}
        url = f"{sys.argv[2]}/api/policies/%2F/p"
        urllib.request.urlopen(urllib.request.Request(url, body, headers, method=method))
        time.sleep(0.5)

    queue = declare(channel, f"changed.{kind}", kind)
    definitions: list[Arguments] = [{"max-length": 2}, {"message-ttl": 100}]
    for definition in definitions:
        publish(channel, queue, 5)
        call("PUT", {**definition, "dead-letter-exchange": "dlx"})
        report(channel, queue, f"{definition} set on waiting messages")
        fill(channel, queue, 3, wait=1)
        call("DELETE", None)
    fill(channel, queue)


def main() -> None:
    channel = connect()
    channel.queue_bind(declare(channel, "other", "classic"), "amq.fanout")
    for kind in TYPES:
        limits(channel, kind)
    requeue(channel, "poison.quorum")
    for name, limit in (("lower", 1), ("higher", 4), ("none", -1)):
        requeue(channel, declare(channel, f"poison.{name}", "quorum", {"x-delivery-limit": limit}))
    for exchange, key in (("orders", "order.new"), ("orders", "other"), ("amq.direct", "k"), ("own-alternate", "k")):
        publish(channel, key, 1, exchange)
        report(channel, "mail", f"{exchange} with {key}")
    report(channel, "other", "through amq.fanout")
    for kind in TYPES:
        errors(kind)
    virtual_hosts()
    for kind in TYPES if len(sys.argv) > 2 else ():
        changes(connect(), kind)
    print("done")


main()
