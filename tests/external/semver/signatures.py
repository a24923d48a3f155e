"""Lists the types of a crate's public functions, fields and constants, which cargo-semver-checks does not compare."""

import json
from collections.abc import Iterator

from exports import Json


def signatures(crate: Json) -> dict[str, str]:
    """The signature of each public item, by its path."""

    def normalize(value: Json) -> Json:
        if isinstance(value, list):
            return [normalize(inner) for inner in value]
        if not isinstance(value, dict):
            return value
        if "path" in value and "id" in value:
            # A type is known by its name alone, since it may have moved.
            summary = crate["paths"].get(str(value["id"]))
            return [summary["path"][-1] if summary else value["path"].split("::")[-1], normalize(value["args"])]
        return {key: normalize(inner) for key, inner in value.items()}

    def members(kind: str, inner: Json) -> list[int]:
        shape = inner.get("kind") if isinstance(inner.get("kind"), dict) else {}
        fields = shape.get("tuple") or (shape.get("plain") or shape.get("struct") or {}).get("fields", [])
        is_trait_impl = kind == "impl" and inner["trait"]
        return [] if is_trait_impl else fields + [id for key in ("items", "variants", "impls") for id in inner.get(key, [])]

    def walk(id: int | None, parent: str, name: str | None = None) -> Iterator[tuple[str, Json]]:
        item = crate["index"].get(str(id))
        if not item:
            return
        [(kind, inner)] = item["inner"].items()
        path = "::".join(filter(None, [parent, item["name"] if name is None else name]))
        if kind == "use":
            yield from walk(inner["id"], parent, "" if inner["is_glob"] else inner["name"])
        elif kind == "function":
            inputs = [type for _, type in inner["sig"]["inputs"]]
            yield path + "()", [inputs, inner["sig"]["output"], inner["header"]["is_async"]]
        elif kind == "struct_field":
            yield path, inner
        elif kind in ("constant", "static", "type_alias", "assoc_const"):
            yield path, inner["type"]
        elif isinstance(inner, dict):
            for member in members(kind, inner):
                yield from walk(member, path)

    return {path: json.dumps(normalize(signature)) for path, signature in walk(crate["root"], "")}
