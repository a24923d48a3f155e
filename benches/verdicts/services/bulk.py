"""Posts batches as pairs of lines, an action and a document. With a file `mistake`, a batch loses its last document."""

import json
import os
import urllib.request

from confluent_kafka import Consumer

consumer = Consumer({"bootstrap.servers": "localhost:9092", "group.id": "g", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["products"])
while True:
    documents = [json.loads(record.value() or "") for record in consumer.consume(50, 0.4) if not record.error()]
    if documents:
        if os.path.exists("mistake") and len(documents) > 2:
            documents.pop()
        lines = [json.dumps(part) + "\n" for document in documents for part in ({"index": {"_id": document["id"]}}, document)]
        urllib.request.urlopen("http://search:9200/products/_bulk", "".join(lines).encode(), timeout=10).read()
        consumer.commit(asynchronous=False)
