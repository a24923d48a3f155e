"""Selects the version of the shop by the variable VERSION."""

import os

import direct
import outbox

current = {"direct": direct, "outbox": outbox}[os.environ["VERSION"]]
