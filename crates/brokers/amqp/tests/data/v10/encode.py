"""Turns a frame trace of Proton (PN_TRACE_FRM=1) back into bytes with Proton's own encoder: encode.py < TRACE > BROKER.txt

Each output line has the sender (C or S), the frame in hexadecimal, and the trace's text.
"""

import ast
import re
import struct
import sys

from proton import UNDESCRIBED, Array, Data, Described, symbol, ubyte, uint, ulong, ushort

TERMINUS = "address durable expiry-policy timeout dynamic dynamic-node-properties"
FIELDS = {
    16: "container-id hostname max-frame-size channel-max idle-time-out - - offered-capabilities - properties",
    17: "remote-channel next-outgoing-id incoming-window outgoing-window handle-max",
    18: "name handle role snd-settle-mode rcv-settle-mode source target - incomplete-unsettled initial-delivery-count max-message-size",
    19: "next-incoming-id incoming-window next-outgoing-id outgoing-window handle delivery-count link-credit available drain",
    20: "handle delivery-id delivery-tag message-format settled more",
    21: "role first last settled state",
    22: "handle closed",
    39: "delivery-failed undeliverable-here",
    40: TERMINUS + " - - default-outcome outcomes",
    41: TERMINUS,
    64: "sasl-server-mechanisms",
    65: "mechanism initial-response",
    68: "code",
}
INTEGERS = {
    "channel-max": ushort, "remote-channel": ushort, "max-message-size": ulong,
    "snd-settle-mode": ubyte, "rcv-settle-mode": ubyte, "code": ubyte,
}
TOKEN = re.compile(r'[b:]?"[^"]*"|@[^ \[]+ ?\[|[\]{}]|:?[\w-]+')


def items(tokens, end):
    while (token := next(tokens)) != end:
        yield token


def parse(token, tokens, field=None):
    if token.startswith("@<symbol>"):
        return Array(UNDESCRIBED, Data.SYMBOL, *[parse(it, tokens) for it in items(tokens, "]")])
    if token.startswith("@"):
        code = int(re.search(r"\((\d+)\)", token)[1])
        fields = []
        for name in items(tokens, "]"):
            fields += [None] * (FIELDS[code].split().index(name) - len(fields))
            fields.append(parse(next(tokens), tokens, name))
        return Described(ulong(code), fields)
    if token == "{":
        return {parse(key, tokens): parse(next(tokens), tokens) for key in items(tokens, "}")}
    if token.startswith(":"):
        return symbol(token[1:].strip('"'))
    if token.startswith("0x"):
        return INTEGERS.get(field, uint)(int(token, 16))
    return token == "true" if token in ("true", "false") else ast.literal_eval(token)


def encode(text):
    if text in ("SASL", "AMQP"):
        return b"AMQP\3\1\0\0" if text == "SASL" else b"AMQP\0\1\0\0"
    performative, *message = re.split(r" \(\d+\) ", text)
    tokens, data = iter(TOKEN.findall(performative)), Data()
    data.put_object(parse(next(tokens), tokens))
    body = data.encode() + b"".join(ast.literal_eval(f'b"{it}"') for it in message)
    return struct.pack(">IBBH", 8 + len(body), 2, text.startswith("@sasl"), 0) + body


for line in sys.stdin:
    if found := re.match(r"(?:SASL|AMQP):FRAME:. (->|<-) (.*)", line):
        print("C" if found[1] == "->" else "S", encode(found[2]).hex(), found[2])
