"""Provides the fixture `odradek`: a cluster for one test. The test fails if the brokers violate one of Kafka's guarantees."""

from __future__ import annotations

from collections.abc import Generator, Iterator

import pytest

from . import Cluster

_CLUSTER = pytest.StashKey[Cluster]()


@pytest.fixture
def odradek(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new cluster of three brokers and one KRaft controller."""
    with Cluster() as cluster:
        request.node.stash[_CLUSTER] = cluster
        yield cluster


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, None, None]:
    """Checks the verdict in the call phase, so that a violation fails the test and not its teardown."""
    yield
    cluster = item.stash.get(_CLUSTER, None)
    if cluster is not None:
        cluster.check()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Attaches the cluster's log to the report of a failed test."""
    report = yield
    cluster = item.stash.get(_CLUSTER, None)
    if cluster is not None and report.when == "call" and report.failed:
        report.sections.append(("what the cluster did", cluster.log()))
    return report
