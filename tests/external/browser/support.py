"""Writes reports, starts Chromium, and waits for the viewer in a page."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

from playwright.sync_api import Browser, Page, Playwright

ROOT = Path(__file__).resolve().parents[3]
ODRADEK = os.environ["ODRADEK"]
VIEWER = Path(os.environ["ODRADEK_VIEWER"])
# Chromium resolves no name, so that not even a shortcut that reaches its address bar leads to a request.
OFFLINE_FLAGS = ["--disable-background-networking", "--disable-component-update", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND"]


def launch_chromium(playwright: Playwright, *, density: float = 1, display: str | None = None) -> Browser:
    """Starts Debian's Chromium. With the name of an X display, it has a window there."""
    # With an emulated density alone, Chromium tells the canvas a wrong number of pixels.
    flags = [*OFFLINE_FLAGS, "--enable-unsafe-swiftshader", f"--force-device-scale-factor={density}"]
    environment = {**os.environ, "DISPLAY": display} if display else None
    return playwright.chromium.launch(executable_path=shutil.which("chromium"), args=flags, headless=display is None, env=environment)


def odradek(folder: Path, *arguments: str) -> None:
    result = subprocess.run([ODRADEK, *arguments], cwd=folder, capture_output=True, text=True, check=False)
    assert result.returncode in (0, 1), result.stderr


def report_of_run(folder: Path, *arguments: str) -> Path:
    odradek(folder, "run", *arguments, "--out", "run")
    odradek(folder, "report", "run")
    return folder / "run/report.html"


def wait_for(page: Page, condition: str) -> dict[str, Any]:
    """Waits until the JavaScript expression holds for the viewer's status `it`, and returns that status."""
    for _ in range(600):
        status = page.evaluate("window.odradekViewer && JSON.parse(odradekViewer.status())")
        if status and page.evaluate(f"(it) => {condition}", status):
            return dict(status)
        page.wait_for_timeout(100)
    raise AssertionError(f"{condition} does not hold for {status}")
