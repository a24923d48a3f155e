"""Tests your service against Kafka, RabbitMQ or ActiveMQ brokers that fail.

`sweep` runs a scenario, with your service in it, in simulated time. `Cluster` serves brokers in real time, with faults on command.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sysconfig
import tempfile
import time
import urllib.error
import urllib.request
import warnings
from collections.abc import Mapping, Sequence
from pathlib import Path
from types import TracebackType
from typing import IO, Any, Literal

__all__ = ["BrokenPromise", "Cluster", "OdradekError", "ScenarioFailed", "sweep"]


class OdradekError(Exception):
    """A cluster or a scenario could not be run, or a request could not be carried out. The message gives the reason."""


class BrokenPromise(AssertionError):
    """An oracle found a violation of one of the brokers' guarantees."""


class ScenarioFailed(AssertionError):
    """A scenario did not pass. The message has the verdict, and the command that repeats the run."""


def _program() -> str:
    named = os.environ.get("ODRADEK")
    installed = Path(sysconfig.get_path("scripts")) / "odradek"
    found = named or (str(installed) if installed.exists() else shutil.which("odradek"))
    if not found:
        raise OdradekError("the program odradek is not installed; set ODRADEK to its path")
    return found


def sweep(
    scenario: str | os.PathLike[str],
    seeds: int | range = 20,
    *,
    variant: str | None = None,
    overrides: Mapping[str, str] | None = None,
    jobs: int | None = None,
) -> None:
    """Runs a scenario with each seed in simulated time, and raises `ScenarioFailed` at the first failure.

    `seeds` is a count or a range. `variant`, `overrides` and `jobs` are `--variant`, `--set` and `--jobs` of `odradek sweep`.
    """
    __tracebackhide__ = True  # pytest then reports a failure at the caller's line
    seeds = range(seeds) if isinstance(seeds, int) else seeds
    if not seeds or seeds.step != 1:
        raise ValueError(f"seeds must be a positive count, or a range with step 1 that is not empty; got {seeds}")
    options = [f"--seeds={seeds.start}..{seeds.stop}", "--fail-fast"]
    options += [f"--set={path}={value}" for path, value in (overrides or {}).items()]
    options += [f"--{name}={value}" for name, value in (("variant", variant), ("jobs", jobs)) if value is not None]
    # A new folder keeps the sweep from resuming an earlier one.
    with tempfile.TemporaryDirectory() as results:
        command = [_program(), "sweep", *options, f"--out={results}", f"--ledger={results}/ledger.jsonl", "--", os.fspath(scenario)]
        swept = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace")
    output = f"{os.fspath(scenario)}\n{swept.stderr}{swept.stdout}".rstrip()
    if swept.returncode == 1:
        raise ScenarioFailed(output)
    if swept.returncode != 0:
        raise OdradekError(output)
    if "\nwarning:" in output:
        warnings.warn(output, stacklevel=2)


class Cluster:
    """Kafka, RabbitMQ or ActiveMQ brokers on free ports of this machine. Use it in a `with` statement, or call `start` and `stop`."""

    def __init__(
        self,
        brokers: int | None = None,
        controllers: int | None = None,
        settings: Mapping[str, str] | None = None,
        properties: str | os.PathLike[str] | None = None,
        *,
        system: Literal["kafka", "rabbitmq", "activemq"] = "kafka",
        virtual_hosts: Sequence[str] = (),
    ) -> None:
        """`brokers` is 3 by default, or 2 for ActiveMQ. `settings` have the names of `server.properties`, `rabbitmq.conf`
        or `activemq.xml`.

        Only Kafka has `controllers` (default: 1), and `properties`: the path of a broker's `server.properties`, whose
        values `settings` override. Only RabbitMQ has `virtual_hosts`, which exist besides `/`.
        """
        if isinstance(virtual_hosts, str):
            raise TypeError(f"virtual_hosts takes a list of names, such as [{virtual_hosts!r}]")
        self._system = system
        self._options = ["--system", system]
        if brokers is not None:
            self._options += ["--brokers", str(brokers)]
        if system == "kafka" or controllers is not None:
            self._options += ["--controllers", str(1 if controllers is None else controllers), "--controller-port", "0"]
        self._options += [f"--vhost={name}" for name in virtual_hosts]
        if properties is not None:
            self._options += ["--properties", os.fspath(properties)]
        for name, value in (settings or {}).items():
            self._options += ["--set", f"{name}={value}"]
        self._process: subprocess.Popen[str] | None = None
        self._log: IO[str] | None = None
        self._control = ""
        self._bootstrap = ""
        self._url = ""
        self._urls: list[str] = []

    @property
    def bootstrap_servers(self) -> str:
        """The value of `bootstrap.servers` for Kafka's clients: each broker's `HOST:PORT`, separated by commas."""
        return self._bootstrap

    @property
    def urls(self) -> list[str]:
        """The `amqp://` URL of each RabbitMQ or ActiveMQ broker, with the user and RabbitMQ's default virtual host."""
        if not self._urls:
            reason = 'is Kafka; pass system="rabbitmq" or "activemq"' if self._system == "kafka" else "has not been started"
            raise OdradekError(f"there is no AMQP URL, since the cluster {reason}")
        return list(self._urls)

    @property
    def url(self) -> str:
        """The URL of RabbitMQ's `broker-1`, or of the ActiveMQ broker that was the primary at the start."""
        return self._url or self.urls[0]

    def start(self) -> None:
        """Starts the cluster and waits until it is ready."""
        ports = ["--port", "0", "--control", "127.0.0.1:0"]
        self._log = tempfile.TemporaryFile("w+", encoding="utf-8")
        command = [_program(), "serve", "--json", *ports, *self._options]
        self._process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=self._log, text=True)
        assert self._process.stdout is not None
        line = self._process.stdout.readline()
        if not line:
            self._process.wait()
            raise OdradekError(f"the cluster did not start: {self.log()}")
        ready = json.loads(line)
        self._bootstrap, self._control = ready["bootstrap"], ready["control"]
        self._url, self._urls = ready.get("url", ""), ready.get("urls", [])

    def stop(self) -> None:
        """Stops the cluster and deletes its data."""
        if self._process is not None:
            # A test's cluster has no data to preserve, so it is killed if it does not stop in time.
            self._process.terminate()
            try:
                self._process.communicate(timeout=20)
            except subprocess.TimeoutExpired:
                self._process.kill()
                self._process.communicate()
            self._process = None
        if self._log is not None:
            self._log.close()
            self._log = None

    def log(self) -> str:
        """Returns the cluster's log so far, one event per line."""
        if self._log is None:
            return ""
        self._log.seek(0)
        return self._log.read()

    def __enter__(self) -> Cluster:
        self.start()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.stop()

    def _ask(self, method: str, path: str, body: Mapping[str, str] | None = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self._control}/v1/{path}", data, method=method)
        request.add_header("Content-Type", "application/json")
        # Bypass any proxy set in the environment, which could not reach local ports.
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=30) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            raise OdradekError(json.load(error)["error"]) from None
        except OSError as error:
            raise OdradekError(f"no response from the cluster: {error}\n{self.log()}") from None

    def _fault(self, kind: str, node: str, duration: str | None, **more: str) -> list[str]:
        wanted = {"kind": kind, "node": node, **more}
        if duration is not None:
            wanted["for"] = duration
        nodes: list[str] = self._ask("POST", "faults", wanted)["nodes"]
        return nodes

    def crash(self, node: str, duration: str | None = None) -> list[str]:
        """Crashes the nodes that `node` selects. Returns their names."""
        return self._fault("crash", node, duration)

    def shutdown(self, node: str, duration: str | None = None) -> list[str]:
        """Shuts down the nodes that `node` selects, gracefully. Returns their names."""
        return self._fault("shutdown", node, duration)

    def pause(self, node: str, duration: str | None = None) -> list[str]:
        """Pauses the nodes that `node` selects. Returns their names."""
        return self._fault("pause", node, duration)

    def isolate(self, node: str, duration: str | None = None) -> list[str]:
        """Cuts off the nodes that `node` selects from all others, including clients. Returns their names."""
        return self._fault("isolate", node, duration)

    def partition(self, node: str, to: str, duration: str | None = None) -> list[str]:
        """Blocks all traffic between the nodes that `node` and `to` select. Returns the names for `node`."""
        return self._fault("partition", node, duration, to=to)

    def slow_link(self, node: str, latency: str, to: str | None = None, duration: str | None = None) -> list[str]:
        """Adds latency between `node` and `to` (default: all other nodes). Returns the names for `node`."""
        more = {} if to is None else {"to": to}
        return self._fault("slow-link", node, duration, latency=latency, **more)

    def heal(self) -> None:
        """Ends all faults and restarts the nodes that are down."""
        self._ask("DELETE", "faults")

    def state(self) -> dict[str, Any]:
        """Returns the current nodes, faults, and partitions or queues."""
        state: dict[str, Any] = self._ask("GET", "state")
        return state

    def wait_until_healthy(self, timeout: float = 60) -> None:
        """Waits until all nodes run, no fault is left, and the replicas are in sync or there is one primary."""
        deadline = time.monotonic() + timeout
        while True:
            state = self.state()
            if state["healthy"] and not state["faults"]:
                return
            if time.monotonic() > deadline:
                raise OdradekError(f"timed out: not healthy after {timeout} s: {json.dumps(state)}")
            time.sleep(0.1)

    def verdict(self) -> dict[str, Any]:
        """Returns the oracles' verdict on the run so far."""
        verdict: dict[str, Any] = self._ask("GET", "verdict")
        return verdict

    def check(self) -> None:
        """Raises `BrokenPromise` if an oracle has found a violation."""
        violations = self.verdict()["violations"]
        if violations:
            raise BrokenPromise("; ".join(f"{it['oracle']}: {it['summary']}" for it in violations))
