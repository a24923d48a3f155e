"""Runs the commands of suites in the copy of the sources, several at a time, and stops them when the driver ends."""

import os
import shutil
import signal
import subprocess
import time
from collections.abc import Generator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from .table import Form, Suite

# A suite is stopped after this many times its usual time, plus an allowance for installations and first builds.
TIMEOUT_FACTOR, INSTALLATION_MINUTES = 4, 45
STOP_SECONDS = 10


@dataclass(frozen=True)
class Job:
    suite: Suite
    form: Form
    key: str
    log: Path


class Process:
    """A job that has started, in a process group of its own."""

    def __init__(self, job: Job, folder: Path, variables: dict[str, str], scratch: Path) -> None:
        self.job, self.began, self.scratch = job, time.monotonic(), scratch / job.suite.name
        self.scratch.mkdir()
        command = ["bash", "-euo", "pipefail", "-c", job.form.command]
        with job.log.open("w") as log:
            self.child = subprocess.Popen(
                command,
                cwd=folder,
                env=variables | {"OUT": str(self.scratch)},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    @property
    def seconds(self) -> float:
        return time.monotonic() - self.began

    def poll(self) -> int | None:
        """Returns the exit status once the job has ended or timed out."""
        limit = TIMEOUT_FACTOR * self.job.form.minutes + INSTALLATION_MINUTES
        if self.child.poll() is None and self.seconds > limit * 60:
            self.stop()
            with self.job.log.open("a") as log:
                print(f"error: the suite was stopped after its limit of {limit:.0f} minutes", file=log)
            return 124
        return self.child.returncode

    def stop(self) -> None:
        """Ends the process group. SIGTERM comes first, so that scripts can stop their servers."""
        with suppress(ProcessLookupError, PermissionError, subprocess.TimeoutExpired):
            os.killpg(self.child.pid, signal.SIGTERM)
            self.child.wait(STOP_SECONDS)
        if self.child.poll() is None:
            os.killpg(self.child.pid, signal.SIGKILL)
            self.child.wait()


def can_start(job: Job, running: list[Job], limit: int) -> bool:
    return not running or (len(running) < limit and not any(it.suite.is_alone for it in [job, *running]))


def run_jobs(jobs: list[Job], limit: int, folder: Path, variables: dict[str, str], scratch: Path) -> Generator[tuple[Process, int], None, None]:
    """Yields each job with its exit status when it ends. The job's scratch folder is removed afterwards."""
    # The longest begin first, so that no core waits for one of them at the end.
    pending = sorted(jobs, key=lambda job: (job.suite.is_alone, -job.form.minutes))
    running: list[Process] = []
    try:
        while pending or running:
            while pending and can_start(pending[0], [it.job for it in running], limit):
                job = pending.pop(0)
                print(f"{job.suite.name}: started, about {job.form.minutes:g} min; {job.log}", flush=True)
                running.append(Process(job, folder, variables, scratch))
            time.sleep(0.05)
            for process in list(running):
                if (status := process.poll()) is not None:
                    running.remove(process)
                    process.stop()
                    yield process, status
                    shutil.rmtree(process.scratch, ignore_errors=True)
    finally:
        for process in running:
            process.stop()
