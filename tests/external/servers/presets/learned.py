"""An API with a login, from which `odradek new --learn` derives checks. Each order takes two from the stock, and leaves a paid row.

With ROWS=no it only changes the stock. BUG=stock or BUG=status spoils the tenth order.
"""

import json
import os
from http.server import BaseHTTPRequestHandler, HTTPServer
from importlib import import_module
from itertools import count
from typing import Any

URL = os.environ["URL"]
NUMBERS = count(1)


class Sql:
    def __init__(self) -> None:
        if URL.startswith("mysql"):
            connection = import_module("pymysql").connect(host="db", user="root", database="test", autocommit=True)
        else:
            connection = import_module("psycopg").connect(URL, autocommit=True)
        self.execute = connection.cursor().execute
        self.execute("create table orders (id text, status text)")
        self.execute("create table products (stock int)")
        self.execute("insert into products values (1000)")
        self.store("seeded", "old")

    def take(self, amount: int) -> None:
        self.execute("update products set stock = stock - %s", [amount])

    def store(self, order: str, status: str) -> None:
        self.execute("insert into orders values (%s, %s)", [order, status])


class Redis:
    def __init__(self) -> None:
        self.client = import_module("redis").Redis("db", db=3)
        self.client.hset("products:1", "stock", 1000)

    def take(self, amount: int) -> None:
        self.client.hincrby("products:1", "stock", -amount)
        self.client.incrby("sold", amount)

    def store(self, order: str, status: str) -> None:
        self.client.set(f"orders:{order}", json.dumps({"status": status}))


class MongoDb:
    def __init__(self) -> None:
        self.database = import_module("pymongo").MongoClient("db").shop
        self.database.products.insert_one({"stock": 1000})
        self.store("seeded", "old")

    def take(self, amount: int) -> None:
        self.database.products.update_one({}, {"$inc": {"stock": -amount}})

    def store(self, order: str, status: str) -> None:
        self.database.orders.insert_one({"id": order, "status": status})


STORE: Any = {"redis": Redis, "mongodb": MongoDb}.get(URL.split(":")[0], Sql)()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        is_known = (self.headers["Cookie"], self.headers["Authorization"]) == ("session=s", "Bearer t")
        if self.path == "/orders" and is_known:
            bug = os.environ.get("BUG") if next(NUMBERS) == 10 else None
            STORE.take(4 if bug == "stock" else 2)
            if os.environ["ROWS"] == "yes":
                STORE.store(body["id"], "open" if bug == "status" else "paid")
        self.send_response(200 if is_known or self.path == "/login" else 401)
        self.send_header("Set-Cookie", "session=s; HttpOnly")
        self.end_headers()
        self.wfile.write(b'{"token": "t"}')


HTTPServer(("", 8080), Handler).serve_forever()
