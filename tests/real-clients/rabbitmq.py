"""Starts and stops `odradek serve --system rabbitmq`, and runs a client's own test suite against it."""

import contextlib
import json
import os
import subprocess
import tempfile

import pika
from amqp10 import Broker
from checks import check, equal, finish
from cluster import ODRADEK

GO_AMQP_EXCLUSIONS = {
    "TestIntegrationReceiverModeSecond": "needs receiver-settle-mode second",
    "TestSenderExactlyOnce": "needs receiver-settle-mode second",
    "TestDrainingLink": "needs receiver-settle-mode second",
    "TestSenderNullValue": "needs receiver-settle-mode second",
    "TestConcurrentSessionsOpenClose": "opens 100 sessions at once, and hangs at the limit of 64",
    "TestMultipleSendersSharedSession": "was still sending after 50 s",
}


class RabbitMq:
    """A cluster in one process, on free ports. Leaving the `with` block fails unless it shuts down with status 0."""

    def __init__(self, *options):
        self.errors = tempfile.TemporaryFile("a+", encoding="utf-8")
        command = [ODRADEK, "serve", "--system", "rabbitmq", "--json", "--port", "0", "--control", "127.0.0.1:0", *options]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=self.errors, text=True)
        line = self.process.stdout.readline()
        if not line:
            raise RuntimeError(f"serve ended before it was ready:\n{self.log()}")
        self.ready = json.loads(line)

    def control(self, *arguments):
        """Runs `odradek fault`, `state` or `verdict`, and returns its parsed output."""
        command = [ODRADEK, *arguments, "--json", "--control", self.ready["control"]]
        return json.loads(subprocess.run(command, stdout=subprocess.PIPE, timeout=60, check=True).stdout)

    def log(self):
        """Returns the end of the cluster's log."""
        self.errors.seek(0)
        return self.errors.read()[-5000:]

    def kill(self):
        """Kills the process with SIGKILL."""
        self.process.kill()
        self.process.wait()
        self.process = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process is None:
            return
        self.process.terminate()
        try:
            verdict = self.process.communicate(timeout=60)[0]
        finally:
            self.process.kill()
        if self.process.returncode != 0:
            raise RuntimeError(f"serve ended with status {self.process.returncode}: {verdict}\n{self.log()}")


def describe_for_amqp10(url):
    """Describes a node to the AMQP 1.0 checks. Their queues are quorum queues, which pika declares."""

    def make_queue(name):
        with pika.BlockingConnection(pika.URLParameters(url)) as connection:
            channel, dead = connection.channel(), f"{name}-dead"
            arguments = {"x-queue-type": "quorum", "x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead}
            channel.queue_declare(dead, durable=True)
            channel.queue_declare(name, durable=True, arguments=arguments)
        return f"/queues/{name}", f"/queues/{dead}"

    return Broker(url.removesuffix("/%2F"), make_queue, GO_AMQP_EXCLUSIONS)


@contextlib.contextmanager
def amqp10_broker():
    """Runs one node for the AMQP 1.0 checks."""
    with RabbitMq("--brokers", "1") as cluster:
        yield describe_for_amqp10(cluster.ready["url"])


def run_suite(name, command, environment, count, expected):
    """Runs a suite against one node, and exits. `environment(url)` gives the variables that name the node to the suite.

    `count(output)` must return `expected`: the numbers of tests that pass, fail and are skipped on RabbitMQ 4.2.5.
    """

    def run():
        with RabbitMq("--brokers", "1") as cluster:
            variables = {**os.environ, **environment(cluster.ready["url"])}
            suite = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=600)
            if suite.returncode != 0:
                print(f"{cluster.log()}\n{suite.stdout[-20000:]}\n{suite.stderr[-5000:]}", flush=True)
            equal(count(suite.stdout), expected, "the number of tests that passed, failed and were skipped")
            equal(suite.returncode, 0, "the suite's exit status")
        return f"{expected[0]} tests"

    check(f"the test suite of {name}", run)
    finish()
