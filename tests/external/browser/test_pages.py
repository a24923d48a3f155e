"""Opens the pages that hold the viewer in headless Chromium, from files, and uses them with the mouse."""

from __future__ import annotations

import base64
import io
import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urldefrag

import pytest
from PIL import Image, ImageChops
from playwright.sync_api import Browser, Page, Playwright
from support import (
    ODRADEK,
    ROOT,
    VIEWER,
    launch_chromium,
    odradek,
    report_of_run,
    wait_for,
)

WIDTH = 1440
HEIGHT = 900
# Positions in the canvas, from its top left corner.
PLAY = (110, 18)
# Positions in a lesson, from the canvas's bottom right corner.
NEXT = (-70, -25)
TRY_IT = (-260, -25)


@pytest.fixture(scope="session")
def browser(playwright: Playwright) -> Browser:
    return launch_chromium(playwright)


@pytest.fixture
def page(browser: Browser) -> Iterator[Page]:
    """A page that must make no request but for its own file, and report no error."""
    page = browser.new_page(viewport={"width": WIDTH, "height": HEIGHT}, color_scheme="dark")
    page.set_default_timeout(120_000)
    requests: list[str] = []
    errors: list[str] = []
    page.on("request", lambda request: requests.append(request.url))
    page.on("pageerror", lambda error: errors.append(str(error)))
    page.on("console", lambda message: errors.append(message.text) if message.type == "error" else None)
    yield page
    assert {urldefrag(url).url for url in requests if not url.startswith("data:")} == {urldefrag(page.url).url}
    assert errors == []
    page.close()


@pytest.fixture(scope="session")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    file = tmp_path_factory.mktemp("site") / "index.html"
    subprocess.run([ROOT / "docs/viewer/build", ODRADEK, VIEWER, file], check=True)
    return file


def open_page(page: Page, file: Path) -> dict[str, Any]:
    page.goto(file.as_uri())
    if file.name == "report.html":
        page.get_by_role("button", name="Open the replay").click()
    return wait_for(page, "it.frames > 2")


def click(page: Page, position: tuple[int, int]) -> None:
    canvas = page.locator("canvas")
    box = canvas.bounding_box()
    assert box
    x, y = position
    canvas.click(position={"x": x % box["width"], "y": y % box["height"]}, delay=50)


def picture(page: Page, name: str) -> Image.Image:
    """Returns the canvas, which must not be empty."""
    image = Image.open(io.BytesIO(page.locator("canvas").screenshot())).convert("RGB")
    if out := os.environ.get("OUT"):
        image.save(Path(out, f"{name}.png"))
    assert len(image.getcolors(WIDTH * HEIGHT) or []) > 300, "text and shapes have hundreds of colours"
    return image


def assert_plays(page: Page, name: str) -> None:
    start = wait_for(page, "!it.playing")["seconds"]
    before = picture(page, name)
    click(page, PLAY)
    wait_for(page, f"it.playing && Math.abs(it.seconds - {start}) > 0.3")
    click(page, PLAY)
    wait_for(page, "!it.playing")
    assert ImageChops.difference(before, picture(page, f"{name}-later")).getbbox()


def assert_fits_small_screens(page: Page) -> None:
    page.evaluate("document.querySelectorAll('details').forEach((it) => it.open = true)")
    for width, height in [(390, 760), (768, 1024), (1093, 500)]:
        page.set_viewport_size({"width": width, "height": height})
        assert page.evaluate("document.documentElement.scrollWidth") <= width
    page.set_viewport_size({"width": WIDTH, "height": HEIGHT})


def test_the_page_has_the_keyboard_until_the_replay_is_open(page: Page, tmp_path: Path) -> None:
    page.goto(report_of_run(tmp_path, "acks-one-loses").as_uri())
    assert_fits_small_screens(page)
    page.keyboard.press("End")
    page.wait_for_timeout(500)
    assert page.evaluate("scrollY") > 0 and page.evaluate("window.odradekViewer") is None

    page.evaluate("addEventListener('keydown', (event) => window.lastKey = event, true)")
    page.get_by_role("button", name="Open the replay").click()
    wait_for(page, "it.frames > 2 && !it.playing")
    assert page.locator("canvas").bounding_box() == {"x": 0, "y": 32, "width": WIDTH, "height": HEIGHT - 32}
    page.keyboard.press("Space")
    wait_for(page, "it.playing")
    page.keyboard.press("Control+f")
    wait_for(page, "it.has_dialog")
    assert page.evaluate("lastKey.defaultPrevented")

    page.get_by_role("button", name="Back to the report").click()
    wait_for(page, "!it.playing")
    page.keyboard.press("Control+f")
    assert page.locator("canvas").is_hidden() and not page.evaluate("lastKey.defaultPrevented")


@pytest.mark.parametrize(("width", "height", "density"), [(390, 760, 3), (1093, 500, 1.25), (WIDTH, HEIGHT, 2)])
def test_a_small_or_dense_screen_has_a_sharp_lesson_and_replay(playwright: Playwright, site: Path, width: int, height: int, density: float) -> None:
    dense = launch_chromium(playwright, density=density)
    page = dense.new_page(viewport={"width": width, "height": height}, device_scale_factor=density, locale="ko-KR", reduced_motion="reduce")
    page.set_default_timeout(120_000)
    page.goto(f"{site.as_uri()}#lesson=5")
    wait_for(page, "it.lesson === 5 && it.language === 'ko' && !it.playing")
    # At a fractional density, Chromium rounds the viewport up to whole pixels of the screen.
    assert page.evaluate("document.documentElement.scrollWidth") <= page.evaluate("document.documentElement.clientWidth") <= width + 1
    assert abs(page.evaluate("document.querySelector('canvas').width") - width * density) < 2
    picture(page, f"lesson-{width}")
    assert page.url.endswith("#language=ko&lesson=5")

    page.get_by_role("button", name="A broker fails").click()
    wait_for(page, "it.scenario === 'mail' && it.playing")
    page.keyboard.press("Space")
    status = wait_for(page, "!it.playing")
    assert status["panels"] == (1 if width < 800 else 4)
    picture(page, f"replay-{width}")
    dense.close()


@pytest.mark.parametrize("scenario", ["mail", "rabbitmq/mail", "activemq/mail"])
def test_a_report_of_each_broker_plays(page: Page, tmp_path: Path, scenario: str) -> None:
    status = open_page(page, report_of_run(tmp_path, scenario))
    assert status["events"] == json.loads((tmp_path / "run/verdict.json").read_text())["events"]
    assert_plays(page, scenario.replace("/", "-"))


def test_a_failed_run_opens_at_its_violation_and_the_intent_stays_text(page: Page, tmp_path: Path) -> None:
    intent = "</script><script>window.injected = 1</script>"
    settings = ["--set", f"intent={intent}", "--set", "expect.violation=[]"]
    status = open_page(page, report_of_run(tmp_path, "acks-one-loses", *settings))
    assert (status["layout"], status["violation"]) == ("Investigate", 0)
    assert page.locator(".intent").inner_text() == intent and page.evaluate("window.injected") is None
    picture(page, "failure")


def test_the_report_of_a_table_replays_the_example_of_a_finding(page: Page, tmp_path: Path) -> None:
    shutil.copytree(ROOT / "examples/programs/python", tmp_path, dirs_exist_ok=True)
    odradek(tmp_path, "sweep", "scenario.toml", "--variant", "buggy", "--crash-points", "--quick", "--out", "table")
    odradek(tmp_path, "report", "table")
    page.goto((tmp_path / "table/report.html").as_uri())
    assert_fits_small_screens(page)
    assert page.locator("[href]").count() == 0, "a link is dead if the page is sent alone"
    page.get_by_role("button", name="Replay", exact=True).first.click()
    wait_for(page, "it.layout === 'Journey' && it.violation === 0")
    if out := os.environ.get("OUT"):
        page.screenshot(path=Path(out, "report.png"))
    assert_plays(page, "table")


def test_the_text_shows_without_scripts(browser: Browser, tmp_path: Path) -> None:
    page = browser.new_page(java_script_enabled=False)
    page.goto(report_of_run(tmp_path, "acks-one-loses").as_uri())
    lost = json.loads((tmp_path / "run/verdict.json").read_text())["records"]["lost"]
    assert page.locator(".headline").inner_text().startswith(f"{lost} of ") and page.locator("canvas").is_hidden()
    page.close()


def test_the_viewer_and_the_page_of_mail_are_small_and_start_quickly(page: Page, tmp_path: Path) -> None:
    viewer = json.loads(VIEWER.read_text())
    viewer_bytes = len(base64.b64decode(viewer["module"])) + len(viewer["script"])
    report = report_of_run(tmp_path, "mail")
    session = page.context.new_cdp_session(page)
    session.send("Performance.enable")
    page.goto(report.as_uri())
    page.get_by_role("button", name="Open the replay").click()
    wait_for(page, "it.frames > 0")
    metrics = {it["name"]: it["value"] for it in session.send("Performance.getMetrics")["metrics"]}
    page_bytes = report.stat().st_size
    print(f"viewer {viewer_bytes / 1e6:.2f} MB, page {page_bytes / 1e6:.2f} MB, first frame {metrics['ProcessTime']:.2f} CPU-s")
    assert viewer_bytes <= 6e6 and page_bytes <= 12e6 and metrics["ProcessTime"] <= 3


def test_clicks_lead_through_each_lesson_and_its_experiment_to_mail(page: Page, site: Path) -> None:
    open_page(page, site)
    for number, seconds in enumerate([10, 18, 29.5, 39, 60], start=1):
        # A lesson pauses up to a second after its note.
        paused = wait_for(page, f"it.lesson === {number} && !it.playing && Math.abs(it.seconds - {seconds} - 0.5) < 0.7")["seconds"]
        picture(page, f"lesson-{number}")
        click(page, TRY_IT)
        wait_for(page, f"!it.playing && it.seconds > {paused} + 1")
        picture(page, f"experiment-{number}")
        click(page, NEXT)
    wait_for(page, "it.scenario === 'mail' && it.playing")


def drop(page: Page, files: dict[str, bytes]) -> None:
    script = """(files) => {
        const dataTransfer = new DataTransfer();
        for (const [name, base64] of files) dataTransfer.items.add(new File([Uint8Array.from(atob(base64), (it) => it.charCodeAt(0))], name));
        document.querySelector("canvas").dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
    }"""
    page.evaluate(script, [[name, base64.b64encode(content).decode()] for name, content in files.items()])


def test_a_dropped_trace_opens_and_a_damaged_one_says_what_to_do(page: Page, site: Path, tmp_path: Path) -> None:
    odradek(tmp_path, "run", "acks-one-loses", "--out", "run")
    trace = (tmp_path / "run/trace.jsonl.zst").read_bytes()
    open_page(page, site)
    drop(page, {"trace.jsonl.zst": trace})
    wait_for(page, "it.scenario === 'acks-one-loses' && it.violation === 0")
    for length, advice in [(len(trace) // 2, "events are shown. Get the file again"), (100, "end of file. Get the file again")]:
        drop(page, {"trace.jsonl.zst": trace[:length]})
        wait_for(page, f"it.message?.includes('{advice}')")


def test_all_files_of_a_run_can_be_dropped_and_a_later_verdict_is_read(page: Page, site: Path, tmp_path: Path) -> None:
    odradek(tmp_path, "run", "acks-one-loses", "--out", "run")
    open_page(page, site)
    drop(page, {file.name: file.read_bytes() for file in sorted((tmp_path / "run").iterdir())})
    wait_for(page, "it.scenario === 'acks-one-loses' && !it.message")
    drop(page, {"verdict.json": b'{"schema": 1, "ver'})
    wait_for(page, "it.message?.includes('verdict.json')")
