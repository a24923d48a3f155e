"""Sends the requests of requests.txt to RabbitMQ and to Odradek, and prints the differences of the responses.

Usage: compare.py REAL_PORT ODRADEK_PORT. With one port, prints its responses.
Each field of Odradek's response must have RabbitMQ's value; RabbitMQ has more fields.
The exit status is 1 if the differences are not those of differences.txt.
"""

import base64
import http.client
import json
import sys
import time
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).parent
# The fields whose values depend on the installation or on a random salt. Only their types are compared.
LOCAL = {
    "node", "leader", "members", "online", "cluster_name", "cluster_state", "listeners", "contexts", "password_hash",
    "ports", "protocols", "mem_limit", "erlang_version", "erlang_full_version", "exchange_types", "global_parameters",
    "product_name", "product_version", "description", "metadata",
}  # fmt: skip
NAMES_A_NODE = ("/api/nodes", "/api/cluster-name")
ENTRY_KEYS = ("vhost", "name", "user", "source", "destination", "routing_key")
# In seconds. On a busy machine, a quorum queue's counts can take over 7 s to reach the management API.
STATISTICS_DELAY = 12


def send(port: int, line: str) -> tuple[int, str | None, object]:
    """Returns the status, the header Location and the body."""
    login, request = ("guest:guest", line) if line[0].isupper() else line.split(" ", 1)
    method, path, *body = request.split(" ", 2)
    headers = {"Content-Type": "application/json"}
    if login != "-":
        headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request(method, path, "".join(body).encode(), headers)
    response = connection.getresponse()
    text = response.read()
    connection.close()
    document = json.loads(text) if text else None
    if path.startswith("/api/definitions") and isinstance(document, dict):
        # RabbitMQ exports the entries in the order of its hash tables.
        for entries in (value for value in document.values() if isinstance(value, list)):
            entries.sort(key=lambda entry: [entry.get(key, "") for key in ENTRY_KEYS])
    return response.status, response.getheader("Location"), document


def differences(real: object, ours: object, path: str, local: set[str]) -> Iterator[str]:
    if isinstance(real, dict) and isinstance(ours, dict) and bool(real) == bool(ours):
        for key, value in ours.items():
            if key not in real:
                yield f"{path}.{key}: only Odradek has it"
            elif key not in local or type(value) is not type(real[key]):
                yield from differences(real[key], value, f"{path}.{key}", local)
    elif isinstance(real, list) and isinstance(ours, list) and len(real) == len(ours):
        for index, (left, right) in enumerate(zip(real, ours)):
            yield from differences(left, right, f"{path}[{index}]", local)
    elif real != ours:
        yield f"{path}: {json.dumps(real)} on RabbitMQ, {json.dumps(ours)} on Odradek"


def main() -> int:
    ports = [int(argument) for argument in sys.argv[1:]]
    lines = [line for line in (HERE / "requests.txt").read_text().splitlines() if line and line[0] != "#"]
    report: list[str] = []
    for line in lines:
        if line == "wait":
            time.sleep(STATISTICS_DELAY)
        elif len(ports) == 1:
            print(line[:100], "\n   ", *map(json.dumps, send(ports[0], line)))
        else:
            real, ours = (dict(zip(("status", "location", "body"), send(port, line))) for port in ports)
            local = LOCAL | {"name"} if line.endswith(NAMES_A_NODE) else LOCAL
            found = [f"    {text[1:]}" for text in differences(real, ours, "", local)]
            report += [line, *found] if found else []
    if len(ports) == 1:
        return 0
    print("\n".join(report))
    print(f"{sum(line != 'wait' for line in lines)} requests, {sum(line[0] != ' ' for line in report)} differ")
    return int(report != (HERE / "differences.txt").read_text().splitlines())


if __name__ == "__main__":
    sys.exit(main())
