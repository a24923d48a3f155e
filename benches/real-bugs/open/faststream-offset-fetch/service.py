"""FastStream with confluent-kafka: copies each order, and commits it after that."""

import asyncio
import os

from faststream import AckPolicy, FastStream
from faststream.confluent import KafkaBroker, KafkaMessage

broker = KafkaBroker(os.environ["KAFKA_BOOTSTRAP"].split(","), acks="all")


@broker.subscriber("orders", group_id="billing", ack_policy=AckPolicy.NACK_ON_ERROR, auto_offset_reset="earliest")
async def bill(message: KafkaMessage) -> None:
    await broker.publish(message.body, "invoices", key=message.raw_message.key())


asyncio.run(FastStream(broker).run())
