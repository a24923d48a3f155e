"""Reads Avro and Protobuf with Confluent's deserializers, checks each field, and answers in the other format."""

import json
import os
import struct
from datetime import datetime
from decimal import Decimal

from confluent_kafka import Consumer, Message, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import IntegerDeserializer, MessageField, SerializationContext
from invoice_pb2 import Billing
from refund_pb2 import Reason, Refund

CREDIT = {"type": "record", "name": "Credit", "fields": [{"name": "refund", "type": ["null", "string"]}]}

registry = SchemaRegistryClient({"url": os.environ["REGISTRY"]})
read_order, read_refund = AvroDeserializer(registry), ProtobufDeserializer(Refund, {}, registry)
write_invoice, write_credit = ProtobufSerializer(Billing.Invoice, registry), AvroSerializer(registry, json.dumps(CREDIT))
# These two find the schemas of the built-in producers, and register none.
with open("order.avsc", encoding="utf-8") as file:
    write_order = AvroSerializer(registry, file.read(), conf={"auto.register.schemas": False})
write_refund = ProtobufSerializer(Refund, registry, {"auto.register.schemas": False})


def context(topic: str) -> SerializationContext:
    return SerializationContext(topic, MessageField.VALUE)


def assert_created_just_before(millis: int, message: Message) -> None:
    """The client sets a record's timestamp when it has the topic's metadata, for which only the first record waits."""
    assert 0 <= message.timestamp()[1] - millis <= (1000 if message.offset() == 0 else 1)


def invoice(message: Message) -> bytes:
    order, headers = read_order(message.value(), context("orders")), dict(message.headers())
    assert struct.unpack(">q", message.key()) == (order["number"],)
    assert headers["id"].decode() == str(order["id"]) and order["id"].version == 4
    assert datetime.fromisoformat(headers["at"].decode().replace("Z", "+00:00")) == order["placed"]
    assert_created_just_before(round(order["placed"].timestamp() * 1000), message)
    assert (order["total"], order["state"], order["coupon"]) == (Decimal("-12.50"), "PAID", None)
    assert order["weights"] == {"gross": 2.0, "net": 1.5}
    assert order["lines"] == [{"article": "čaj", "count": 2}, {"article": "cup", "count": None}]
    assert write_order(order, context("orders")) == message.value()
    return write_invoice(Billing.Invoice(order_id=str(order["id"]), reason=Reason(text="order")), context("invoices"))


def credit(message: Message) -> bytes:
    refund = read_refund(message.value(), context("refunds"))
    assert 0 <= IntegerDeserializer()(message.key()) < 64
    assert (refund.cents, list(refund.lines), refund.reasons["first"].text) == (-250, [1, 2], "late")
    assert_created_just_before(refund.requested.ToMilliseconds(), message)
    assert write_refund(refund, context("refunds")) == message.value()
    return write_credit({"refund": refund.refund_id}, context("credits"))


servers = {"bootstrap.servers": os.environ["KAFKA"]}
producer, consumer = Producer(servers), Consumer({**servers, "group.id": "billing", "auto.offset.reset": "earliest"})
consumer.subscribe(["orders", "refunds"])
while True:
    message = consumer.poll(1)
    if message is not None and not message.error():
        topic, convert = ("invoices", invoice) if message.topic() == "orders" else ("credits", credit)
        producer.produce(topic, convert(message))
        producer.flush()
