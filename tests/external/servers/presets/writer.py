"""Writes 20 numbered orders a second to the database at a URL, and prints each that was acknowledged."""

import itertools
import sys
import time
from collections.abc import Callable
from urllib.parse import urlsplit

Write = Callable[[int], object]


def postgresql(url: str) -> Write:
    import psycopg

    connection = psycopg.connect(url, autocommit=True, tcp_user_timeout=1000)
    return lambda number: connection.execute("insert into orders values (%s)", [number])


def mysql(url: str) -> Write:
    import pymysql

    parts = urlsplit(url)
    connection = pymysql.connect(
        host=parts.hostname,
        user=parts.username,
        password=parts.password or "",
        database=parts.path[1:],
        autocommit=True,
        read_timeout=1,
    )
    return lambda number: connection.cursor().execute("insert into orders values (%s)", [number])


def redis(url: str) -> Write:
    from redis import Redis

    client = Redis.from_url(url, socket_timeout=1)
    return lambda number: client.sadd("orders", number)


def mongodb(url: str) -> Write:
    from pymongo import MongoClient

    orders = MongoClient(url, timeoutMS=1000).get_database().orders
    return lambda number: orders.insert_one({"id": number})


def main(url: str) -> None:
    connect = {it.__name__: it for it in [postgresql, mysql, redis, mongodb]}[urlsplit(url).scheme]
    write: Write | None = None
    for number in itertools.count(1):
        try:
            write = write or connect(url)
            write(number)
            print("acknowledged", number)
        except Exception as error:
            print("failed", number, str(error).splitlines()[0])
            write = None
        time.sleep(0.05)


main(sys.argv[1])
