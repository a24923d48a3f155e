"""Archives each order of a queue, with STOMP. With a file `mistake` it drops the bytes of a read that end in no whole frame."""
import json, os, socket, requests

broker = socket.create_connection(("localhost", 61613))
broker.sendall(b"CONNECT\naccept-version:1.2\n\n\0SUBSCRIBE\nid:1\ndestination:/queue/orders\nack:auto\n\n\0")
rest = b""
while data := broker.recv(65536):
    *frames, rest = (data if os.path.exists("mistake") else rest + data).split(b"\0")
    for frame in frames:
        if frame.lstrip().startswith(b"MESSAGE"):
            requests.post("http://archive/orders", json=json.loads(frame.split(b"\n\n", 1)[1]), timeout=5)
