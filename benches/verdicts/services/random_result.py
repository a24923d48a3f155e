"""An API with one thread, whose gateway declines one payment in ten."""

import http.server
import json
import random

import pika

channel = pika.BlockingConnection(pika.ConnectionParameters("localhost", heartbeat=0)).channel()
channel.confirm_delivery()
channel.queue_declare("receipts", durable=True)


class Payments(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        payment = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        receipt = {"id": payment["id"], "status": "failed" if random.random() < 0.1 else "succeeded"}
        channel.basic_publish("", "receipts", json.dumps(receipt), pika.BasicProperties(delivery_mode=2))
        self.send_response(202)
        self.send_header("Content-Length", "0")
        self.end_headers()


http.server.HTTPServer(("0.0.0.0", 8080), Payments).serve_forever()
