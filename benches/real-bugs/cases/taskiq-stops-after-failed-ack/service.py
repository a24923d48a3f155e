"""Taskiq with a worker process: an order is acknowledged after its task has printed it."""

import json
import os
import sys

from taskiq import TaskiqMessage
from taskiq.cli.worker.args import WorkerArgs
from taskiq.cli.worker.run import run_worker
from taskiq.formatters.json_formatter import JSONFormatter
from taskiq_aio_pika import AioPikaBroker


class OrderFormatter(JSONFormatter):
    def loads(self, message: bytes) -> TaskiqMessage:
        order = json.loads(message)["id"]
        return TaskiqMessage(task_id=order, task_name="bill", labels={}, args=[order], kwargs={})


broker = AioPikaBroker(
    os.environ["AMQP_URL"],
    queue_name="orders",
    declare_exchange_kwargs={"durable": True},
    declare_queues_kwargs={"durable": True, "arguments": {"x-queue-type": "quorum"}},
    timeout=30 if "--timeout" in sys.argv else None,
).with_formatter(OrderFormatter())


@broker.task(task_name="bill")
async def bill(order: str) -> None:
    print(f"billed {order}", flush=True)


if __name__ == "__main__":
    sys.exit(run_worker(WorkerArgs.from_cli(["service:broker", "--workers", "1", "--log-level", "WARNING"])))
