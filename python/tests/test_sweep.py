"""Tests `sweep` and `test` with built-in services, and with the Python service of examples/programs."""

from __future__ import annotations

import json
import platform
import subprocess
import sys
from pathlib import Path

import pytest

from odradek import OdradekError, ScenarioFailed, crash_points, sweep, test

BILLING = Path(__file__).parents[2] / "examples/programs/python/scenario.toml"

ORDERS = """
schema   = 1
name     = "orders"
intent   = "No acknowledged order is lost when the leader is cut off from the other brokers."
cluster  = { brokers = 3, controllers = 1 }
topic    = [{ name = "orders", partitions = 1, replication = 3 }]
producer = [{ name = "shop", topic = "orders", rate = "2/s", config = { acks = "all" } }]
fault    = [{ at = "1s", kind = "isolate", node = "leader(orders/0)", except = "clients", for = "15s" }]
phases   = { warmup = "3s", chaos = "17s", settle = "20s" }
"""

runs_programs = pytest.mark.skipif((sys.platform, platform.machine()) != ("linux", "x86_64"), reason="programs run on x86-64 Linux")


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("GITHUB_STEP_SUMMARY", raising=False)
    Path("orders.toml").write_text(ORDERS)


def with_this_python(script: str) -> dict[str, str]:
    return {"processor.billing.command": json.dumps([sys.executable, script])}


def test_a_sweep_that_passes_leaves_no_files() -> None:
    sweep("orders.toml", seeds=2)
    assert list(Path().iterdir()) == [Path("orders.toml")]


def test_a_failure_has_the_verdict_and_a_command_that_repeats_it() -> None:
    with pytest.raises(ScenarioFailed, match="1x lost-write/acked-one") as failure:
        sweep("orders.toml", seeds=range(3, 100), variant="written", jobs=1, overrides={"producer.shop.config.acks": "1"})
    assert "1 of 97 runs" in str(failure.value)
    again = str(failure.value).split("again: ")[1].splitlines()[0]
    repeated = subprocess.run(f"{again} --json", shell=True, capture_output=True, text=True)
    assert json.loads(repeated.stdout)["explanation"]["harm"] in str(failure.value)


def test_a_mark_that_no_seed_reaches_fails_the_sweep() -> None:
    with pytest.raises(ScenarioFailed, match="never reached: orders: unclean-election"):
        sweep("orders.toml", seeds=1, overrides={"expect.sometimes": '["unclean-election"]'})


def test_bad_input_is_an_error_and_not_a_failed_scenario() -> None:
    with pytest.raises(OdradekError, match="cannot read missing.toml"):
        sweep("missing.toml")
    with pytest.raises(OdradekError, match="other"):
        sweep("orders.toml", variant="other")
    for seeds in (0, range(4, 4), range(0, 10, 2)):
        with pytest.raises(ValueError, match="seeds must be"):
            sweep("orders.toml", seeds)


def test_a_snapshot_fails_until_it_is_accepted_and_again_when_it_changes() -> None:
    with pytest.raises(ScenarioFailed, match="orders"):
        test("orders.toml", snapshots=Path("my snapshots"))
    test(Path("orders.toml"), snapshots="my snapshots", accept=True)
    test(".", snapshots="my snapshots", filter="orders", jobs=1)
    Path("orders.toml").write_text(ORDERS.replace('for = "15s"', 'for = "1s"'))
    with pytest.raises(ScenarioFailed, match="isolate"):
        test("orders.toml", snapshots="my snapshots")


def test_no_scenario_to_test_is_an_error() -> None:
    with pytest.raises(OdradekError, match="scenario"):
        test()


def test_pytest_does_not_collect_the_imported_function() -> None:
    Path("test_import.py").write_text("from odradek import test\ndef test_own(): pass\n")
    collected = subprocess.run([sys.executable, "-m", "pytest", "--collect-only", "-q"], capture_output=True, text=True).stdout
    assert [line for line in collected.splitlines() if "::" in line] == ["test_import.py::test_own"]


@runs_programs
def test_a_correct_program_passes() -> None:
    sweep(BILLING, seeds=range(1, 2), variant="fixed", overrides=with_this_python("billing_fixed.py"))


@runs_programs
def test_a_program_that_no_flow_checks_fails_unless_that_is_allowed() -> None:
    overrides = {**with_this_python("billing_fixed.py"), "expect.flows": "[]"}
    with pytest.raises(ScenarioFailed, match="no flow or query covers its work"):
        sweep(BILLING, seeds=range(1, 2), variant="fixed", overrides=overrides)
    with pytest.warns(UserWarning, match="no flow or query covers its work"):
        sweep(BILLING, seeds=range(1, 2), variant="fixed", overrides=overrides, allow_incomplete=True)


@runs_programs
def test_the_failure_of_a_program_has_its_last_lines(tmp_path: Path) -> None:
    script = tmp_path / "broken.py"
    script.write_text("raise KeyError('DATABASE_' + 'URL')")
    with pytest.raises(ScenarioFailed, match="KeyError: 'DATABASE_URL'"):
        sweep(BILLING, seeds=1, variant="fixed", overrides=with_this_python(str(script)))


@runs_programs
def test_crash_points_raise_with_the_table_and_refuse_a_scenario_without_a_program() -> None:
    Path("app.sh").write_text("while :; do echo x >> n; n=$(wc -l < n); echo accepted $n; echo stored $n; sleep 3; done")
    Path("app.toml").write_text("""
        schema = 1
        name = "app"
        intent = "Each accepted order is stored."
        producer = [{ name = "app", command = ["sh", "app.sh"], facts = { accepted = 'accepted (.+)', stored = 'stored (.+)' } }]
        expect.flows = [{ from = "fact(accepted)", to = "fact(stored)", by = "value" }]
    """)
    with pytest.raises(ScenarioFailed, match=r"fact stored +LOST +fine"):
        crash_points("app.toml", jobs=1)
    with pytest.raises(OdradekError, match="no service with a `command`"):
        crash_points("orders.toml")
