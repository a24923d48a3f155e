"""Reads the table of suites, and decides which files each one covers."""

import hashlib
import tomllib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any

from . import DriverError

PATH = ".ci/suites.toml"
FORMS = ("sample", "full", "explore")
# The tools that are built from the sources: the program, and the optimised test programs, which `.ci/slow-tests` builds.
PROGRAM, TEST_PROGRAMS = "odradek", "tests"


@dataclass(frozen=True)
class Form:
    """One way to run a suite."""

    command: str
    # The usual wall time on two cores, once the tools are installed.
    minutes: float


@dataclass(frozen=True)
class Suite:
    name: str
    checks: str
    patterns: tuple[str, ...]
    tools: tuple[str, ...]
    # The arguments of tests/external/require for the tools.
    packages: tuple[str, ...]
    forms: Mapping[str, Form]
    is_alone: bool

    def covered(self, paths: Iterable[str]) -> list[str]:
        """Returns the paths that the suite covers. No suite covers the README of a crate, which nothing reads."""
        is_readme = "crates/*/README.md"
        return [path for path in paths if not matches(path, is_readme) and any(matches(path, it) for it in self.patterns)]

    def key(self, form: str, files: Mapping[str, str], program_hash: str) -> str:
        """Identifies a result by the command, the covered files' content, and the program if that was not built from those files."""
        content = [(path, files[path]) for path in sorted(self.covered(files))]
        identity = (self.name, self.forms[form].command, content, program_hash if PROGRAM in self.tools else "")
        return hashlib.sha256(repr(identity).encode()).hexdigest()[:32]


def matches(path: str, pattern: str) -> bool:
    """Whether the pattern names the file or a folder above it. `*` also matches slashes."""
    if "*" not in pattern:
        return path == pattern or path.startswith(f"{pattern}/")
    return fnmatchcase(path, pattern) or fnmatchcase(path, f"{pattern}/*")


def parse(text: str, paths: Iterable[str]) -> list[Suite]:
    """Reads the table. A pattern that matches none of `paths` is an error, so that a moved folder does not lose its suites."""
    try:
        table = tomllib.loads(text)
        suites = [parse_row(name, dict(row), table) for name, row in table["suites"].items()]
    except (KeyError, TypeError, ValueError) as error:
        raise DriverError(f"{PATH}: a missing or unknown name, or wrong syntax: {error}") from error
    paths = list(paths)
    for pattern in sorted({pattern for suite in suites for pattern in suite.patterns}):
        if not any(matches(path, pattern) for path in paths):
            raise DriverError(f"{PATH}: `{pattern}` matches no file; correct or remove it")
    return suites


def parse_row(name: str, row: dict[str, Any], table: dict[str, Any]) -> Suite:
    def expand(entries: list[str]) -> list[str]:
        return [it for entry in entries for it in (expand(table["areas"][entry[1:]]) if entry.startswith("@") else [entry])]

    tools = tuple(row.pop("tools"))
    row.setdefault("full", row["sample"])
    suite = Suite(
        name,
        checks=row.pop("checks"),
        patterns=tuple(expand([*row.pop("covers"), *table.get("covered-by-all", [])])),
        tools=tools,
        packages=tuple(package for tool in tools for package in table["tools"][tool]),
        forms={form: Form(**row.pop(form)) for form in FORMS if form in row},
        is_alone=row.pop("alone", False),
    )
    if row:
        raise ValueError(f"{', '.join(row)} in the suite {name}")
    return suite


def find(suites: list[Suite], name: str) -> Suite:
    for suite in suites:
        if name == suite.name:
            return suite
    raise DriverError(f"unknown suite {name}; the suites are: {' '.join(suite.name for suite in suites)}")
