"""OrderService: POST /orders stores an order, which then gets a confirmation mail."""

from typing import Any

import api
from mail import Mail


def confirmation(order: dict[str, Any]) -> Mail:
    return Mail(id=order["id"], to=order["email"], subject=f"We have your order {order['id']}")


api.serve(
    name="orders",
    insert="insert into orders (id, email, total) values (%(id)s, %(email)s, %(total)s) on conflict (id) do nothing",
    mail_for=confirmation,
)
