"""Runs the tests of amqplib's two APIs."""

import os
import re

from rabbitmq import run_suite

MODULES = os.environ["NODE_PATH"]


def count(output):
    """Reads mocha's summary, which leaves out a count of 0."""
    found = {result: int(number) for number, result in re.findall(r"^  (\d+) (\w+)", output, re.MULTILINE)}
    return tuple(found.get(result, 0) for result in ("passing", "failing", "pending"))


tests = [f"{MODULES}/amqplib/test/{name}.js" for name in ("channel_api", "callback_api")]
command = ["node", f"{MODULES}/mocha/bin/mocha.js", "--exit", "--timeout", "10000", "--ui", "tdd", "--reporter", "dot", "--no-color", *tests]
# This release asks for frames of 4096 bytes, which RabbitMQ 4.1 and later refuse.
run_suite("amqplib", command, lambda url: {"URL": f"{url}?frameMax=8192"}, count, (53, 0, 0))
