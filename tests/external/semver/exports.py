"""Reads rustdoc's JSON, and makes the items that a crate re-exports from other crates of the workspace its own.

cargo-semver-checks sees one crate at a time, and would report each moved item as removed.
"""

import json
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

Json = Any

# The keys whose values are ids of items, or lists of them.
ID_KEYS = {"id", "items", "impls", "fields", "variants", "implementations", "tuple"}
# The distance between the ids of two merged crates.
ID_STEP = 10_000_000


@cache
def read(file: Path) -> Json:
    return json.loads(file.read_bytes())


def map_ids(value: Json, change: Callable[[int], int], is_id: bool = False) -> Json:
    """A copy of `value` in which `change` has replaced each id."""
    if isinstance(value, dict):
        return {key: {} if key == "links" else map_ids(inner, change, key in ID_KEYS) for key, inner in value.items()}
    if isinstance(value, list):
        return [map_ids(inner, change, is_id) for inner in value]
    return change(value) if is_id and isinstance(value, int) else value


@cache
def definitions(file: Path) -> dict[tuple[str, ...], int]:
    """The id of each item that a crate defines, by its kind and path."""
    return {(it["kind"], *it["path"]): int(id) for id, it in read(file)["paths"].items() if it["crate_id"] == 0}


def has_private_fields(item: Json) -> bool:
    shape = item["inner"].get("struct", {}).get("kind")
    return isinstance(shape, dict) and (None in shape.get("tuple", []) or shape.get("plain", {}).get("has_stripped_fields", False))


def with_reexports(file: Path) -> Json:
    """The crate's JSON with all items that are reachable from its root, whichever crate of the folder defines them."""
    crate = read(file)
    merged = {**crate, "index": {}, "paths": {}, "external_crates": {}}
    files = [file]
    # cargo-semver-checks looks up traits of `core`, such as `Sized`, even if no item names them.
    pending = [(file, int(id)) for id, it in crate["paths"].items() if it["kind"] == "trait" and it["path"][0] == "core"]
    pending.append((file, crate["root"]))

    def merged_id(owner: Path, id: int) -> int:
        if owner not in files:
            files.append(owner)
        return files.index(owner) * ID_STEP + id

    def follow(owner: Path, id: int, is_reexport: bool) -> int:
        summary = read(owner)["paths"].get(str(id))
        if is_reexport and summary and summary["crate_id"] != 0:
            other = file.with_name(summary["path"][0] + ".json")
            if other.exists():
                owner, id = other, definitions(other)[(summary["kind"], *summary["path"])]
        pending.append((owner, id))
        return merged_id(owner, id)

    visited = set()
    while pending:
        owner, id = pending.pop()
        if (owner, id) in visited:
            continue
        visited.add((owner, id))
        source, key = read(owner), str(merged_id(owner, id))
        if summary := source["paths"].get(str(id)):
            crate_id = summary["crate_id"] and merged_id(owner, summary["crate_id"])
            merged["paths"][key] = {**summary, "crate_id": crate_id}
            if crate_id:
                merged["external_crates"][str(crate_id)] = source["external_crates"][str(summary["crate_id"])]
        if item := source["index"].get(str(id)):
            is_reexport = "use" in item["inner"] or "type_alias" in item["inner"]
            copy = merged["index"][key] = map_ids(item, lambda inner: follow(owner, inner, is_reexport))
            # The JSON omits private fields, which forbid literals as this attribute does.
            if has_private_fields(item):
                copy["attrs"].append("non_exhaustive")
    return merged
