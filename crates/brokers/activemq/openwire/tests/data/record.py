"""record.py PORT BROKER_PORT: forwards loopback connections to a broker, and prints one frame of each form.

A line has the sender and the frame in hexadecimal. frames.txt has the frames of the JMS sequences in
tests/external/originals/sequences with ActiveMQ 6.3.3, whose connector had `CONNECTOR_OPTIONS`.
"""

import asyncio
import re
import sys

MAX_LENGTH = 1200
FRAMES_OF_A_TYPE = 4
forms: dict[tuple[str, int], set[bytes]] = {}


async def forward(sender: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while True:
            prefix = await reader.readexactly(4)
            frame = prefix + await reader.readexactly(int.from_bytes(prefix))
            writer.write(frame)
            # The form of a frame is its small bytes, which are mostly flags and types, without ids and numbers.
            form = re.sub(rb"\x01\x00.[ -~]+|[^\x01-\x06\x17-\x1d]", b"", frame[9:], flags=re.DOTALL)
            seen = forms.setdefault((sender, frame[4]), set())
            if len(frame) <= MAX_LENGTH and form not in seen and len(seen) < FRAMES_OF_A_TYPE:
                seen.add(form)
                print(sender, frame.hex(), flush=True)
    except (asyncio.IncompleteReadError, ConnectionError):
        writer.close()


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    from_broker, to_broker = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
    await asyncio.gather(forward("client", reader, to_broker), forward("broker", from_broker, writer))


async def main() -> None:
    await (await asyncio.start_server(serve, "127.0.0.1", int(sys.argv[1]))).serve_forever()


asyncio.run(main())
