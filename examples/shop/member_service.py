"""MemberService: POST /members stores a member, who then gets a welcome mail."""

from typing import Any

import api
from mail import Mail


def welcome(member: dict[str, Any]) -> Mail:
    return Mail(id=member["id"], to=member["email"], subject=f"Welcome, member {member['id']}")


api.serve(
    name="members",
    insert="insert into members (id, email) values (%(id)s, %(email)s) on conflict (id) do nothing",
    mail_for=welcome,
)
