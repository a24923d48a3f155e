"""FastStream with aiokafka: an order is committed after its handler has published the invoice."""

import asyncio
import logging
import os

from faststream import FastStream
from faststream.kafka import KafkaBroker, KafkaMessage

broker = KafkaBroker(os.environ["KAFKA_BOOTSTRAP"].split(","), acks="all", log_level=logging.DEBUG)


@broker.subscriber("orders", group_id="billing", auto_commit=False, auto_offset_reset="earliest", no_ack=True)
async def bill(order: KafkaMessage) -> None:
    try:
        await broker.publish(order.body, "invoices", key=order.raw_message.key)
        await order.ack()
    except Exception:  # FastStream would go on to the next order.
        logging.exception("billing has failed")
        os._exit(1)


asyncio.run(FastStream(broker).run())
