"""Replaces the responses in stomp.txt by those of a real ActiveMQ, which must be empty: `python3 record.py PORT`.

In that file, `a> COMMAND|name:value||body` is a frame that the connection `a` sends, and `a<` one that it then receives.
`{ack of BODY}` stands for that header of the latest message with this body. Headers are sorted, and `*` replaces the parts
that differ between runs. An empty line closes all connections.
"""

import re
import select
import socket
import sys
from pathlib import Path

PATH = Path(__file__).with_name("stomp.txt")
# The seconds of silence after which the broker has responded.
QUIET = 0.3


def normalise(frame: str) -> str:
    head, _, body = frame.lstrip("\n").partition("\n\n")
    command, *headers = head.split("\n")
    headers = [re.sub(r"ID(:|\\c).*", "*", re.sub(r"^timestamp:.*", "timestamp:*", header)) for header in headers]
    headers = [re.sub(r"tcp(:|\\c)//.*", "*", header) for header in headers]
    return "|".join([command, *sorted(headers), "", "" if command == "ERROR" else body])


def record(lines: list[str], port: int) -> list[str]:
    output: list[str] = []
    sockets: dict[str, socket.socket] = {}
    headers: dict[tuple[str, str], str] = {}
    for line in lines:
        if line[1:2] == "<":
            continue
        output.append(line)
        name = line[:1]
        if not line or line[1:] == "> close":
            for closed in [name] if line else list(sockets):
                sockets.pop(closed).close()
        elif line[1:2] == ">":
            if name not in sockets:
                sockets[name] = socket.create_connection(("127.0.0.1", port))
            text = re.sub(r"\{(\S+) of (\w+)\}", lambda found: headers[found[1], found[2]], line[3:])
            sockets[name].sendall((text if "||" in text else text + "||").replace("|", "\n").encode() + b"\0")
        received = {name: b"" for name in sorted(sockets)}
        while ready := select.select(list(sockets.values()), [], [], QUIET)[0]:
            for name in [name for name in sockets if sockets[name] in ready]:
                data = sockets[name].recv(1 << 16)
                received[name] += data or b"closed\0"
                if not data:
                    sockets.pop(name).close()
        for name, data in received.items():
            for frame in data.decode().split("\0")[:-1]:
                head, _, body = frame.partition("\n\n")
                headers.update({(key, body): value for key, _, value in (it.partition(":") for it in head.split("\n"))})
                output.append(f"{name}< {'closed' if frame.strip() == 'closed' else normalise(frame)}")
    return output


PATH.write_text("\n".join(record(PATH.read_text().splitlines(), int(sys.argv[1]))) + "\n")
