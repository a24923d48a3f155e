"""The driver's folder: the copy of the sources, and the result and the log of each suite that has run."""

import fcntl
import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path

from . import DriverError

MARKER = "odradek-suites.lock"


@dataclass(frozen=True)
class Result:
    is_passed: bool
    # The label of the snapshot on which the suite ran.
    commit: str
    seconds: float


class Store:
    def __init__(self) -> None:
        cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
        self.folder = Path(os.environ.get("ODRADEK_SUITES") or cache / "odradek-suites").resolve()
        self.checkout = self.folder / "checkout"
        # The driver overwrites files in this folder, so it must have created it.
        if self.folder.exists() and any(self.folder.iterdir()) and not (self.folder / MARKER).exists():
            raise DriverError(f"{self.folder} has other files; set ODRADEK_SUITES to a new folder")
        self.folder.mkdir(parents=True, exist_ok=True)
        (self.folder / MARKER).touch()
        (self.folder / "results").mkdir(exist_ok=True)

    @contextmanager
    def lock(self) -> Iterator[None]:
        """Waits for other drivers, since all use one copy of the sources."""
        with (self.folder / MARKER).open() as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                print(f"waiting for another run of the suites in {self.folder}", flush=True)
                fcntl.flock(file, fcntl.LOCK_EX)
            yield

    def log(self, key: str) -> Path:
        return self.folder / "results" / f"{key}.log"

    def load(self, key: str) -> Result | None:
        """Returns the stored result. A file that cannot be read counts as none, so its suite runs again."""
        try:
            return Result(**json.loads(self.log(key).with_suffix(".json").read_text()))
        except (OSError, TypeError, ValueError):
            return None

    def save(self, key: str, result: Result) -> None:
        temporary = self.log(key).with_suffix(".new")
        temporary.write_text(json.dumps(asdict(result)) + "\n")
        temporary.replace(temporary.with_suffix(".json"))
