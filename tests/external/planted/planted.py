"""Plants the bugs of bugs.toml in a copy of the source, and checks that each run of runs.toml reports its signatures. See README.md."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
# A run is repeated with the following seeds until all its signatures have fired, since any change of a broker changes each seed's run.
SEEDS = 40
# The function that `BUG` calls. It is added to each crate with a bug.
SWITCH = """
fn is_planted(bug: &str, every: u32) -> bool {
    static BUGS: std::sync::LazyLock<String> = std::sync::LazyLock::new(|| std::env::var("ODRADEK_PLANTED").unwrap_or_default());
    thread_local!(static CALLS: std::cell::Cell<u32> = const { std::cell::Cell::new(1) });
    !BUGS.is_empty() && BUGS.split(',').any(|it| it == bug) && (every == 1 || CALLS.replace(CALLS.get() + 1).is_multiple_of(every))
}
"""

type Run = dict[str, Any]


def find_insertions(source: str, bug: str, edit: str) -> list[tuple[int, str]]:
    """Returns the position and the text of each insertion of an edit."""
    parts = re.split(r"<\+(.*?)\+>", edit)
    contexts = [r"\s*".join(map(re.escape, "".join(part.split()))) for part in parts[::2]]
    matches = list(re.finditer(r"\s*".join(f"({context})" for context in contexts).removeprefix(r"()\s*"), source))
    if len(matches) != 1:
        sys.exit(f"error: the code around `{bug}` occurs {len(matches)} times; update its edit in bugs.toml")
    ends = [matches[0].start()] * (not contexts[0]) + [end for _, end in matches[0].regs[1:]]

    def call(switch: re.Match[str]) -> str:
        return f'crate::is_planted("{bug}", {switch[1] or 1})'

    return [(end, re.sub(r"\bBUG\b(?:\((\d+)\))?", call, text)) for end, text in zip(ends, parts[1::2], strict=False)]


def planted_sources() -> dict[Path, str]:
    """Returns the text of each file that the bugs change."""
    sources: dict[Path, str] = {}
    for file, bugs in tomllib.loads((HERE / "bugs.toml").read_text()).items():
        path = Path("crates/brokers", file)
        source = (ROOT / path).read_text()
        edits = [(bug, edit) for bug, value in bugs.items() for edit in ([value] if isinstance(value, str) else value)]
        insertions = [insertion for bug, edit in edits for insertion in find_insertions(source, bug, edit)]
        for position, text in sorted(insertions, key=lambda insertion: insertion[0])[::-1]:
            source = f"{source[:position]} {text} {source[position:]}"
        sources[path] = source
    libraries = {Path(str(path).split("/src/")[0], "src/lib.rs") for path in sources}
    return sources | {path: (ROOT / path).read_text() + SWITCH for path in libraries}


def plant(tree: Path) -> None:
    """Copies the repository to `tree` with the bugs. A file that is there already is not touched, so that builds are incremental."""
    sources = planted_sources()
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    for name in subprocess.check_output(listing, cwd=ROOT, text=True).split("\0"):
        original, copy = ROOT / name, tree / name
        if original.is_symlink() and not copy.is_symlink():
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(original, copy, follow_symlinks=False)
        elif original.is_file() and not original.is_symlink():
            content = sources[Path(name)].encode() if Path(name) in sources else original.read_bytes()
            if not copy.exists() or copy.read_bytes() != content:
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(content)


def signatures_of(program: str, run: Run, seed: int, bugs: list[str]) -> set[str]:
    """Runs one seed, and returns the signatures of its violations."""
    arguments = [program, "run", str(ROOT / f"{run['scenario']}.toml"), "--seed", str(seed), "--out", "out", "--trace", "none"]
    if "variant" in run:
        arguments += ["--variant", run["variant"]]
    for setting in run.get("set", []):
        arguments += ["--set", setting]
    environment = os.environ | {"ODRADEK_PLANTED": ",".join(bugs)}
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as errors:
        with subprocess.Popen(arguments, cwd=folder, env=environment, stdout=subprocess.PIPE, stderr=errors, process_group=0) as process:
            # The verdict is stored before anything is printed. The further runs that explain a failure are not needed.
            assert process.stdout
            process.stdout.read(1)
            os.killpg(process.pid, signal.SIGKILL)
        verdict = Path(folder, "out/verdict.json")
        if not verdict.exists():
            errors.seek(0)
            sys.exit(f"error: {' '.join(arguments)}\n{errors.read()}")
        return {violation["signature"] for violation in json.loads(verdict.read_text())["violations"]}


def check(program: str, planted_program: str, run: Run) -> str | None:
    """Returns the problem of a row, if it has one."""
    bugs, missing = run.get("bugs", []), set(run["fires"])
    first_seed = run.get("seed", 1)
    for seed in range(first_seed, first_seed + SEEDS):
        fired = signatures_of(planted_program if bugs else program, run, seed, bugs)
        if run.get("alone") and not fired <= set(run["fires"]):
            return f"seed {seed} also reports {sorted(fired - set(run['fires']))}"
        if bugs and missing & fired and (innocent := missing & fired & signatures_of(program, run, seed, [])):
            return f"seed {seed} reports {sorted(innocent)} also without the bug"
        missing -= fired
        if not missing:
            return None
    return f"none of {SEEDS} seeds reports {sorted(missing)}"


def select_runs(beginnings: list[str], *, with_bugs: bool) -> list[Run]:
    """Returns the rows with a signature that has one of these beginnings, or all rows if there is none."""
    tables = tomllib.loads((HERE / "runs.toml").read_text())
    runs = [run for table in tables.values() for run in table["runs"] if with_bugs or "bugs" not in run]
    if not beginnings:
        return runs
    for beginning in beginnings:
        if not any(signature.startswith(beginning) for run in runs for signature in run["fires"]):
            sys.exit(f"error: no selected row of runs.toml has a signature that begins with `{beginning}`")
    return [run for run in runs if any(signature.startswith(tuple(beginnings)) for signature in run["fires"])]


def check_all(program: str, planted_program: str, runs: list[Run]) -> None:
    with ThreadPoolExecutor(int(os.environ.get("JOBS", os.process_cpu_count() or 1))) as pool:
        problems = pool.map(lambda run: check(program, planted_program, run), runs)
        failed = [f"{run}: {problem}" for run, problem in zip(runs, problems, strict=True) if problem]
    print(*failed, f"{len(runs) - len(failed)} of {len(runs)} runs report their signatures", sep="\n")
    sys.exit(bool(failed))


def main() -> None:
    match sys.argv[1:]:
        case ["plant", tree]:
            plant(Path(tree))
        case ["check", program, planted_program, *beginnings]:
            check_all(program, planted_program, select_runs(beginnings, with_bugs=True))
        case ["check-without-bugs", program, *beginnings]:
            check_all(program, program, select_runs(beginnings, with_bugs=False))
        case _:
            sys.exit("usage: planted.py plant TREE | check PROGRAM PLANTED_PROGRAM [SIGNATURE]... | check-without-bugs PROGRAM [SIGNATURE]...")


if __name__ == "__main__":
    main()
