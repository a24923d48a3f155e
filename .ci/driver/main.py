"""Runs the samples of the suites that cover your change. The table of suites is .ci/suites.toml.

The suites run on a copy of the sources, so you can go on editing. A suite that has passed is skipped until a file that it covers changes.
The program is built once, unless ODRADEK names one. The copy, its builds and the results are in ODRADEK_SUITES (default: ~/.cache/odradek-suites).
The exit status is 1 unless every selected suite has passed, and 2 if the driver cannot run them.
"""

import argparse
import hashlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from . import DriverError, table
from .execute import Job, Process, run_jobs
from .snapshot import Snapshot, default_base
from .store import Result, Store
from .table import PROGRAM, TEST_PROGRAMS, Suite

ROOT = Path(__file__).resolve().parents[2]
FAILURE_LINES = 40
# These variables would change what a suite runs, or move its builds out of the copy.
REMOVED_VARIABLES = ("CARGO_TARGET_DIR", "CARGO_INCREMENTAL", "CARGO_PROFILE_", "RUSTFLAGS", "CARGO_ENCODED_RUSTFLAGS", "GIT_DIR", "GIT_WORK_TREE",
                     "GIT_INDEX_FILE", "UPDATE_DOCS", "ODRADEK_ALL_SEEDS", "ODRADEK_KEYS", "ODRADEK_SCENARIOS", "SEEDS", "SEQUENCES", "FILTER")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=".ci/suites", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    selection = parser.add_mutually_exclusive_group()
    selection.add_argument("names", nargs="*", default=[], metavar="SUITE", help="run these suites")
    selection.add_argument("--all", action="store_true", help="run all suites")
    selection.add_argument("--since", metavar="COMMIT", help="the start of the change (default: the upstream branch, or else HEAD)")
    forms = parser.add_mutually_exclusive_group()
    forms.add_argument("--full", dest="form", action="store_const", const="full", default="sample", help="run the full forms")
    forms.add_argument("--explore", dest="form", action="store_const", const="explore", help="try today's seeds, as .ci/explore describes")
    actions = parser.add_mutually_exclusive_group()
    actions.add_argument("--background", action="store_true", help="return at once; --status shows the results")
    actions.add_argument("--status", action="store_true", help="print the selected suites and their stored results, and run nothing")
    actions.add_argument("--list", action="store_true", help="print the names of all suites")
    actions.add_argument("--matrix", action="store_true", help="print the jobs of a hosted workflow as JSON")
    parser.add_argument("--fresh", action="store_true", help="run a suite even if it has passed")
    parser.add_argument("--jobs", type=int, default=2, metavar="N", help="the number of suites at a time (default: 2)")
    parser.add_argument("--verbose", action="store_true", help="print each suite's whole output when it ends")
    return parser.parse_args()


def select(suites: list[Suite], snapshot: Snapshot, options: argparse.Namespace) -> list[Suite]:
    if options.names:
        return list({suite.name: suite for suite in (table.find(suites, name) for name in options.names)}.values())
    if options.all:
        return suites
    base = options.since or default_base(ROOT)
    changed = snapshot.changed_since(base)
    selected = [suite for suite in suites if suite.covered(changed)]
    print(f"files changed since {base}: {len(changed)}; suites that cover them: {len(selected)} of {len(suites)}")
    return selected


def copy_given_program(copy: Path) -> str:
    """Copies the program that ODRADEK names, and returns its hash. Returns the empty text without that variable."""
    if not (name := os.environ.get("ODRADEK")):
        return ""
    if not (program := shutil.which(name)):
        raise DriverError(f"ODRADEK is {name}, which is not a program")
    shutil.copy(program, copy)
    return hashlib.sha256(copy.read_bytes()).hexdigest()


def prepare(jobs: list[Job], checkout: Path, program: Path, variables: dict[str, str]) -> None:
    """Installs the jobs' Debian packages, and builds the program unless it was given."""

    def call(*command: str | Path) -> None:
        if subprocess.run(command, cwd=checkout, env=variables, stdin=subprocess.DEVNULL).returncode != 0:
            raise DriverError(f"`{' '.join(map(str, command))}` failed in {checkout}")

    if packages := sorted({package for job in jobs for package in job.suite.packages}):
        call(checkout / "tests/external/require", *packages)
    if not program.exists() and any(PROGRAM in job.suite.tools for job in jobs):
        call("cargo", "build", "--locked", "--profile", "ci")
        shutil.copy(checkout / "target/ci/odradek", program)


def keep_finding(process: Process, day: str) -> None:
    folder = ROOT / "runs/explore" / day / process.job.suite.name
    shutil.copytree(process.scratch, folder, dirs_exist_ok=True)
    shutil.copy(process.job.log, folder / "output.txt")
    print(f"FOUND: see {folder}; DAY={day} .ci/explore {process.job.suite.name} repeats it")


def run(jobs: list[Job], snapshot: Snapshot, store: Store, scratch: Path, options: argparse.Namespace) -> None:
    variables = {name: value for name, value in os.environ.items() if not name.startswith(REMOVED_VARIABLES)}
    variables["ODRADEK"] = str(scratch / "odradek")
    variables.setdefault("DAY", str(int(time.time()) // 86400))
    snapshot.check_out(store.checkout)
    prepare(jobs, store.checkout, scratch / "odradek", variables)
    if not (scratch / "odradek").exists():
        del variables["ODRADEK"]
    with closing(run_jobs(jobs, options.jobs, store.checkout, variables, scratch)) as finished:
        for process, status in finished:
            job, is_finding = process.job, options.form == "explore" and status == 1
            result = Result(status == 0 or is_finding, snapshot.label, process.seconds)
            store.save(job.key, result)
            lines = job.log.read_text(errors="replace").splitlines(keepends=True)
            print("".join(lines if options.verbose else [] if result.is_passed else lines[-FAILURE_LINES:]), end="")
            if is_finding:
                keep_finding(process, variables["DAY"])
            print(f"{job.suite.name}: {'ok' if result.is_passed else 'FAILED'} in {result.seconds:.0f} s", flush=True)


def has_passed(job: Job, store: Store) -> bool:
    result = store.load(job.key)
    return result is not None and result.is_passed


def report(jobs: list[Job], store: Store, reused: list[Job]) -> int:
    """Prints a line for each suite, and returns the exit status."""
    for job in jobs:
        if result := store.load(job.key):
            note = job.log if not result.is_passed else "stored" if job in reused else ""
            print(f"{job.suite.name:20} {result.commit:14} {'ok' if result.is_passed else 'FAILED':6} {result.seconds:5.0f} s  {note}".rstrip())
        else:
            print(f"{job.suite.name:20} {'':14} no result; about {job.form.minutes:g} min: {job.suite.checks}")
    remaining = [job for job in jobs if not has_passed(job, store)]
    minutes = f"; the others take about {sum(job.form.minutes for job in remaining):.0f} min" if remaining else ""
    print(f"{len(jobs) - len(remaining)} of {len(jobs)} suites have passed{minutes}")
    return 1 if remaining else 0


def detach(store: Store) -> None:
    """Continues in a process without a terminal, and ends this one."""
    log, path = tempfile.mkstemp(dir=store.folder / "results", prefix="background-", suffix=".log")
    sys.stdout.flush()
    if process := os.fork():
        print(f"running as process {process}, with its output in {path}", flush=True)
        # The child needs the temporary folder, which a normal exit would remove.
        os._exit(0)
    os.setsid()
    for source, stream in ((os.open(os.devnull, os.O_RDONLY), 0), (log, 1), (log, 2)):
        os.dup2(source, stream)


def drive(options: argparse.Namespace, scratch: Path) -> int:
    snapshot = Snapshot.take(ROOT)
    suites = [suite for suite in table.parse(snapshot.read(table.PATH), snapshot.files) if options.form in suite.forms]
    if options.list:
        print("\n".join(suite.name for suite in suites))
        return 0
    if options.matrix:
        # The suites that need the test programs share one job, which builds those once.
        shared = " ".join(suite.name for suite in suites if TEST_PROGRAMS in suite.tools)
        print(json.dumps([shared, *(suite.name for suite in suites if TEST_PROGRAMS not in suite.tools)]))
        return 0
    store, program_hash = Store(), copy_given_program(scratch / "odradek")
    keys = ((suite, suite.key(options.form, snapshot.files, program_hash)) for suite in select(suites, snapshot, options))
    jobs = [Job(suite, suite.forms[options.form], key, store.log(key)) for suite, key in keys]
    if options.status or not jobs:
        return report(jobs, store, [])
    if options.background:
        detach(store)
    with store.lock():
        reused = [] if options.fresh or options.form == "explore" else [job for job in jobs if has_passed(job, store)]
        if pending := [job for job in jobs if job not in reused]:
            run(pending, snapshot, store, scratch, options)
        print()
        return report(jobs, store, reused)


def main() -> int:
    options = parse_arguments()
    # With a handler here, the suites begin with the default one even if the caller ignores the signal.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        with tempfile.TemporaryDirectory(prefix="odradek-suites-") as scratch:
            return drive(options, Path(scratch))
    except (DriverError, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print("interrupted; the same command without --fresh continues with the suites that have not passed", file=sys.stderr)
        return 130
