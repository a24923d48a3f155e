"""Creates, writes or reads a stream of JetStream."""

import asyncio
import itertools
import sys

import nats


async def main(action: str, url: str) -> None:
    stream = (await nats.connect(url, reconnect_time_wait=0.2)).jetstream(timeout=1)
    if action == "create":
        await stream.add_stream(name="orders", subjects=["orders"])
    elif action == "read":
        for sequence in range(1, (await stream.stream_info("orders")).state.last_seq + 1):
            print(((await stream.get_msg("orders", sequence)).data or b"").decode())
    else:
        for number in itertools.count(1):
            try:
                await stream.publish("orders", str(number).encode())
                print("acknowledged", number)
            except nats.errors.Error as error:
                print("failed", number, error)
            await asyncio.sleep(0.05)


asyncio.run(main(*sys.argv[1:]))
