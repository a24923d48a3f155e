"""Finds and runs the program `odradek`."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sysconfig
import warnings
from pathlib import Path

from ._errors import OdradekError, ScenarioFailed


def find_program() -> str:
    """Returns `ODRADEK`, or the program beside Python's scripts, or that on the `PATH`."""
    named = os.environ.get("ODRADEK")
    installed = Path(sysconfig.get_path("scripts")) / "odradek"
    found = named or (str(installed) if installed.exists() else shutil.which("odradek"))
    if not found:
        raise OdradekError("the program odradek is not installed; set ODRADEK to its path")
    return found


def run_scenarios(arguments: list[str], heading: str = "") -> None:
    """Runs a command that judges scenarios, and turns its exit status and its warnings into those of Python."""
    __tracebackhide__ = True
    command = [find_program(), *arguments]
    environment = {**os.environ, "ODRADEK_PROGRESS_JSON": "1"}
    result = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace", env=environment
    )
    lines = [_read_line(line) for line in result.stderr.split("\n")]
    # The program also prints each warning as text.
    stderr = "\n".join(text for kind, text in lines if kind != "warning")
    output = f"{heading}\n{stderr}{result.stdout}".rstrip()
    if result.returncode == 1:
        raise ScenarioFailed(output)
    if result.returncode != 0:
        raise OdradekError(output)
    if any(kind == "warning" for kind, _ in lines):
        warnings.warn(output, stacklevel=3)


def _read_line(line: str) -> tuple[str, str]:
    """Returns the kind and the text of a line of standard error. A line that is not JSON has the kind `text`."""
    try:
        fields = json.loads(line)
    except ValueError:
        return "text", line
    for kind in ("progress", "error", "warning"):
        if isinstance(fields, dict) and kind in fields:
            return kind, str(fields[kind])
    return "text", line
