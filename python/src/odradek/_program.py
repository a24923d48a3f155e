"""Finds the program `odradek`."""

from __future__ import annotations

import os
import shutil
import sysconfig
from pathlib import Path

from ._errors import OdradekError


def find_program() -> str:
    """Returns `ODRADEK`, or the program beside Python's scripts, or that on the `PATH`."""
    named = os.environ.get("ODRADEK")
    installed = Path(sysconfig.get_path("scripts")) / "odradek"
    found = named or (str(installed) if installed.exists() else shutil.which("odradek"))
    if not found:
        raise OdradekError("the program odradek is not installed; set ODRADEK to its path")
    return found
