"""The version that loses mails: it writes to the database and the broker in turn."""

import functools
from typing import Any

import broker
import database
from mail import Mail


def start(service: str) -> None:
    """This version has no background work."""


@functools.cache
def publisher() -> broker.Broker:
    return broker.connect()


def store(service: str, insert: str, row: dict[str, Any], mail: Mail) -> None:
    with database.transaction() as db:
        is_new = db.execute(insert, row).rowcount == 1
    # The bug: if the service dies here or the broker is away, the row has no mail. The caller's retry finds the row, and succeeds.
    if is_new:
        try:
            publisher().publish([mail])
        except broker.BrokerError:
            publisher.cache_clear()
            raise


def deliver(mail: Mail) -> None:
    mail.send()
