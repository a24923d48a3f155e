"""The client of kafka.toml."""

import time

from kafka_connection import Connection
from kafka_groups import Groups
from kafka_log import Idempotence, Log
from kafka_topics import Topics
from kafka_transactions import Transactions
from sequence import Sequence, main


def await_coordinators() -> None:
    """Has the broker create its internal topics and fetch producer ids, so that no sequence sees it loading."""
    broker = Connection(Sequence("start/0"))
    for key_type in (0, 1):
        while broker.call("FindCoordinator", 3, key="start", key_type=key_type)["error_code"] != 0:
            time.sleep(0.2)
    while broker.call("InitProducerId", transactional_id="start", transaction_timeout_ms=1000)["error_code"] != 0:
        time.sleep(0.2)


if __name__ == "__main__":
    await_coordinators()
    main(
        {
            "topics": lambda sequence: Topics(sequence).run(),
            "log": lambda sequence: Log(sequence).run(),
            "idempotence": lambda sequence: Idempotence(sequence).run(),
            "groups": lambda sequence: Groups(sequence).run(),
            "transactions": lambda sequence: Transactions(sequence).run(),
        }
    )
