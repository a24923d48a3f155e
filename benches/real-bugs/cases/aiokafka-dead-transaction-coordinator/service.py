"""aiokafka: writes invoices and the offsets of their orders in one transaction."""

import asyncio
import logging
import os
import socket

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer


async def bill() -> None:
    servers = os.environ["KAFKA_BOOTSTRAP"].split(",")
    invoices = AIOKafkaProducer(bootstrap_servers=servers, transactional_id=f"billing-{socket.gethostname()}")
    orders = AIOKafkaConsumer(
        "orders",
        bootstrap_servers=servers,
        group_id="billing",
        enable_auto_commit=False,
        auto_offset_reset="earliest",
        isolation_level="read_committed",
    )
    await invoices.start()
    await orders.start()
    while True:
        if batch := await orders.getmany(timeout_ms=1000):
            async with invoices.transaction():
                sent = [await invoices.send("invoices", order.value, order.key) for records in batch.values() for order in records]
                await asyncio.gather(*sent)
                offsets = {partition: records[-1].offset + 1 for partition, records in batch.items()}
                await invoices.send_offsets_to_transaction(offsets, "billing")


async def main() -> None:
    try:
        await bill()
    except Exception:
        logging.exception("billing has failed")
        os._exit(1)


logging.basicConfig(level=logging.WARNING)
asyncio.run(main())
