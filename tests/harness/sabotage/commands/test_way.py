"""Reaches a verdict on s.toml with each function of the Python package."""

import odradek


def test_sweep() -> None:
    odradek.sweep("s.toml", seeds=1)


def test_snapshot() -> None:
    odradek.test("s.toml", accept=True)


def test_crash_points() -> None:
    odradek.crash_points("s.toml", fail_fast=True)
