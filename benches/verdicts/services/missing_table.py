"""Stores each order in a table that nobody has created."""

import sqlite3
import traceback
from http.server import BaseHTTPRequestHandler, HTTPServer


class Orders(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        order = self.rfile.read(int(self.headers["Content-Length"]))
        try:
            sqlite3.connect(":memory:").execute("insert into orders values (?)", [order])
        except sqlite3.Error:
            traceback.print_exc()
            self.send_error(500)


HTTPServer(("0.0.0.0", 8080), Orders).serve_forever()
