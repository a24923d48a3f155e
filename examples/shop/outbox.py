"""The version that loses no mail: a transactional outbox, and an idempotent consumer."""

import threading
import time
from dataclasses import asdict
from typing import Any

from psycopg.types.json import Jsonb

import broker
import database
from mail import Mail
from retry import forever

POLL_SECONDS = 0.5


def start(service: str) -> None:
    threading.Thread(target=forever, args=[lambda: relay(service)], daemon=True).start()


def store(service: str, insert: str, row: dict[str, Any], mail: Mail) -> None:
    """Stores the row and its mail in one transaction."""
    with database.transaction() as db:
        if db.execute(insert, row).rowcount == 1:
            db.execute("insert into outbox (service, mail) values (%s, %s)", [service, Jsonb(asdict(mail))])


def relay(service: str) -> None:
    """Publishes the outbox. A row is deleted only after the broker has its mail, so a mail may be published twice."""
    publisher = broker.connect()
    while True:
        with database.transaction() as db:
            rows = db.execute("select position, mail from outbox where service = %s order by position limit 500", [service]).fetchall()
        if rows:
            publisher.publish([Mail(**mail) for _, mail in rows])
            with database.transaction() as db:
                db.execute("delete from outbox where position = any(%s)", [[position for position, _ in rows]])
        time.sleep(POLL_SECONDS)


def deliver(mail: Mail) -> None:
    """Skips a mail that was sent before.

    One duplicate remains possible: the mail server has taken the mail, and its response or the following commit is lost.
    """
    with database.transaction() as db:
        is_sent = db.execute("select from sent_mails where id = %s", [mail.id]).rowcount == 1
    if not is_sent:
        mail.send()
        with database.transaction() as db:
            db.execute("insert into sent_mails values (%s) on conflict do nothing", [mail.id])
