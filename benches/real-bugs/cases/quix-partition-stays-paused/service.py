"""Quix Streams with a state: counts each order, and commits it after its invoice and the changelog are stored."""

import os
from typing import Any

from quixstreams import Application, State


def count(order: dict[str, Any], state: State) -> dict[str, Any]:
    state.set("count", state.get("count", 0) + 1)
    return order


app = Application(os.environ["KAFKA_BOOTSTRAP"], consumer_group="billing", auto_offset_reset="earliest", loglevel="WARNING")
app.dataframe(app.topic("orders")).apply(count, stateful=True).to_topic(app.topic("invoices"))
app.run()
