"""Provides the fixtures `odradek`, `odradek_rabbitmq` and `odradek_activemq`: a cluster for one test.

The test fails if the brokers violate a guarantee.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator

import pytest

from . import Cluster

_CLUSTERS = pytest.StashKey[list[Cluster]]()


@pytest.fixture
def odradek(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new cluster of three Kafka brokers and one KRaft controller."""
    with Cluster() as cluster:
        request.node.stash.setdefault(_CLUSTERS, []).append(cluster)
        yield cluster


@pytest.fixture
def odradek_rabbitmq(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new cluster of three RabbitMQ brokers."""
    with Cluster(system="rabbitmq") as cluster:
        request.node.stash.setdefault(_CLUSTERS, []).append(cluster)
        yield cluster


@pytest.fixture
def odradek_activemq(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new ActiveMQ primary and its standby, with their shared store."""
    with Cluster(system="activemq") as cluster:
        request.node.stash.setdefault(_CLUSTERS, []).append(cluster)
        yield cluster


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, None, None]:
    """Checks the verdict in the call phase, so that a violation fails the test and not its teardown."""
    yield
    for cluster in item.stash.get(_CLUSTERS, []):
        cluster.check()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Attaches the clusters' logs to the report of a failed test."""
    report = yield
    if report.when == "call" and report.failed:
        report.sections.extend(("what the cluster did", cluster.log()) for cluster in item.stash.get(_CLUSTERS, []))
    return report
