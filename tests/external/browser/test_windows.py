"""Uses a report in windows of Chromium and Firefox, with the keys and the wheel of a virtual display.

A headless browser has no shortcuts of its own, and keys that a driver sends go to the page alone.
"""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from firefox import open_in_firefox
from PIL import ImageGrab
from playwright.sync_api import Playwright
from support import launch_chromium, report_of_run

RECORD_INPUT = """(() => {
    Object.assign(window, { keys: "", errors: [] });
    addEventListener("keydown", (event) => { if (!event.ctrlKey && event.key.length === 1) keys += event.key; }, true);
    addEventListener("error", (event) => errors.push(event.message));
})()"""
THREE_FRAMES = "(async () => { for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame); })()"
STATUS = "(window.odradekViewer && JSON.parse(odradekViewer.status()))"


@dataclass
class Window:
    browser: str
    display: str
    evaluate: Callable[[str], Any]

    def send(self, *command: str) -> None:
        subprocess.run(["xdotool", *command], env={**os.environ, "DISPLAY": self.display}, check=True)

    def wait_until(self, condition: str) -> None:
        """Waits until a JavaScript expression holds, in which `it` is the viewer's status."""
        for _ in range(600):
            if self.evaluate(f"((it) => {condition})({STATUS})"):
                self.evaluate(THREE_FRAMES)
                return
            time.sleep(0.1)
        message = self.evaluate("document.querySelector('[role=status]').textContent")
        raise AssertionError(f"{condition} does not hold for {self.evaluate(STATUS)}. {message}")

    def type(self, text: str) -> None:
        """Types text, which must reach the page and no field of the browser."""
        self.evaluate("keys = ''")
        self.send("type", "--delay", "100", text)
        self.wait_until(f"keys === '{text}'")


@pytest.fixture(scope="module")
def display() -> Iterator[str]:
    command = ["Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1280x800x24"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        assert server.stdout
        name = f":{server.stdout.readline().strip()}"
        # A window gets the keyboard from the window manager.
        with subprocess.Popen(["openbox"], env={**os.environ, "DISPLAY": name}) as manager:
            yield name
            manager.terminate()
        server.terminate()


@pytest.fixture(scope="module")
def report(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return report_of_run(tmp_path_factory.mktemp("window"), "acks-one-loses")


@pytest.fixture(params=["chromium", "firefox"])
def window(request: pytest.FixtureRequest, playwright: Playwright, display: str, report: Path, tmp_path: Path) -> Iterator[Window]:
    if request.param == "firefox":
        with open_in_firefox(report, display, tmp_path) as evaluate:
            yield Window("firefox", display, evaluate)
    else:
        with launch_chromium(playwright, display=display) as browser:
            page = browser.new_page(no_viewport=True)
            page.goto(report.as_uri(), timeout=120_000)
            yield Window("chromium", display, page.evaluate)


def test_a_window_scrolls_the_page_and_gives_its_shortcuts_only_to_the_open_replay(window: Window, report: Path) -> None:
    window.evaluate(RECORD_INPUT)
    window.send("mousemove", "640", "500", "click", "1", "click", "--repeat", "3", "5")
    window.wait_until("scrollY > 0")
    window.send("key", "End")
    window.wait_until("scrollY + innerHeight + 2 >= document.documentElement.scrollHeight")

    # The browser's own search takes the text, so the checks below can fail.
    window.send("key", "ctrl+f", "sleep", "5", "type", "orders")
    window.send("sleep", "2", "key", "Escape", "sleep", "2")
    assert window.evaluate("keys") == ""

    window.evaluate("document.querySelector('.opener').focus()")
    window.send("key", "Return")
    window.wait_until("it?.frames > 0 && !it.playing")
    position = window.evaluate("scrollY")
    window.send("click", "--repeat", "3", "5", "key", "1")
    window.wait_until("it.layout === 'Watch'")
    start = window.evaluate(STATUS)["seconds"]

    window.send("key", "ctrl+f")
    window.wait_until("it.has_dialog")
    window.type("lost")
    window.send("key", "Return")
    window.wait_until("!it.has_dialog && it.layout !== 'Watch'")
    window.send("key", "alt+Left")
    window.wait_until(f"it.layout === 'Watch' && it.seconds === {start}")

    window.send("key", "ctrl+k")
    window.wait_until("it.has_dialog")
    window.type("health")
    window.send("key", "Return")
    window.wait_until("it.layout === 'Health'")

    image = ImageGrab.grab(xdisplay=window.display)
    if out := os.environ.get("OUT"):
        image.save(Path(out, f"window-{window.browser}.png"))
    # This part of the screen is within the canvas.
    assert len(image.crop((100, 300, 900, 700)).getcolors(800 * 400) or []) > 300, "text and shapes have hundreds of colours"

    window.send("key", "space")
    window.wait_until(f"it.playing && it.seconds > {start}")
    assert window.evaluate("[location.href, scrollY, errors]") == [report.as_uri(), position, []]
    window.send("key", "--delay", "50", "Escape", "Escape")
    window.wait_until("!it.playing && getComputedStyle(document.querySelector('canvas')).visibility === 'hidden'")
