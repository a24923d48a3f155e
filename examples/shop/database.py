"""Keeps one connection to PostgreSQL for each thread."""

import os
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import psycopg

local = threading.local()


@contextmanager
def transaction() -> Iterator[psycopg.Connection[Any]]:
    if not hasattr(local, "connection") or local.connection.closed:
        local.connection = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True, connect_timeout=3)
    with local.connection.transaction():
        yield local.connection
