"""Provides the fixtures `odradek`, `odradek_rabbitmq` and `odradek_activemq`, and `cluster_fixture` for further ones.

A test fails if the brokers of a `Cluster` that it uses violate a guarantee.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any, Literal, Optional

import pytest

from ._cluster import Cluster, observers
from ._reporting import Reporter

__all__ = ["cluster_fixture"]

# The running clusters of `cluster_fixture` that tests share, each with the name of its fixture.
_SHARED = pytest.StashKey[dict[Cluster, Optional[str]]]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("odradek_short_timeouts", "the clusters of Odradek's fixtures notice a failed node within about 2 s", "bool", False)
    parser.addini("odradek_traces", "the folder for the traces of failed tests; empty: record none", default="runs/pytest")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "odradek(**options): the arguments of `odradek.Cluster` for the test's own cluster")
    traces = config.getini("odradek_traces")
    reporter = Reporter(config.rootpath / traces if traces else None)
    config.pluginmanager.register(reporter, "odradek-reporter")
    observers.append(reporter.on_start)
    config.add_cleanup(lambda: observers.remove(reporter.on_start))
    config.stash[_SHARED] = {}


def _new_cluster(request: pytest.FixtureRequest, options: dict[str, Any]) -> Cluster:
    """Applies the ini options, then `options`, and then the markers, of which the closest comes last."""
    layers = [{"short_timeouts": request.config.getini("odradek_short_timeouts")}, options]
    for marker in reversed(list(request.node.iter_markers("odradek"))):
        if marker.args:
            raise TypeError("the marker odradek takes only keyword arguments, such as brokers=5")
        layers.append(dict(marker.kwargs))
    merged: dict[str, Any] = {}
    settings: dict[str, Any] = {}
    for layer in layers:
        merged.update(layer)
        settings.update(layer.get("settings") or {})
    # Kafka's default is one replica, with which a crash tests no failover. A file of properties has the user's own default.
    if merged.get("system", "kafka") == "kafka" and merged.get("properties") is None:
        settings.setdefault("default.replication.factor", min(3, merged.get("brokers") or 3))
    return Cluster(**{**merged, "settings": settings})


@pytest.fixture
def odradek(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new cluster of three Kafka brokers and one KRaft controller, whose topics have three replicas."""
    with _new_cluster(request, {}) as cluster:
        yield cluster


@pytest.fixture
def odradek_rabbitmq(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new cluster of three RabbitMQ brokers."""
    with _new_cluster(request, {"system": "rabbitmq"}) as cluster:
        yield cluster


@pytest.fixture
def odradek_activemq(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new ActiveMQ primary and its standby, with their shared store."""
    with _new_cluster(request, {"system": "activemq"}) as cluster:
        yield cluster


def cluster_fixture(
    scope: Literal["function", "class", "module", "package", "session"] = "function", **options: Any
) -> Callable[..., Iterator[Cluster]]:
    """Returns a fixture for a `Cluster` with these options. Assign it to a name in `conftest.py` or in a test module.

    The tests of one `scope` share the cluster and its data. Faults that a test has left are healed before the next one.
    """

    def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
        """A cluster of `odradek.pytest_plugin.cluster_fixture`."""
        with _new_cluster(request, options) as started:
            request.config.stash[_SHARED][started] = request.fixturename
            yield started
            del request.config.stash[_SHARED][started]

    return pytest.fixture(cluster, scope=scope)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Heals the shared clusters of a test before its fixtures are set up."""
    for cluster, fixture in item.config.stash[_SHARED].items():
        if fixture in getattr(item, "fixturenames", ()):
            cluster.heal()
            cluster.wait_until_healthy()
