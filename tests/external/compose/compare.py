"""compare.py COUNT: generates compose projects, and compares each scenario's services with the output of `docker-compose config`."""

import json
import os
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path
from random import Random
from typing import Any

Table = dict[str, Any]

NAMES = ["alpha", "beta", "gamma"]
VARIABLES = ["A", "B", "EMPTY", "UNSET", "OF_SHELL", "COMPOSE_PROJECT_NAME"]
FORMS = ["$%s ", "${%s}", "${%s:-d}", "${%s-d}", "${%s:+alt}", "${%s+alt}", "${%s:-${B:-inner}}", "$$%s", "$${%s}"]
LITERALS = ["x", "a b", "é", "1", "k=v", "a#b", " #c", ":", "/p", "true"]
WORDS = ["run", "--x=1", "'a b'", '"c d"', r"e\ f", r'"g\"h"', "''", "$$HOME", "${A:-a}", "#x", "a'b'c"]


def text(random: Random) -> str:
    parts = [random.choice(FORMS) % random.choice(VARIABLES), *random.sample(LITERALS, 2)]
    return "".join(random.sample(parts, random.randint(1, 3)))


def env_file(random: Random, names: list[str]) -> str:
    forms = ["%s=%s", "export %s=%s", '%s="%s"', "%s='%s'", "%s = %s # note", '%s="%s\\n\\"x\\""', '%s="%s\nmore"', "%s: %s"]
    lines = [random.choice(forms) % (name, text(random)) for name in names]
    return random.choice(["\n", "\r\n"]).join(["# comment", "", *lines, "EMPTY=", ""])


def command(random: Random) -> str | list[str]:
    words = ["serve", *random.sample(WORDS, 3)]
    return " ".join(words) if random.random() < 0.6 else words


def service(random: Random, earlier: list[str]) -> Table:
    variables = {name: random.choice([text(random), text(random), None, 7]) for name in random.sample(["A", "X", "Y", "OF_SHELL"], 2)}
    listed = [name if value is None else f"{name}={value}" for name, value in variables.items()]
    needed = random.sample(earlier, random.randint(0, len(earlier)))
    keys: Table = {
        "command": command(random),
        "entrypoint": command(random),
        "environment": random.choice([variables, listed]),
        "env_file": random.choice(["one.env", ["two.env", "one.env"], [{"path": "absent.env", "required": False}, "two.env"]]),
        "user": random.choice(["7", "7:8", "${UNSET:-9}"]),
        "working_dir": random.choice(["/app", "/${UNSET-srv}"]),
        "stop_signal": random.choice(["SIGINT", "SIGQUIT"]),
        "init": random.choice([True, False]),
        "deploy": {"replicas": random.randint(1, 3)},
        "depends_on": random.choice([needed, {name: {"condition": "service_started"} for name in needed}]),
        "volumes": random.sample(["./one.env:/a:ro", "data:/a", "/b", {"type": "bind", "source": "./two.env", "target": "/b"}], 1),
    }
    return {key: value for key, value in keys.items() if random.random() < 0.45}


def generate(random: Random) -> dict[str, str]:
    services = {name: {"image": f"{name}:${{UNSET:-1}}", **service(random, NAMES[:index])} for index, name in enumerate(NAMES)}
    services["gamma"] |= random.choice([{}, {"profiles": ["other"]}, {"extends": "alpha"}, {"extends": {"file": "base.yaml", "service": "base"}}])
    return {
        "compose.yaml": json.dumps({"services": services, "volumes": {"data": {}}, **random.choice([{}, {"name": "named"}])}),
        "compose.override.yaml": json.dumps({"services": {"beta": service(random, ["alpha"]), "gamma": service(random, [])}}),
        "base.yaml": json.dumps({"services": {"base": {"image": "base", **service(random, [])}}}),
        ".env": env_file(random, ["B", "A", "OF_SHELL"]),
        "one.env": env_file(random, ["X", "Z"]),
        "two.env": env_file(random, ["Z", "Y", "A"]),
    }


def as_keys(it: Table) -> Table:
    """Translates a service of the normalised compose file into a scenario's keys."""
    mounts = [(f"./{Path(mount['source']).name}:" if mount["type"] == "bind" else "") + mount["target"] for mount in it.get("volumes", [])]
    replicas = it.get("deploy", {}).get("replicas", 1)
    return {
        **{key: it.get(key) for key in ["image", "command", "entrypoint", "stop_signal"]},
        "env": {name: value for name, value in it.get("environment", {}).items() if value is not None},
        "run_as": it.get("user"),
        "workdir": it.get("working_dir"),
        "init_process": it.get("init"),
        "count": replicas if replicas > 1 else None,
        "depends_on": sorted(it.get("depends_on", {})),
        "volumes": sorted(mounts),
    }


def differences(folder: Path) -> list[str] | None:
    """Returns None if compose refuses the project."""
    theirs, ours = (
        subprocess.run(words, cwd=folder, env={**os.environ, "OF_SHELL": "shell"}, capture_output=True, text=True, check=False)
        for words in (["docker-compose", "config", "--format", "json"], [os.environ["ODRADEK"], "new", "x", "--from", "."])
    )
    if theirs.returncode != 0:
        return None
    if ours.returncode != 0:
        return [ours.stderr]
    expected = json.loads(theirs.stdout.replace("$$", "$"))["services"]
    written = {it["name"]: it for it in tomllib.loads((folder / "scenarios/x.toml").read_text())["service"]}
    if expected.keys() != written.keys():
        return [f"the services are {list(written)}, and not {list(expected)}"]
    for it in written.values():
        it |= {key: sorted(it.get(key, [])) for key in ["depends_on", "volumes"]}
    pairs = [(name, key, written[name].get(key), value) for name in expected for key, value in as_keys(expected[name]).items()]
    return [f"{name}.{key} is {found!r}, and not {value!r}" for name, key, found, value in pairs if (found or None) != (value or None)]


def main(count: int) -> int:
    equal = different = 0
    for seed in range(count):
        with tempfile.TemporaryDirectory(prefix="project") as folder:
            files = generate(Random(seed))
            for name, content in files.items():
                Path(folder, name).write_text(content)
            found = differences(Path(folder))
        equal, different = equal + (found == []), different + bool(found)
        if found:
            print(f"seed {seed}:", *found, json.dumps(files), sep="\n  ")
    print(f"{equal} equal, {different} different, {count - equal - different} refused by compose")
    return int(different > 0 or equal < 0.9 * count)


sys.exit(main(int(sys.argv[1])))
