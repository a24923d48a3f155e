"""Stores the orders of a topic in batches, and commits their offsets after that. STORE names the function that writes to the database `db`.

After a temporary error it stores the batch again. With BUG set, it takes the batch for stored.
"""

import gzip
import json
import os
import time
import urllib.request
from collections.abc import Callable
from importlib import import_module
from typing import Any

from confluent_kafka import Consumer

Order = dict[str, Any]


def opensearch(orders: list[Order]) -> None:
    lines = [line for order in orders for line in ({"index": {"_index": "orders", "_id": order["id"]}}, order)]
    response = import_module("opensearchpy").OpenSearch("http://db:9200").bulk(body=lines)
    if response["errors"]:
        raise RuntimeError([item["index"]["error"] for item in response["items"] if "error" in item["index"]])


def opensearch_upsert(orders: list[Order]) -> None:
    lines = [line for it in orders for line in ({"update": {"_id": it["id"]}}, {"doc": it, "doc_as_upsert": True})]
    response = import_module("opensearchpy").OpenSearch("http://db:9200", http_compress=True).bulk(body=lines, index="orders")
    if response["errors"]:
        raise RuntimeError([item["update"]["error"] for item in response["items"] if "error" in item["update"]])


def clickhouse(orders: list[Order]) -> None:
    rows = "\n".join(json.dumps(order) for order in orders).encode()
    urllib.request.urlopen("http://db:8123/?query=INSERT+INTO+orders+FORMAT+JSONEachRow", rows, timeout=10).close()


def clickhouse_csv(orders: list[Order]) -> None:
    rows = "".join(f"{order['id']},{order['amount']}\n" for order in orders)
    body = gzip.compress(f"INSERT INTO orders FORMAT CSV\n{rows}".encode(), mtime=0)
    urllib.request.urlopen(urllib.request.Request("http://db:8123/", body, {"Content-Encoding": "gzip"}), timeout=10).close()


def clickhouse_native(orders: list[Order]) -> None:
    with import_module("clickhouse_driver").Client("db", compression=True, send_receive_timeout=10) as client:
        client.execute("INSERT INTO orders (id, amount) VALUES", orders)


def mongodb(orders: list[Order]) -> None:
    with import_module("pymongo").MongoClient("db", timeoutMS=10_000) as client:
        for order in orders:
            client.test.orders.replace_one({"id": order["id"]}, order, upsert=True)


def postgres(orders: list[Order]) -> None:
    options = "-c lock_timeout=2s -c default_transaction_isolation=serializable"
    with import_module("psycopg").connect("host=db user=postgres", options=options, tcp_user_timeout=10_000) as connection:
        connection.execute("select id from orders where id = %s for update", [orders[0]["id"]])
        for order in orders:
            connection.execute("insert into orders values (%(id)s, %(amount)s) on conflict do nothing", order)


def mysql(orders: list[Order]) -> None:
    options = {"database": "test", "init_command": "set lock_wait_timeout = 2", "read_timeout": 10}
    with import_module("pymysql").connect(host="db", user="root", **options) as connection:
        connection.cursor().executemany("insert ignore into orders values (%(id)s, %(amount)s)", orders)
        connection.commit()


def redis(orders: list[Order]) -> None:
    transaction = import_module("redis").Redis("db", socket_timeout=10).pipeline()
    for order in orders:
        transaction.set(f"orders:{order['id']}", json.dumps(order))
    transaction.execute()


def insist(store: Callable[[list[Order]], None], orders: list[Order]) -> None:
    while True:
        try:
            return store(orders)
        except Exception as error:
            print("error:", type(error).__name__, getattr(error, "sqlstate", ""), error, flush=True)
            if "BUG" in os.environ:
                return None
            time.sleep(1)


def main() -> None:
    store = globals()[os.environ["STORE"]]
    settings = {"group.id": "sink", "auto.offset.reset": "earliest", "enable.auto.offset.store": False}
    consumer = Consumer(settings | {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP"]})
    consumer.subscribe(["orders"])
    while True:
        records = consumer.consume(20, timeout=0.5)
        if any(record.error() for record in records):
            raise SystemExit("the consumer has reported an error")
        if records:
            insist(store, [json.loads(record.value()) for record in records])
        for record in records:
            consumer.store_offsets(record)


main()
