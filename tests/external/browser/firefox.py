"""Starts Debian's Firefox, and evaluates JavaScript in its page over WebDriver BiDi. Playwright needs a Firefox of its own."""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from websockets.sync.client import connect

PREFERENCES = {
    # Not even a shortcut that reaches the address bar leads to a request.
    "network.dns.disabled": True,
    "network.proxy.type": 0,
    "app.normandy.enabled": False,
    "services.settings.server": "data:,#remote-settings-dummy/v1",
    # A virtual display has no GPU.
    "webgl.force-enabled": True,
}
TIMEOUT_SECONDS = 120


def read_address(profile: Path) -> str:
    """Waits for the file in which Firefox names its port."""
    for _ in range(TIMEOUT_SECONDS * 10):
        try:
            server = json.loads((profile / "WebDriverBiDiServer.json").read_text())
        except (FileNotFoundError, json.JSONDecodeError):
            time.sleep(0.1)
        else:
            return f"ws://{server['ws_host']}:{server['ws_port']}/session"
    raise AssertionError("Firefox has not started")


@contextmanager
def open_in_firefox(file: Path, display: str, profile: Path) -> Iterator[Callable[[str], Any]]:
    """Shows a file in a window, and yields a function that returns the value of an expression there."""
    (profile / "user.js").write_text("".join(f'user_pref("{name}", {json.dumps(value)});\n' for name, value in PREFERENCES.items()))
    command = ["firefox-esr", "--no-remote", "--profile", str(profile), "--remote-debugging-port", "0", "about:blank"]
    # A release of Firefox ignores `services.settings.server` without this variable.
    environment = {**os.environ, "DISPLAY": display, "MOZ_REMOTE_SETTINGS_DEVTOOLS": "1"}
    process = subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        with connect(read_address(profile), proxy=None, open_timeout=TIMEOUT_SECONDS) as socket:

            def call(method: str, **parameters: Any) -> Any:
                socket.send(json.dumps({"id": 1, "method": method, "params": parameters}))
                response = json.loads(socket.recv(TIMEOUT_SECONDS))
                assert response["type"] == "success", response
                return response["result"]

            def evaluate(expression: str) -> Any:
                script = f"(async () => JSON.stringify(await ({expression}) ?? null))()"
                result = call("script.evaluate", expression=script, target={"context": context}, awaitPromise=True)
                assert result["type"] == "success", result
                return json.loads(result["result"]["value"])

            call("session.new", capabilities={})
            context = call("browsingContext.getTree")["contexts"][0]["context"]
            call("browsingContext.navigate", context=context, url=file.as_uri(), wait="complete")
            yield evaluate
    finally:
        process.terminate()
        process.wait()
