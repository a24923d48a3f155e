"""Local stand-ins for GitHub Actions and GitLab CI. Scripts run for real, each job in a fresh clone.

Only the features that action.yml and docs/guides/ci.md use are implemented.
"""

import fnmatch
import json
import re
import shutil
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

import yaml
from support import execute


@dataclass
class Job:
    folder: Path
    env: dict
    failed: bool = False
    log: str = ""
    outputs: dict = field(default_factory=dict)

    @property
    def workspace(self):
        return self.folder / "workspace"

    @property
    def summary(self):
        return (self.folder / "summary").read_text()

    def run(self, command, env):
        result = execute(command, self.workspace, self.env | env)
        self.log += result.stdout
        self.failed |= result.returncode != 0


def copy(source, destination):
    destination.parent.mkdir(parents=True, exist_ok=True)
    if source.is_dir():
        shutil.copytree(source, destination, dirs_exist_ok=True)
    elif source.exists():
        shutil.copy(source, destination)


class Service:
    def __init__(self, folder, repository, env):
        self.folder, self.repository, self.env = folder, repository, env
        self.cache, self.artifacts, self.number = {}, {}, 0
        # The results of the latest upload to code scanning, by category.
        self.alerts = {}

    def begin_pipeline(self):
        self.number += 1
        self.artifacts = {}
        return execute(["git", "rev-parse", "HEAD"], self.repository).stdout.strip()

    def new_folder(self):
        return Path(tempfile.mkdtemp(dir=self.folder))

    def new_job(self):
        job = Job(self.new_folder(), dict(self.env))
        job.workspace.mkdir()
        return job

    def clone(self, job, submodules, is_shallow=False):
        options = (["--recurse-submodules"] if submodules else []) + (["--depth=1", "--shallow-submodules"] if is_shallow else [])
        job.run(["git", "clone", "--quiet", *options, self.repository.as_uri(), "."], {})

    def store(self, path):
        stored = self.new_folder() / "content"
        copy(path, stored)
        return stored


class GitHub(Service):
    def run(self, workflow, event, lost_shard=None):
        """Returns the jobs that ran, by name. The runner of `lost_shard` never starts."""
        github = {"event_name": event, "run_number": self.number + 1, "run_id": self.number + 1, "run_attempt": 1}
        github["sha"] = self.begin_pipeline()
        if event == "pull_request":
            github |= {"event.pull_request.head.sha": github["sha"], "sha": "f" * 40, "base_ref": "main"}
        context = {f"github.{key}": value for key, value in github.items()}
        jobs = {}
        for name, spec in workflow["jobs"].items():
            needs_failed = any(job.failed for job in jobs.get(spec.get("needs"), []))
            if not self.should_run(spec, context, None, needs_failed):
                continue
            for shard in spec.get("strategy", {}).get("matrix", {}).get("shard", [""]):
                job = self.new_job()
                (job.folder / "temp").mkdir()
                (job.folder / "summary").touch()
                job.env |= {"GITHUB_ACTIONS": "true", "RUNNER_TEMP": str(job.folder / "temp"), "GITHUB_STEP_SUMMARY": str(job.folder / "summary")}
                jobs.setdefault(name, []).append(job)
                if shard == lost_shard:
                    job.failed = True
                else:
                    self.run_steps(job, spec["steps"], context | {"matrix.shard": shard}, {})
        return jobs

    def evaluate(self, expression, context, job):
        operators = {"&&": "and", "||": "or", "!": "not"}

        def translate(match):
            token = match[0]
            if token in operators:
                return operators[token] + " "
            return token if token[0] == "'" else repr(context.get(token, ""))

        functions = {"cancelled": lambda: False, "hashFiles": lambda pattern: "hash" if any(job.workspace.glob(pattern)) else ""}
        return eval(re.sub(r"'[^']*'|&&|\|\||!(?!=)|\w+(\.[\w-]+)+", translate, expression.strip()), functions)

    def expand(self, mapping, context, job):
        def text(value):
            return str(value).lower() if isinstance(value, bool) else str(value)

        def substitute(value):
            return re.sub(r"\$\{\{(.*?)\}\}", lambda match: text(self.evaluate(match[1], context, job)), text(value))

        return {key: substitute(value) for key, value in mapping.items()}

    def should_run(self, spec, context, job, failed):
        condition = spec.get("if", "True").removeprefix("${{").removesuffix("}}")
        # A condition without a status function implies success().
        return (not failed or "cancelled()" in condition) and self.evaluate(condition, context, job)

    def run_steps(self, job, steps, context, env):
        for step in steps:
            if not self.should_run(step, context, job, job.failed):
                continue
            if "run" in step:
                outputs = self.run_script(job, step["run"], env | self.expand(step.get("env", {}), context, job))
            else:
                outputs = self.run_action(job, step["uses"], self.expand(step.get("with", {}), context, job), context)
            context |= {f"steps.{step.get('id')}.outputs.{key}": value for key, value in outputs.items()}

    def run_script(self, job, script, env):
        files = {name: job.folder / name for name in ["GITHUB_OUTPUT", "GITHUB_PATH"]}
        for file in files.values():
            file.write_text("")
        job.run(["bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", script], env | {name: str(file) for name, file in files.items()})
        job.env["PATH"] = ":".join([*files["GITHUB_PATH"].read_text().splitlines(), job.env["PATH"]])
        return dict(line.split("=", 1) for line in files["GITHUB_OUTPUT"].read_text().splitlines())

    def run_action(self, job, uses, inputs, context):
        path = job.workspace / inputs.get("path", "")
        match uses.split("@")[0]:
            case "actions/checkout":
                self.clone(job, inputs.get("submodules") == "true", inputs.get("fetch-depth") != "0")
            case "github/codeql-action/upload-sarif":
                self.alerts[inputs["category"]] = json.loads((job.workspace / inputs["sarif_file"]).read_text())["runs"][0]["results"]
            case "actions/cache/restore":
                prefix = inputs.get("restore-keys")
                keys = [key for key in self.cache if key == inputs["key"] or (prefix and key.startswith(prefix))]
                if keys:
                    copy(self.cache[keys[-1]], path)
                return {"cache-hit": "true" if inputs["key"] in keys else ""}
            case "actions/cache/save":
                self.cache.setdefault(inputs["key"], self.store(path))
            case "actions/upload-artifact":
                assert inputs["name"] not in self.artifacts, "the names of artifacts must be unique"
                self.artifacts[inputs["name"]] = self.store(path)
            case "actions/download-artifact":
                names = fnmatch.filter(self.artifacts, inputs["pattern"])
                for name in names:
                    copy(self.artifacts[name], path if len(names) == 1 else path / name)
            case _:
                action = yaml.safe_load((job.workspace / uses / "action.yml").read_text())
                inputs = {name: spec["default"] for name, spec in action["inputs"].items()} | inputs
                inner = {key: value for key, value in context.items() if key.startswith("github.")}
                inner |= {f"inputs.{name}": value for name, value in inputs.items()}
                # Within a composite action, success() looks only at the action's own steps.
                had_failed, job.failed = job.failed, False
                self.run_steps(job, action["runs"]["steps"], inner, {"GITHUB_ACTION_PATH": str(job.workspace / uses)})
                job.failed |= had_failed
                job.outputs = self.expand({name: spec["value"] for name, spec in action["outputs"].items()}, inner, job)
        return {}


class GitLab(Service):
    def run(self, pipeline, source, lost_shard=None):
        """Returns the jobs that ran, by name. The runner of `lost_shard` never starts."""
        variables = {"CI_COMMIT_SHA": self.begin_pipeline(), "CI_PIPELINE_IID": str(self.number)}
        variables["CI_MERGE_REQUEST_DIFF_BASE_SHA"] = execute(["git", "merge-base", "main", "HEAD"], self.repository).stdout.strip()
        jobs = {}
        for name, own in pipeline.items():
            template = pipeline.get(own.get("extends"), {})
            spec = template | own | {"artifacts": template.get("artifacts", {}) | own.get("artifacts", {})}
            # A job without rules is not part of a merge request's pipeline.
            rules = spec.get("rules", [] if source == "merge_request_event" else [{"if": "True"}])
            rules = [rule for rule in rules if eval(rule["if"].replace("$CI_PIPELINE_SOURCE", repr(source)).replace("||", "or"))]
            if name.startswith(".") or not rules:
                continue
            if any(job.failed for need in spec["needs"] for job in jobs[need]) and rules[0].get("when") != "always":
                continue
            total = spec.get("parallel", 1)
            for index in range(total):
                job = self.new_job()
                jobs.setdefault(name, []).append(job)
                if index == lost_shard:
                    job.failed = True
                else:
                    self.run_job(job, name, spec, variables | {"CI_NODE_INDEX": str(index + 1), "CI_NODE_TOTAL": str(total)})
        return jobs

    def run_job(self, job, name, spec, variables):
        def save(section):
            if job.failed and section.get("when") != "always":
                return []
            return [(path, self.store(job.workspace / path)) for path in section.get("paths", [])]

        self.clone(job, "GIT_SUBMODULE_STRATEGY" in spec.get("variables", {}))
        cache = spec.get("cache", {})
        artifacts = [artifact for need in spec["needs"] for artifact in self.artifacts.get(need, [])]
        for path, stored in self.cache.get(cache.get("key"), []) + artifacts:
            copy(stored, job.workspace / path)
        job.run(["bash", "-eo", "pipefail", "-c", "\n".join(spec.get("before_script", []) + spec["script"])], variables)
        job.log += execute(["bash", "-ec", "\n".join(spec.get("after_script", []))], job.workspace, job.env).stdout
        if saved := save(cache):
            self.cache[cache["key"]] = saved
        self.artifacts.setdefault(name, []).extend(save(spec["artifacts"]))
