"""Static checks of the workflows, the action, the examples of docs/guides/ci.md and the scripts that run on clusters."""

import shutil

import yaml
from support import ROOT, Case, container, example, manifest


class Lint(Case):
    def test_workflows_pass_actionlint(self):
        self.assert_succeeds("actionlint", *sorted(ROOT.glob(".github/workflows/*.yml")))

    def test_github_example_passes_actionlint_with_the_inputs_of_the_action(self):
        self.assert_succeeds("git", "init", self.folder)
        for folder in [".github/workflows", "tools/odradek"]:
            (self.folder / folder).mkdir(parents=True)
        shutil.copy(ROOT / "action.yml", self.folder / "tools/odradek")
        (self.folder / ".github/workflows/odradek.yml").write_text(example("GitHub Actions"))
        (self.folder / ".github/workflows/odradek-nightly.yml").write_text(example("Every night"))
        self.assert_succeeds("actionlint", cwd=self.folder)

    def test_action_matches_its_schema(self):
        self.assert_succeeds("check-jsonschema", "--builtin-schema", "vendor.github-actions", "action.yml")

    def test_action_has_no_expression_in_a_script(self):
        for step in yaml.safe_load((ROOT / "action.yml").read_text())["runs"]["steps"]:
            self.assertNotIn("${{", step.get("run", ""))

    def test_action_inputs_and_outputs_are_documented(self):
        action = yaml.safe_load((ROOT / "action.yml").read_text())
        for name, entry in [*action["inputs"].items(), *action["outputs"].items()]:
            self.assertTrue(entry.get("description"), f"action.yml does not describe `{name}`")

    def test_gitlab_example_matches_its_schema(self):
        (self.folder / "gitlab-ci.yml").write_text(example("GitLab"))
        self.assert_succeeds("check-jsonschema", "--builtin-schema", "vendor.gitlab-ci", self.folder / "gitlab-ci.yml")

    def test_scripts_pass_shellcheck(self):
        files = [".ci/run", ".ci/nightly", ".ci/explore", ".ci/slow-tests", "deploy/slurm-sweep", "deploy/slurm-array.sh"]
        files += [".ci/optimised", ".ci/python/lint"]
        files += [f"tests/external/{it}" for it in ["base.sh", "confirm.sh", "require", "slurm/run", "deploy/run"]]
        self.assert_succeeds("shellcheck", "--external-sources", *files)

    def test_driver_of_the_suites_is_fully_typed(self):
        self.assert_succeeds("mypy", "--strict", f"--cache-dir={self.folder}", ".ci/driver")
        self.assert_succeeds("mypy", "--strict", f"--cache-dir={self.folder}", ".ci/features")

    def test_embedded_scripts_pass_shellcheck(self):
        steps = yaml.safe_load((ROOT / "action.yml").read_text())["runs"]["steps"]
        scripts = {step["name"]: "set -e\n" + step["run"] for step in steps if "run" in step}
        scripts |= {name: container(manifest(name)["Job"])["args"][0] for name in ["indexed-job", "merge-job"]}
        for name, script in scripts.items():
            (self.folder / name).write_text(script)
        # SC2153 mistakes environment variables for misspellings.
        self.assert_succeeds("shellcheck", "--shell=bash", "--exclude=SC2153", *scripts, cwd=self.folder)
