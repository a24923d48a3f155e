"""Reads partition 0 of `orders` from a single broker as the only member of the group `mail`, and commits after each fetch.

Some checks apply only to programs. This one speaks Kafka's protocol itself, so that the suite installs no library. It exits at the first error of a fetch.
"""

import io
import socket
import struct
import sys
import time

FETCH, OFFSET_COMMIT, FIND_COORDINATOR, JOIN_GROUP, SYNC_GROUP = 1, 8, 10, 11, 14


def string(text: bytes) -> bytes:
    return struct.pack(">h", len(text)) + text


def blob(content: bytes) -> bytes:
    return struct.pack(">i", len(content)) + content


def read_int(source: io.BufferedIOBase, size: int) -> int:
    return int.from_bytes(source.read(size), signed=True)


def read_string(source: io.BytesIO) -> bytes:
    return source.read(max(read_int(source, 2), 0))


GROUP = string(b"mail")
ONE = struct.pack(">i", 1)
TOPICS = ONE + string(b"orders")
PARTITION = TOPICS + ONE + struct.pack(">i", 0)
NO_USER_DATA = blob(b"")


class Reader:
    def __init__(self, address: str) -> None:
        host, port = address.split(":")
        self.stream = socket.create_connection((host, int(port))).makefile("rwb")

    def call(self, api: int, version: int, body: bytes) -> io.BytesIO:
        """Sends a request, and returns the response without its header."""
        self.stream.write(blob(struct.pack(">hhi", api, version, 0) + string(b"reader") + body))
        self.stream.flush()
        return io.BytesIO(self.stream.read(read_int(self.stream, 4))[4:])

    def join(self) -> bytes:
        """Joins the group, and returns the fields that identify the member in a request."""
        protocols = string(b"consumer") + ONE + string(b"range") + blob(b"\0\0" + TOPICS + NO_USER_DATA)
        while True:
            self.call(FIND_COORDINATOR, 0, GROUP)
            joined = self.call(JOIN_GROUP, 2, GROUP + struct.pack(">ii", 10_000, 10_000) + string(b"") + protocols)
            _throttle, error, generation = struct.unpack(">ihi", joined.read(10))
            if not error:
                break
            time.sleep(0.5)
        _protocol, _leader, member_id = (read_string(joined) for _ in range(3))
        member = GROUP + struct.pack(">i", generation) + string(member_id)
        self.call(SYNC_GROUP, 0, member + ONE + string(member_id) + blob(b"\0\0" + PARTITION + NO_USER_DATA))
        return member

    def fetch(self, position: int) -> int:
        """Fetches from `position`, and returns the next one. The topic has no gaps, so the records are counted."""
        limits = struct.pack(">iiiib", -1, 500, 1, 1 << 20, 0)
        fetched = self.call(FETCH, 4, limits + PARTITION + struct.pack(">qi", position, 1 << 20))
        fetched.read(4 + len(PARTITION))
        error, _high_watermark, _last_stable, _aborted, _size = struct.unpack(">hqqii", fetched.read(26))
        if error:
            sys.exit(f"error: the fetch of offset {position} failed with code {error}")
        while header := fetched.read(61):
            base_offset, length, count = struct.unpack(">qi45xi", header)
            fetched.read(length - 49)
            position = max(position, base_offset) + count
        return position

    def run(self) -> None:
        member, position = self.join(), 0
        while True:
            position = self.fetch(position)
            self.call(OFFSET_COMMIT, 2, member + struct.pack(">q", -1) + PARTITION + struct.pack(">q", position) + string(b""))
            time.sleep(1)


if __name__ == "__main__":
    Reader(sys.argv[1]).run()
