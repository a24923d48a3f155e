"""Tests the driver on a small repository, and the selection on the real table. `python3 -m unittest discover -s .ci` runs it."""

import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path

from . import table
from .main import ROOT
from .snapshot import IDENTITY, Snapshot, git

# Each suite records that it ran. `second` waits while the file `hold` exists.
TABLE = """
tools = { odradek = [] }
[suites.first]
checks = "a"
covers = ["a"]
tools = []
sample = { minutes = 2, command = 'echo first >>$MARKS/ran; grep good a/file' }
full = { minutes = 2, command = 'echo first-full >>$MARKS/ran' }
explore = { minutes = 2, command = 'echo $DAY >$OUT/plan; exit $(cat $MARKS/status)' }
[suites.second]
checks = "b"
covers = ["b"]
tools = ["odradek"]
sample = { minutes = 1, command = 'echo second >>$MARKS/ran; while [ -e $MARKS/hold ]; do sleep 0.05; done; grep good b/file; $ODRADEK' }
full = { minutes = 1, command = 'echo second-full >>$MARKS/ran' }
"""


class Driver(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.repository, self.program = self.folder / "repository", self.folder / "program"
        shutil.copytree(ROOT / ".ci", self.repository / ".ci")
        for path, text in {table.PATH: TABLE, "a/file": "good", "b/file": "good", ".gitignore": "__pycache__\nruns"}.items():
            self.write(path, text)
        git(self.repository, "init")
        self.commit()
        self.program.write_text("#!/bin/sh\n")
        self.program.chmod(0o755)
        self.variables = os.environ | {"ODRADEK": str(self.program), "ODRADEK_SUITES": str(self.folder / "store"), "MARKS": str(self.folder)}

    def write(self, path: str, text: str) -> None:
        (self.repository / path).parent.mkdir(exist_ok=True)
        (self.repository / path).write_text(text)

    def commit(self) -> None:
        git(self.repository, "add", "--all")
        git(self.repository, "commit", "--no-gpg-sign", "--message=A change", **IDENTITY)

    def call(self, command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(f".ci/{command}".split(), cwd=self.repository, env=self.variables, capture_output=True, text=True)

    def ran(self) -> list[str]:
        return sorted((self.folder / "ran").read_text().split()) if (self.folder / "ran").exists() else []

    def assert_runs(self, command: str, suites: list[str], status: int = 0) -> str:
        (self.folder / "ran").unlink(missing_ok=True)
        done = self.call(command)
        self.assertEqual((self.ran(), done.returncode), (suites, status), done.stdout + done.stderr)
        return done.stdout + done.stderr

    def wait_until(self, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)

    def test_a_change_runs_only_the_suite_that_covers_it_and_only_once(self) -> None:
        self.assert_runs("suites", [])
        self.write("a/new", "untracked")
        self.assert_runs("suites --status", [], 1)
        self.assert_runs("suites", ["first"])
        self.commit()
        self.assertIn("stored", self.assert_runs("suites --since HEAD~", []))
        (self.repository / "a/new").unlink()
        self.assert_runs("suites", ["first"])

    def test_a_failing_sample_fails_the_driver_each_time_and_the_others_still_run(self) -> None:
        self.write("a/file", "bad")
        self.assertRegex(self.assert_runs("suites --all", ["first", "second"], 1), "first .* FAILED")
        self.assert_runs("suites --all", ["first"], 1)
        self.assert_runs("suites --all --status", [], 1)

    def test_another_program_or_form_reuses_no_result(self) -> None:
        self.assert_runs("suites --all", ["first", "second"])
        self.program.write_text("#!/bin/sh\nexit 1\n")
        self.assert_runs("suites --all", ["second"], 1)
        self.assert_runs("suites --full first", ["first-full"])

    def test_an_interrupted_run_continues_with_the_unfinished_suite(self) -> None:
        (self.folder / "hold").touch()
        with subprocess.Popen([".ci/suites", "--all", "--jobs=1"], cwd=self.repository, env=self.variables, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as driver:
            self.wait_until(lambda: "second" in self.ran())
            driver.send_signal(signal.SIGINT)
        self.assertEqual(driver.returncode, 130)
        (self.folder / "hold").unlink()
        self.assert_runs("suites --all", ["second"])

    def test_a_run_in_the_background_sees_no_later_change_of_the_files_or_the_program(self) -> None:
        (self.folder / "hold").touch()
        self.assertEqual(self.call("suites second --background").returncode, 0)
        self.write("b/file", "bad")
        self.program.write_text("#!/bin/sh\nexit 1\n")
        (self.folder / "hold").unlink()
        self.wait_until(lambda: any(self.folder.glob("store/results/*.json")))
        self.assert_runs("suites second --status", [], 1)
        self.write("b/file", "good")
        self.program.write_text("#!/bin/sh\n")
        self.assert_runs("suites second", [])

    def test_nightly_always_runs_the_full_form_also_under_a_replaced_name(self) -> None:
        self.assert_runs("nightly", ["first-full", "second-full"])
        self.assert_runs("nightly first", ["first-full"])
        self.assertEqual(self.assert_runs("nightly --list", []), "first\nsecond\n")
        self.assertIn("unknown suite third", self.assert_runs("nightly third", [], 2))

    def test_a_finding_of_explore_is_kept_and_only_an_error_fails(self) -> None:
        self.variables["DAY"] = "7"
        (self.folder / "status").write_text("1")
        self.assertIn("FOUND", self.assert_runs("explore", []))
        self.assertEqual((self.repository / "runs/explore/7/first/plan").read_text(), "7\n")
        (self.folder / "status").write_text("2")
        self.assert_runs("explore", [], 1)

    def test_a_wrong_table_or_a_foreign_folder_is_refused(self) -> None:
        self.write(table.PATH, TABLE.replace('["a"]', '["moved"]'))
        self.assertIn("`moved` matches no file", self.assert_runs("suites --all", [], 2))
        self.write(table.PATH, TABLE + "smaple = 1")
        self.assertIn("smaple in the suite second", self.assert_runs("suites --all", [], 2))
        self.write(table.PATH, TABLE)
        self.variables["ODRADEK_SUITES"] = str(self.repository / "a")
        self.assertIn("has other files", self.assert_runs("suites --all", [], 2))


class Table(unittest.TestCase):
    snapshot: Snapshot
    suites: list[table.Suite]

    @classmethod
    def setUpClass(cls) -> None:
        cls.snapshot = Snapshot.take(ROOT)
        cls.suites = table.parse(cls.snapshot.read(table.PATH), cls.snapshot.files)

    def selected(self, folder: str) -> set[str]:
        paths = [path for path in self.snapshot.files if table.matches(path, folder)]
        return {suite.name for suite in self.suites if suite.covered(paths)}

    def test_a_change_of_one_broker_selects_its_suites_and_not_those_of_another(self) -> None:
        own = {
            "kafka": {"real-kafka", "kafka-tools", "librdkafka", "sasl", "original-history", "rust-service"},
            "rabbitmq": {"real-rabbitmq", "rabbitmq-management", "original-policies"},
            "activemq": {"real-activemq"},
        }
        for broker, suites in own.items():
            self.assertEqual(self.selected(f"crates/brokers/{broker}") & set().union(*own.values()), suites)

    def test_every_outside_suite_has_a_row_that_covers_its_script(self) -> None:
        for script in (path for path in self.snapshot.files if path.startswith("tests/external/") and path.endswith("/run")):
            rows = [suite for suite in self.suites if script in suite.forms["full"].command]
            self.assertTrue(rows and all(suite.covered([script]) for suite in rows), script)

    def test_the_usual_times_of_all_samples_add_up_to_at_most_90_minutes(self) -> None:
        self.assertLessEqual(sum(suite.forms["sample"].minutes for suite in self.suites), 90)
