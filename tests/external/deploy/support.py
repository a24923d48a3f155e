"""Helpers shared by the tests of the CI examples and the Kubernetes manifests."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[3]
ODRADEK = Path(os.environ["ODRADEK"])


def example(heading):
    """Returns the first code block below a heading of docs/guides/ci.md."""
    section = (ROOT / "docs/guides/ci.md").read_text().split(f"\n## {heading}\n")[1]
    return re.search(r"^```\w+\n(.*?)^```", section, re.S | re.M)[1]


def manifest(name):
    """Returns the objects of deploy/kubernetes-NAME.yaml by kind."""
    return {it["kind"]: it for it in yaml.safe_load_all((ROOT / f"deploy/kubernetes-{name}.yaml").read_text())}


def container(job):
    return job["spec"]["template"]["spec"]["containers"][0]


def execute(command, cwd, env=None):
    """Runs a command, with its standard error in `stdout`."""
    return subprocess.run(command, cwd=cwd, env=env, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def write_scenario(path, passes=True):
    """Writes a short scenario that loses records. The failing form does not expect the loss."""
    text = (ROOT / "scenarios/acks-one-loses.toml").read_text()
    text = re.sub(r'(?m)^name *= "acks-one-loses"', 'name = "orders"', text)
    path.parent.mkdir(parents=True, exist_ok=True)
    # A variant of its own keeps the built-in search out of its sweeps.
    failing = re.sub(r"(?m)^violation *=.*", "", text) + '\n[[variant]]\nname = "written"\ndefault = true\n'
    path.write_text(text if passes else failing)


class Case(unittest.TestCase):
    """A test with a temporary folder whose name contains a space."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="odradek test ")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def assert_succeeds(self, *command, cwd=ROOT, env=None):
        result = execute(command, cwd, env)
        self.assertEqual(result.returncode, 0, f"{command}\n{result.stdout}")
        return result.stdout
