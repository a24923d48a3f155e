"""Runs `odradek serve`, and controls it over HTTP."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from datetime import timedelta
from pathlib import Path
from types import TracebackType
from typing import Any, Literal, Union

from ._errors import BrokenPromise, OdradekError
from ._program import find_program
from ._random_faults import KINDS, RandomFaults

# A number of seconds, a `timedelta`, or a text such as "500ms".
Duration = Union[float, timedelta, str]
Setting = Union[str, int, float, bool]

# The seconds after which a process that hangs is killed. A working process ends at once, whatever faults are active.
_STOP_TIMEOUT = 5

# The last of these is called before a cluster starts, and returns the file for its trace. Each pytest session adds one.
observers: list[Callable[[Cluster], Path | None]] = []


def _format_duration(duration: Duration) -> str:
    if isinstance(duration, str):
        return duration
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
    return f"{seconds:.6f}s"


def _format_setting(value: Setting) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


class Cluster:
    """Kafka, RabbitMQ or ActiveMQ brokers on free ports of this machine. Use it in a `with` statement, or call `start` and `stop`."""

    def __init__(
        self,
        brokers: int | None = None,
        controllers: int | None = None,
        settings: Mapping[str, Setting] | None = None,
        properties: str | os.PathLike[str] | None = None,
        *,
        system: Literal["kafka", "rabbitmq", "activemq"] = "kafka",
        virtual_hosts: Sequence[str] = (),
        users: Mapping[str, str] | None = None,
        tls: bool = False,
        short_timeouts: bool = False,
        trace: str | os.PathLike[str] | None = None,
        allow: Sequence[str] = (),
    ) -> None:
        """`brokers` is 3 by default, or 2 for ActiveMQ. `settings` have the names of `server.properties`, `rabbitmq.conf`
        or `activemq.xml`.

        Only Kafka has `controllers` (default: 1), and `properties`: the path of a broker's `server.properties`, whose
        values `settings` override. Only RabbitMQ has `virtual_hosts`, which exist besides `/`.

        `users` maps the names with which clients must log in to their passwords. With `tls` clients must use TLS, and
        trust the authority in `ca`.

        With `short_timeouts` the cluster notices a failed node within about 2 s. `trace` is a file for all events.

        `allow` has the signatures of the losses that `verdict` and `check` permit, such as `lost-write/acked-one`.
        """
        if isinstance(allow, str):
            raise TypeError(f"allow takes a list of signatures, such as [{allow!r}]")
        if isinstance(virtual_hosts, str):
            raise TypeError(f"virtual_hosts takes a list of names, such as [{virtual_hosts!r}]")
        if any(":" in name for name in users or {}):
            raise ValueError("the name of a user must not contain a colon")
        self._system = system
        self._options = ["--system", system]
        if brokers is not None:
            self._options += ["--brokers", str(brokers)]
        if system == "kafka" or controllers is not None:
            self._options += ["--controllers", str(1 if controllers is None else controllers), "--controller-port", "0"]
        self._options += [f"--vhost={name}" for name in virtual_hosts]
        self._options += [f"--user={name}:{password}" for name, password in (users or {}).items()]
        self._options += [f"--allow={signature}" for signature in allow]
        if tls:
            self._options.append("--tls")
        if properties is not None:
            self._options += ["--properties", os.fspath(properties)]
        for name, value in (settings or {}).items():
            self._options += ["--set", f"{name}={_format_setting(value)}"]
        if short_timeouts:
            self._options.append("--short-timeouts")
        self._short_timeouts = short_timeouts
        self._trace = None if trace is None else Path(trace).absolute()
        self._process: subprocess.Popen[str] | None = None
        # The temporary folder of the running process, with its log and data.
        self._folder: Path | None = None
        self._final_log = ""
        self._final_verdict: dict[str, Any] | None = None
        # The findings that have been raised as `BrokenPromise`: each signature with its time or its text.
        self._raised: set[tuple[str, object]] = set()
        self._control = ""
        self._bootstrap = ""
        self._openwire = self._stomp = ""
        self._url = ""
        self._urls: list[str] = []
        self._ca = ""

    @property
    def bootstrap_servers(self) -> str:
        """The value of `bootstrap.servers` for Kafka's clients: each broker's `HOST:PORT`, separated by commas."""
        return self._bootstrap

    @property
    def openwire_url(self) -> str:
        """The `failover:` URL with all brokers, for ActiveMQ's Java client."""
        return self._require_activemq(self._openwire)

    @property
    def stomp_addresses(self) -> list[tuple[str, int]]:
        """The host and the STOMP port of each ActiveMQ broker, as stomp.py takes them."""
        addresses = [address.rpartition(":") for address in self._require_activemq(self._stomp).split(",")]
        return [(host, int(port)) for host, _, port in addresses]

    def _require_activemq(self, address: str) -> str:
        if not address:
            raise OdradekError('only a started cluster with system="activemq" serves OpenWire and STOMP')
        return address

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

    @property
    def ca(self) -> str:
        """The path of the PEM file with the cluster's certificate authority. Each start makes a new one."""
        if not self._ca:
            raise OdradekError("there is no certificate authority: pass tls=True, and start the cluster")
        return self._ca

    def start(self) -> None:
        """Starts the cluster and waits until it is ready."""
        if self._process is not None:
            raise OdradekError("the cluster is already running")
        command = [find_program(), "serve", "--json", "--stop-on-eof", "--port", "0", "--control", "127.0.0.1:0", *self._options]
        self._final_verdict, self._raised = None, set()
        self._folder = Path(tempfile.mkdtemp(prefix="odradek-"))
        try:
            trace = observers[-1](self) if observers else self._trace
            command += [] if trace is None else ["--trace", os.fspath(trace)]
            # The data goes into this folder too, so that `stop` can remove it after a kill. The pipe to standard input
            # ends the process if Python is killed.
            environment = {**os.environ, "TMPDIR": os.fspath(self._folder)}
            with open(self._folder / "log", "wb") as log:
                self._process = subprocess.Popen(
                    command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, env=environment, text=True
                )
            assert self._process.stdout is not None
            line = self._process.stdout.readline()
            if not line:
                self._process.wait()
                raise OdradekError(f"the cluster did not start: {self.log()}")
            ready = json.loads(line)
        except BaseException:
            self.stop()
            raise
        self._openwire, self._stomp = ready.get("openwire", ""), ready.get("stomp", "")
        self._bootstrap, self._control = ready["bootstrap"], ready["control"]
        self._url, self._urls = ready.get("url", ""), ready.get("urls", [])
        self._ca = ready.get("ca", "")

    def stop(self) -> None:
        """Kills the nodes and deletes their data. `log`, `verdict` and `check` still work afterwards."""
        process, self._process = self._process, None
        if process is not None:
            process.terminate()
            try:
                output, _ = process.communicate(timeout=_STOP_TIMEOUT)
            except subprocess.TimeoutExpired:
                process.kill()
                output, _ = process.communicate()
            # The last line of a process that ended in order is its verdict.
            with suppress(IndexError, ValueError):
                last = json.loads(output.splitlines()[-1])
                self._final_verdict = last if "violations" in last else None
        if self._folder is not None:
            self._final_log = self.log()
            shutil.rmtree(self._folder, ignore_errors=True)
            self._folder = None

    def log(self) -> str:
        """Returns the cluster's log so far, one event per line."""
        if self._folder is not None:
            with suppress(FileNotFoundError):
                return (self._folder / "log").read_text(encoding="utf-8", errors="replace")
        return self._final_log

    def __enter__(self) -> Cluster:
        self.start()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.stop()

    def _ask(self, method: str, path: str, body: Mapping[str, object] | None = None) -> Any:
        if self._process is None:
            raise OdradekError("the cluster is not running")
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

    def create_topic(
        self, name: str, partitions: int = 1, replication_factor: int | None = None, config: Mapping[str, Setting] | None = None
    ) -> None:
        """Creates a Kafka topic, and waits until its partitions have leaders.

        `replication_factor` is 3 by default, or the number of brokers if that is lower.
        """
        settings = {key: _format_setting(value) for key, value in (config or {}).items()}
        self._ask("POST", "topics", {"name": name, "partitions": partitions, "replication_factor": replication_factor, "config": settings})

    def _fault(self, kind: str, node: str, duration: Duration | None, **more: str) -> list[str]:
        wanted = {"kind": kind, "node": node, **more}
        if duration is not None:
            wanted["for"] = _format_duration(duration)
        nodes: list[str] = self._ask("POST", "faults", wanted)["nodes"]
        return nodes

    def crash(self, node: str, duration: Duration | None = None) -> list[str]:
        """Crashes the nodes that `node` selects. Returns their names."""
        return self._fault("crash", node, duration)

    def shutdown(self, node: str, duration: Duration | None = None) -> list[str]:
        """Shuts down the nodes that `node` selects, gracefully. Returns their names."""
        return self._fault("shutdown", node, duration)

    def pause(self, node: str, duration: Duration | None = None) -> list[str]:
        """Pauses the nodes that `node` selects. Returns their names."""
        return self._fault("pause", node, duration)

    def isolate(self, node: str, duration: Duration | None = None) -> list[str]:
        """Cuts off the nodes that `node` selects from all others, including clients. Returns their names."""
        return self._fault("isolate", node, duration)

    def partition(self, node: str, to: str, duration: Duration | None = None) -> list[str]:
        """Blocks all traffic between the nodes that `node` and `to` select. Returns the names for `node`."""
        return self._fault("partition", node, duration, to=to)

    def slow_link(self, node: str, latency: Duration, to: str | None = None, duration: Duration | None = None) -> list[str]:
        """Adds latency between `node` and `to` (default: all other nodes). Returns the names for `node`."""
        more = {} if to is None else {"to": to}
        return self._fault("slow-link", node, duration, latency=_format_duration(latency), **more)

    def random_faults(
        self,
        seed: int | None = None,
        *,
        kinds: Sequence[str] = KINDS,
        nodes: Sequence[str] | None = None,
        max_duration: float | None = None,
    ) -> RandomFaults:
        """Returns a context manager that injects random faults, one at a time, while its block runs.

        `seed` is by default the environment variable `ODRADEK_SEED`, or random. `nodes` are by default all brokers.
        `max_duration` is in seconds; by default it is long enough for some faults to cause a failover.
        """
        if nodes is None:
            nodes = [node["name"] for node in self.state()["nodes"] if node["name"].startswith("broker-")]
        if max_duration is None:
            max_duration = 4 if self._short_timeouts else 15
        return RandomFaults(self, seed, kinds, nodes, max_duration)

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
        if self._final_verdict is not None:
            return self._final_verdict
        if self._process is None and self._control:
            raise OdradekError(f"the cluster ended without a verdict\n{self.log()}")
        verdict: dict[str, Any] = self._ask("GET", "verdict")
        return verdict

    def check(self) -> None:
        """Raises `BrokenPromise` if an oracle has found a violation, or if records cannot be checked."""
        __tracebackhide__ = True
        self._raised.clear()
        self._check_new()

    def _check_after_test(self) -> None:
        """Checks the cluster after a test. Ends the faults first if they keep records from being checked."""
        __tracebackhide__ = True
        if self._process is not None and self.verdict()["unchecked"]:
            self.heal()
            self.wait_until_healthy()
        self._check_new()

    def _check_new(self) -> None:
        """Raises `BrokenPromise` for the violations and unchecked records for which it has not been raised yet."""
        __tracebackhide__ = True
        verdict = self.verdict()
        findings = {(it["signature"], it["at"]): f"{it['signature']}: {it['summary']}" for it in verdict["violations"]}
        findings |= {(it["signature"], it["summary"]): f"not checked: {it['signature']}: {it['summary']}" for it in verdict["unchecked"]}
        new = [text for key, text in findings.items() if key not in self._raised]
        self._raised.update(findings)
        if new:
            raise BrokenPromise("; ".join(new))
