"""Finds and runs the program `odradek`."""

from __future__ import annotations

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
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace")
    output = f"{heading}\n{result.stderr}{result.stdout}".rstrip()
    if result.returncode == 1:
        raise ScenarioFailed(output)
    if result.returncode != 0:
        raise OdradekError(output)
    if "\nwarning:" in output or "INCOMPLETE" in output:
        warnings.warn(output, stacklevel=3)
