"""compare.py OLD NEW [--signatures-only]: compares two folders of rustdoc's JSON, and fails if a public item is gone or has another signature.

A crate is left out if its documentation said "This crate is internal" already in OLD.
"""

import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from exports import Json, with_reexports
from signatures import signatures

# Additions, which break only struct literals and exhaustive matches. They are printed, and do not fail the check.
ADDITIONS = {
    "constructible_struct_adds_field",
    "constructible_struct_adds_private_field",
    "enum_struct_variant_field_added",
    "enum_variant_added",
}


def semver_failures(old: Json, new: Json) -> list[str]:
    """The reports of cargo-semver-checks that are no additions."""
    with tempfile.TemporaryDirectory() as folder:
        command = ["cargo-semver-checks", "semver-checks", "--release-type", "minor", "--color", "never"]
        for option, crate in (("baseline", old), ("current", new)):
            file = Path(folder, f"{option}.json")
            file.write_text(json.dumps(crate))
            command += [f"--{option}-rustdoc", str(file)]
        result = subprocess.run(command, capture_output=True, text=True)
    reports = re.findall(r"--- failure (\w+):.*?Failed in:\n(.*?)(?=\n--- |\Z)", result.stdout, re.DOTALL)
    if result.returncode != 0 and not reports:
        return [f"cargo-semver-checks failed:\n{result.stdout}{result.stderr}"]
    for lint, items in reports:
        if lint in ADDITIONS:
            print(f"{lint}:\n{items.rstrip()}")
    return [f"{lint}:\n{items.rstrip()}" for lint, items in reports if lint not in ADDITIONS]


def compare(old_file: Path, new_file: Path, signatures_only: bool) -> list[str]:
    """The breaking changes of one crate."""
    crate = json.loads(old_file.read_text())
    # The stable items of an internal crate are compared in the crates that export them.
    if "This crate is internal" in (crate["index"][str(crate["root"])]["docs"] or ""):
        return []
    if not new_file.exists():
        return [f"the crate {old_file.stem} is gone"]
    old, new = with_reexports(old_file), with_reexports(new_file)
    before, after = signatures(old), signatures(new)
    print(f"{old_file.stem}: {len(before)} signatures", flush=True)
    changed = [path for path in before if after.get(path) != before[path]]
    failures = [f"{path} was\n  {before[path]}\nand is\n  {after.get(path, 'gone')}" for path in changed]
    return failures if signatures_only else failures + semver_failures(old, new)


def main(old: Path, new: Path, signatures_only: bool) -> int:
    files = sorted(old.glob("*.json"))
    failures = [failure for file in files for failure in compare(file, new / file.name, signatures_only)]
    if not files:
        failures.append(f"{old} has no JSON")
    for failure in failures:
        print(f"error: {failure}", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:] == ["--signatures-only"]))
