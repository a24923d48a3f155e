"""Tests your service against Kafka, RabbitMQ or ActiveMQ brokers that fail.

`sweep` runs a scenario, with your service in it, in simulated time, and `test` compares scenarios with their snapshots.
`Cluster` serves brokers in real time, with faults on command.
"""

from ._cluster import Cluster
from ._errors import BrokenPromise, OdradekError, ScenarioFailed
from ._random_faults import RandomFaults
from ._snapshots import test
from ._sweep import sweep

__all__ = ["BrokenPromise", "Cluster", "OdradekError", "RandomFaults", "ScenarioFailed", "sweep", "test"]
