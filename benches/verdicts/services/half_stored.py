"""Stores an order and its shipment. With a file `mistake` it uses two commands, so that a kill can come between them."""
import json, os, redis
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

store = redis.Redis(socket_timeout=5)

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        order, status = json.loads(self.rfile.read(int(self.headers["Content-Length"]))), 201
        commands = store if os.path.exists("mistake") else store.pipeline()
        try:
            for kind in "order", "shipment":
                commands.hset(f"{kind}:{order['id']}", "total", order["total"])
            if commands is not store:
                commands.execute()
        except redis.RedisError:
            status = 500
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
