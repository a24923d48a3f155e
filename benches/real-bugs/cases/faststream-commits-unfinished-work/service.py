"""FastStream with confluent-kafka: an order is committed after its handler has stored the invoice."""

import asyncio
import os

from confluent_kafka import KafkaError, Message, Producer
from faststream import FastStream
from faststream.confluent import KafkaBroker
from faststream.confluent.annotations import KafkaMessage

servers = os.environ["KAFKA_BOOTSTRAP"]
broker = KafkaBroker(servers.split(","), logger=None)
# In these releases, `broker.publish` does not wait for the acknowledgement.
invoices = Producer({"bootstrap.servers": servers})


def exit_on_error(error: KafkaError | Exception | None, _: Message) -> None:
    if error:
        print("cannot send:", error, flush=True)
        os._exit(1)


@broker.subscriber("orders", group_id="billing", auto_commit=False, auto_offset_reset="earliest")
async def bill(message: KafkaMessage) -> None:
    order = message.raw_message
    await asyncio.sleep(0.05)  # The work of billing.
    try:
        invoices.produce("invoices", order.value(), order.key(), on_delivery=exit_on_error)
        await asyncio.to_thread(invoices.flush)
    except Exception as error:  # FastStream would go on to the next order.
        exit_on_error(error, order)


asyncio.run(FastStream(broker).run())
