"""Records the test data of this crate: samples from pika's encoder, and conversations with a real RabbitMQ.

    pip install pika==1.5.2
    python record.py PORT

PORT belongs to a RabbitMQ on 127.0.0.1 with default settings. Each line of conversations.txt is `# CASE`, `> HEX` for a frame to the
broker, `< SECONDS HEX` for one from it, or `< SECONDS closed`. SECONDS count from the client's last frame.
"""

from __future__ import annotations

import inspect
import socket
import struct
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from pika import amqp_object, data, frame, spec
from pika.spec import Basic, Channel, Confirm, Connection, Tx

HERE = Path(__file__).parent
HEADER = b"AMQP\x00\x00\x09\x01"
CAPABILITIES = {"capabilities": {"authentication_failure_close": True}}
TABLES = {"arguments", "server_properties", "client_properties"}
LONG_STRINGS = {"mechanisms", "locales", "response", "challenge", "new_secret", "channel_id"}
NUMBERS = set(
    "version_major version_minor channel_max frame_max heartbeat reply_code class_id method_id ticket message_count "
    "consumer_count prefetch_size prefetch_count delivery_tag".split()
)
BITS = set(
    "insist active passive durable auto_delete internal nowait if_unused if_empty exclusive global_qos no_local no_ack "
    "mandatory immediate redelivered multiple requeue".split()
)


def samples() -> str:
    """Encodes each method twice, with complementary bits, and lists its fields in wire order."""
    lines = []
    for _, kind in sorted(spec.methods.items()):
        if kind.NAME.startswith("Access"):
            continue
        for parity in (0, 1):
            values: dict[str, object] = {}
            for index, name in enumerate(inspect.signature(kind).parameters):
                if name in TABLES:
                    values[name] = {"key": True}
                elif name in BITS:
                    values[name] = index % 2 == parity
                else:
                    values[name] = index + 1 if name in NUMBERS else name
            fields = [f"{name}={'key' if name in TABLES else str(value).lower()}" for name, value in values.items()]
            lines.append(" ".join([method(1, kind(**values)).hex(), kind.NAME.replace(".", ""), *fields]))
    return "".join(f"{line}\n" for line in dict.fromkeys(lines))


def properties() -> str:
    """Encodes a content header with every property; each text is the property's name."""
    texts = "content_type content_encoding correlation_id reply_to expiration message_id type user_id app_id cluster_id"
    numbers = {"delivery_mode": 2, "priority": 5, "timestamp": 1_700_000_000}
    return header(4, headers={"key": True}, **numbers, **{name: name for name in texts.split()}).hex() + "\n"


def method(channel: int, body: amqp_object.Method) -> bytes:
    return bytes(frame.Method(channel, body).marshal())


def raw(kind: int, channel: int, payload: bytes, end: int = 0xCE) -> bytes:
    return struct.pack(">BHI", kind, channel, len(payload)) + payload + bytes([end])


def header(size: int, **properties: object) -> bytes:
    return bytes(frame.Header(1, size, spec.BasicProperties(**properties)).marshal())


def login(mechanism: str = "PLAIN", response: bytes = b"\0guest\0guest", properties: object = CAPABILITIES) -> list[bytes]:
    return [HEADER, method(0, Connection.StartOk(properties, mechanism, response))]


def tuned(channel_max: int = 2047, frame_max: int = 8192, heartbeat: int = 0) -> list[bytes]:
    return [*login(), method(0, Connection.TuneOk(channel_max, frame_max, heartbeat))]


def amqplain() -> bytes:
    pieces: list[bytes] = []
    data.encode_table(pieces, {"LOGIN": "guest", "PASSWORD": "guest"})
    return b"".join(pieces)[4:]


OPEN = method(0, Connection.Open("/"))
CLOSE = method(0, Connection.Close(200, "bye", 0, 0))
CLOSE_OK = method(0, Connection.CloseOk())
OPEN_1 = method(1, Channel.Open())
PUBLISH = method(1, Basic.Publish(routing_key="no-such-queue"))
MESSAGE = [PUBLISH, header(4, delivery_mode=2), raw(3, 1, b"ab"), raw(3, 1, b"cd")]


def on_channel(*frames: bytes | amqp_object.Method) -> list[bytes]:
    return [*tuned(), OPEN, OPEN_1, *(it if isinstance(it, bytes) else method(1, it) for it in frames)]


CASES = {
    "open and close": on_channel(Channel.Close(200, "bye", 0, 0), OPEN_1, CLOSE),
    "unknown protocol version": [b"AMQP\x00\x00\x09\x02"],
    "another protocol": [b"GET / HT"],
    "silence after the protocol header": [HEADER],
    "wrong password": login(response=b"\0guest\0wrong"),
    "wrong password without the capability": login(response=b"\0guest\0wrong", properties={}),
    "malformed PLAIN response": login(response=b"guest"),
    "AMQPLAIN": [*login("AMQPLAIN", amqplain()), tuned()[-1], OPEN, CLOSE],
    "ANONYMOUS": [*login("ANONYMOUS", b""), tuned()[-1], OPEN, CLOSE],
    "unknown mechanism": login("GSSAPI"),
    "open before tune-ok": [*login(), OPEN],
    "channel before open": [*tuned(), OPEN_1],
    "close during the handshake": [*login(), CLOSE],
    "unknown virtual host": [*tuned(), method(0, Connection.Open("missing")), CLOSE_OK],
    "frame_max too small": tuned(frame_max=4096),
    "frame_max too large": tuned(frame_max=131073),
    "frame_max unlimited": tuned(frame_max=0),
    "channel_max too large": tuned(channel_max=2048),
    "channel_max unlimited": tuned(channel_max=0),
    "too many channels": [*tuned(channel_max=1), OPEN, OPEN_1, method(2, Channel.Open()), CLOSE_OK],
    "channel number above channel_max": [*tuned(), OPEN, method(2048, Channel.Open()), CLOSE],
    "missed heartbeats": [*tuned(heartbeat=2), OPEN],
    "no close-ok": on_channel(OPEN_1),
    "channel opened twice": on_channel(OPEN_1, CLOSE_OK),
    "both sides close the connection": on_channel(OPEN_1, CLOSE, CLOSE_OK),
    "channel not open": [*tuned(), OPEN, method(1, Basic.Qos()), CLOSE_OK],
    "second connection.open": on_channel(OPEN, CLOSE_OK),
    "connection method on a channel": on_channel(Connection.Open("/"), CLOSE_OK),
    "channel method on channel 0": on_channel(method(0, Basic.Qos()), CLOSE_OK),
    "server's method from a client": on_channel(Basic.QosOk(), CLOSE_OK),
    "heartbeat": on_channel(raw(8, 0, b""), CLOSE),
    "heartbeat on a channel": on_channel(raw(8, 1, b""), CLOSE_OK),
    "content on channel 0": on_channel(raw(3, 0, b"ab"), CLOSE_OK),
    "frame too large": on_channel(PUBLISH, header(9000), raw(3, 1, b"x" * 9000)),
    "wrong frame end": on_channel(raw(8, 0, b"", end=0)),
    "unknown frame type": on_channel(raw(7, 1, b"ab"), CLOSE_OK),
    "unknown method": on_channel(raw(1, 1, struct.pack(">HH", 60, 99)), CLOSE_OK),
    "truncated method": on_channel(raw(1, 1, struct.pack(">HHB", 60, 10, 0)), CLOSE_OK),
    "method instead of a content header": on_channel(PUBLISH, PUBLISH, CLOSE_OK),
    "method instead of a content body": on_channel(PUBLISH, header(4), PUBLISH, CLOSE_OK),
    "content header without a method": on_channel(header(4), CLOSE_OK),
    "content header of another class": on_channel(PUBLISH, raw(2, 1, struct.pack(">HHQH", 50, 0, 0, 0)), CLOSE_OK),
    "truncated content header": on_channel(PUBLISH, raw(2, 1, b"ab"), CLOSE_OK),
    "truncated properties": on_channel(PUBLISH, raw(2, 1, struct.pack(">HHQH", 60, 0, 0, 0x8000)), CLOSE_OK),
    "long binary payload in an error": on_channel(raw(3, 0, b"\x01" * 40), CLOSE_OK),
    "long text payload in an error": on_channel(raw(3, 0, b'a"\n' * 20), CLOSE_OK),
    "content on a channel that is not open": on_channel(raw(3, 2, b"ab"), CLOSE_OK),
    "close-ok without close": on_channel(Channel.CloseOk(), CLOSE_OK),
    "bytes after a method": on_channel(raw(1, 1, struct.pack(">HHB", 90, 10, 0)), CLOSE_OK),
    "update-secret": on_channel(method(0, Connection.UpdateSecret("guest", "renewal")), CLOSE),
    "silence after tune-ok": tuned(),
    "confirms": on_channel(Confirm.Select(), *MESSAGE, PUBLISH, header(0), CLOSE),
    "unknown delivery tag": on_channel(Basic.Ack(7), Basic.Qos(), Channel.CloseOk(), OPEN_1, CLOSE),
    "ack of everything when nothing is unacknowledged": on_channel(Basic.Ack(0, True), Basic.Qos(), CLOSE),
    "both sides close the channel": on_channel(Basic.Ack(7), Channel.Close(200, "bye", 0, 0), Channel.CloseOk(), OPEN_1, CLOSE),
    "confirms, then transactions": on_channel(Confirm.Select(), Tx.Select(), CLOSE),
    "transactions, then confirms": on_channel(Tx.Select(), Confirm.Select(), CLOSE),
    "commit without select": on_channel(Tx.Commit(), CLOSE),
    "prefetch by size": on_channel(Basic.Qos(prefetch_size=1000), CLOSE_OK),
    "recover without requeue": on_channel(Basic.Recover(False), CLOSE_OK),
    "flow": on_channel(Channel.Flow(True), Channel.Flow(False), CLOSE_OK),
    "immediate": on_channel(Basic.Publish(immediate=True), header(0), CLOSE_OK),
}


def converse(port: int, name: str) -> str:
    """Sends each frame of a case and records the responses, and at the end waits until the broker closes the socket."""
    lines, frames = [f"# {name}"], CASES[name]
    with socket.create_connection(("127.0.0.1", port)) as connection:
        for index, sent in enumerate(frames):
            connection.sendall(sent)
            lines.append(f"> {sent.hex()}")
            began = time.monotonic()
            connection.settimeout(45 if index == len(frames) - 1 else 0.7)
            while True:
                try:
                    start = connection.recv(8, socket.MSG_WAITALL)
                except TimeoutError:
                    break
                except ConnectionResetError:
                    start = b""
                seconds = f"{time.monotonic() - began:.1f}"
                if not start:
                    return "\n".join([*lines, f"< {seconds} closed\n"])
                rest = 0 if start.startswith(b"AMQP") else struct.unpack(">I", start[3:7])[0]
                lines.append(f"< {seconds} {(start + (connection.recv(rest, socket.MSG_WAITALL) if rest else b'')).hex()}")
    raise TimeoutError(f"{name}: the broker did not close the socket")


if __name__ == "__main__":
    (HERE / "methods.txt").write_text(samples())
    (HERE / "properties.txt").write_text(properties())
    with ThreadPoolExecutor(24) as pool:
        conversations = pool.map(lambda name: converse(int(sys.argv[1]), name), CASES)
    (HERE / "conversations.txt").write_text("".join(conversations))
