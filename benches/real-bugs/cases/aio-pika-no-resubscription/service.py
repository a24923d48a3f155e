"""aio-pika with a robust connection: acknowledges an order after the confirm of its invoice."""

import asyncio
import logging
import os

import aio_pika
from aio_pika.abc import AbstractIncomingMessage


async def main() -> None:
    connection = await aio_pika.connect_robust(os.environ["AMQP_URL"], timeout=30)
    channel = await connection.channel()
    await channel.set_qos(prefetch_count=10)
    orders = await channel.declare_queue("orders", durable=True, arguments={"x-queue-type": "quorum"})

    async def bill(order: AbstractIncomingMessage) -> None:
        async with order.process(requeue=True):
            invoice = aio_pika.Message(order.body, delivery_mode=aio_pika.DeliveryMode.PERSISTENT)
            await channel.default_exchange.publish(invoice, "invoices")

    await orders.consume(bill)
    await asyncio.Future()


logging.basicConfig(level=logging.WARNING)
asyncio.run(main())
