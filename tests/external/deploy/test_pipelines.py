"""Runs action.yml and the examples of docs/guides/ci.md in a new repository that has Odradek as a submodule."""

import hashlib
import os
import platform
import re
import shutil
import tarfile
from copy import deepcopy
from dataclasses import replace

import yaml
from services import GitHub, GitLab
from support import ODRADEK, ROOT, Case, example, execute, write_scenario

# A stub for `cargo install` that installs the prebuilt program and counts its calls.
CARGO = """#!/bin/bash
set -eu
while [ $# -gt 0 ]; do
  case $1 in --path) crate=$2 ;; --root) root=$2 ;; esac
  shift
done
grep -q odradek-cli "$crate/Cargo.toml"
mkdir -p "$root/bin"
cp "$ODRADEK" "$root/bin/odradek"
echo "${RUSTUP_TOOLCHAIN:-default}" >>"$BUILDS"
"""

# A stub for `curl` that serves the files of one folder under any URL, and records the URLs.
CURL = """#!/bin/bash
while [ $# -gt 0 ]; do
  case $1 in --output) output=$2 ;; --url) url=$2 ;; esac
  shift
done
echo "$url" >>"$HOME/downloads"
cp "$HOME/release/${url##*/}" "$output"
"""

# A queue on one broker that keeps no message across a restart. Only the variant `search` restarts it.
SEARCHED = """schema = 1
name = "searched"
intent = "No confirmed message is lost."
cluster = { system = "activemq", brokers = 1 }
queue = [{ name = "orders" }]
producer = [{ name = "shop", queue = "orders", rate = "5/s", persistent = false }]
phases = { warmup = "2s", chaos = "60s", settle = "20s" }
variant = [{ name = "written", default = true }, { name = "search", set = { chaos = { weights = { crash = 1 }, gap = "2s", buggify = false } } }]
"""

SERVICE_SCENARIO = """schema = 1
name = "service"
intent = "Each accepted order is stored."
phases = { warmup = "1s", chaos = "6s", settle = "10s" }
stub = [{ name = "api", port = 80, routes = [{ path = "/orders/{id}", fact = "stored" }] }]
expect = { crash_points = "quick", flows = [{ from = "fact(accepted)", to = "fact(stored)", by = "value" }] }

[[producer]]
name = "app"
dir = "../service"
command = ["python3", "-S", "app.py"]
env = { API_TOKEN = "made-up-secret" }
facts = { accepted = 'accepted (\\S+)' }
"""

# A kill between its last two calls loses an order, if ACCEPTS_FIRST is true.
SERVICE = """import os, socket, time

def store(order):
    while True:
        try:
            with socket.create_connection(("api", 80), timeout=5) as connection:
                connection.sendall(f"POST /orders/{order} HTTP/1.1\\r\\nContent-Length: 0\\r\\n\\r\\n".encode())
                if b" 200 " in connection.recv(1000):
                    return
        except OSError:
            pass
        time.sleep(2)

assert os.environ["API_TOKEN"] == "made-up-secret"
while True:
    order = int(time.time())
    if ACCEPTS_FIRST:
        print("accepted", order)
    store(order)
    if not ACCEPTS_FIRST:
        print("accepted", order)
    time.sleep(3)
"""


def shortened(heading):
    """Returns an example reduced to 4 seeds for a pull request, and to 6 seeds in 3 shards for a nightly run."""
    text = example(heading)
    for old, new in [("+ 200", "+ 4"), ("}20000", "}00006"), (", 3, 4, 5, 6, 7]", "]"), ("}/8", "}/3"), ("parallel: 8", "parallel: 3")]:
        text = text.replace(old, new)
    return text


class Repository(Case):
    def setUp(self):
        super().setUp()
        tools = self.folder / "bin"
        tools.mkdir()
        for name, script in [("cargo", CARGO), ("curl", CURL), ("rustup", "#!/bin/sh\n")]:
            (tools / name).write_text(script)
            (tools / name).chmod(0o755)
        (self.folder / ".gitconfig").write_text('[user]\nname = Test\nemail = test@example.org\n[protocol "file"]\nallow = always\n[init]\ndefaultBranch = main\n')
        self.env = {"PATH": f"{tools}:{os.defpath}", "HOME": str(self.folder), "ODRADEK": str(ODRADEK), "BUILDS": str(self.folder / "builds")}

        upstream = self.folder / "upstream"
        (upstream / "crates/cli").mkdir(parents=True)
        for file in ["action.yml", "Cargo.toml", "crates/cli/Cargo.toml"]:
            shutil.copy(ROOT / file, upstream / file)
        self.commit(upstream)

        self.repository = self.folder / "my project"
        self.scenario = self.repository / "scenarios/my orders.toml"
        write_scenario(self.scenario)
        (self.repository / ".gitignore").write_text("runs\n")
        self.shell('"$ODRADEK" test --accept')
        self.commit()
        self.shell(example("Add Odradek to your repository"), ODRADEK_URL=str(upstream))
        self.commit()
        self.shell("git checkout -b work")

    def shell(self, script, cwd=None, **env):
        return self.assert_succeeds("sh", "-ec", script, cwd=cwd or self.repository, env=self.env | env)

    def commit(self, repository=None):
        self.shell("git init && git add . && git commit -m change", repository)

    def break_scenario(self):
        write_scenario(self.scenario, passes=False)
        self.commit()

    def add_to_main(self, files):
        """Commits files with their snapshots on both branches."""
        for name, text in files.items():
            (self.repository / name).parent.mkdir(exist_ok=True)
            (self.repository / name).write_text(text)
        self.shell('"$ODRADEK" test --accept || true')
        self.commit()
        self.shell("git branch --force main")

    def add_service(self, accepts_first):
        self.add_to_main({"scenarios/service.toml": SERVICE_SCENARIO, "service/app.py": SERVICE.replace("ACCEPTS_FIRST", str(accepts_first))})

    def builds(self):
        file = self.folder / "builds"
        return file.read_text().split() if file.exists() else []

    def assert_job(self, job, passes, text):
        self.assertEqual(job.failed, not passes, job.log)
        self.assertIn(text, job.log)


class Pipeline:
    """The tests that both services must pass. `prefix` begins the names of the nightly jobs."""

    def night(self, **options):
        return self.service.run(self.nightly, "schedule", **options)[self.prefix + "nightly-result"][0]

    def tables(self):
        return self.service.run(self.nightly, "schedule")[self.prefix + "tables"][0]

    def test_bug_that_only_drawn_faults_show_fails_the_pull_request_and_the_night(self):
        self.add_to_main({"scenarios/searched.toml": SEARCHED})
        self.shell('"$ODRADEK" sweep scenarios/searched.toml --seeds 4 --variant written --allow-incomplete')
        self.assert_job(self.pull_request(), False, "x lost-write/transient")
        self.assert_job(self.night(), False, "x lost-write/transient")

    def test_bug_that_only_a_crash_point_shows_fails_the_nightly_tables_and_their_artifact_has_no_secret(self):
        self.add_service(accepts_first=True)
        self.assert_job(self.tables(), False, "LOST")
        plans = list(self.tables_artifact().glob("**/plan.toml"))
        self.assertTrue(plans)
        files = [file for file in self.tables_artifact().glob("**/*") if file.is_file()]
        self.assertEqual([file for file in files if b"made-up-secret" in file.read_bytes()], [])
        self.assertIn("same verdict: FAIL: flow", self.shell('"$ODRADEK" replay "$RUN"', RUN=str(plans[0].parent)))

    def test_weaker_scenario_fails_the_pull_request_although_its_snapshot_is_accepted(self):
        self.scenario.write_text(re.sub(r"(?m)^allow *= *\[", r'\g<0>"redelivery", ', self.scenario.read_text()))
        self.shell('"$ODRADEK" test --accept')
        self.commit()
        self.assert_job(self.pull_request(), False, "1 passed, 1 worse than the base")

    def test_program_is_built_again_only_when_the_submodule_changes(self):
        self.break_scenario()
        self.pull_request()
        self.pull_request()
        self.assertEqual(len(self.builds()), 1)
        (self.folder / "upstream/crates/cli/new.rs").touch()
        self.commit(self.folder / "upstream")
        self.shell("git -C tools/odradek pull")
        self.commit()
        self.pull_request()
        self.assertEqual(len(self.builds()), 2)

    def test_failing_plan_of_a_fixed_bug_fails_the_pull_request(self):
        self.assert_job(self.pull_request(), True, "4 of 4 runs: 4 passed")
        write_scenario(self.folder / "bug.toml", passes=False)
        self.shell('mkdir scenarios/regressions && "$ODRADEK" plan ../bug.toml --toml >scenarios/regressions/bug.toml')
        self.commit()
        self.assert_job(self.pull_request(), False, "4 of 4 runs: 4 passed")

    def test_changed_snapshot_fails_the_pull_request_until_it_is_accepted(self):
        self.scenario.write_text(self.scenario.read_text() + '\n[[fault]]\nat = "1s"\nkind = "pause"\nnode = "broker-3"\nfor = "100ms"\n')
        self.commit()
        self.assert_job(self.pull_request(), False, "pause")
        self.shell('"$ODRADEK" test --accept')
        self.commit()
        self.assert_job(self.pull_request(), True, "4 of 4 runs: 4 passed")

    def test_failing_sweep_fails_the_pull_request_and_uploads_its_runs(self):
        self.break_scenario()
        self.assert_job(self.pull_request(), False, "4x lost-write/")
        self.assertEqual(len(list(self.artifact().glob("orders/written/*/plan.toml"))), 4)
        self.assertIn("<failure", (self.artifact() / "junit.xml").read_text())

    def test_night_passes_with_all_shards_and_fails_without_one(self):
        self.assert_job(self.night(), True, "6 of 6 runs: 6 passed")
        self.assert_job(self.night(lost_shard=1), False, "missing: shard 1/3")

    def test_failure_of_one_night_is_known_in_the_next(self):
        self.break_scenario()
        first = self.night()
        self.assert_job(first, False, "6x lost-write/")
        self.assertNotIn("known since", first.log)
        self.assert_job(self.night(), False, "known since")


class GitHubExample(Pipeline, Repository):
    prefix = ""

    def setUp(self):
        super().setUp()
        self.service = GitHub(self.folder, self.repository, self.env)
        self.pipeline = yaml.safe_load(shortened("GitHub Actions"))
        self.nightly = yaml.safe_load(shortened("Every night"))

    def pull_request(self, **inputs):
        pipeline = deepcopy(self.pipeline)
        steps = pipeline["jobs"]["odradek"]["steps"]
        steps[2]["with"] = {"seeds": "4"} | inputs
        if "program" in inputs:
            steps[1]["with"]["program"] = inputs["program"]
        return self.service.run(pipeline, "pull_request")["odradek"][0]

    def tables_artifact(self):
        return self.service.artifacts["odradek-tables"]

    def artifact(self):
        return self.service.artifacts["odradek"]

    def test_finding_of_a_quick_table_is_shown_at_its_line(self):
        self.add_service(accepts_first=False)
        self.assert_job(self.pull_request(), True, "this quick table leaves out")
        (self.repository / "service/app.py").write_text(SERVICE.replace("ACCEPTS_FIRST", "True"))
        self.commit()
        job = self.pull_request()
        self.assertTrue(job.failed, job.log)
        self.assertRegex(job.log, r"(?m)^::error file=service/app.py,line=(7|18),")

    def test_harmful_change_to_a_repository_of_manifests_fails_at_its_line(self):
        shutil.rmtree(self.repository / "snapshots")
        self.scenario.unlink()
        guide = (ROOT / "docs/guides/own-cluster.md").read_text()
        files = {name: f"# {name}\n{text}" for name, text in re.findall(r"```\w+\n# (\S+)\n(.*?)```", guide, re.DOTALL)}
        self.assertEqual(list(files), ["deploy/kafka.yaml", "scenarios/production.toml"])
        self.add_to_main(files)
        self.assert_job(self.pull_request(), True, "1 same")
        manifest = files["deploy/kafka.yaml"]
        (self.repository / "deploy/kafka.yaml").write_text(manifest.replace("min.insync.replicas: 2", "min.insync.replicas: 3"))
        self.commit()
        line = manifest[: manifest.index("min.insync.replicas")].count("\n") + 1
        job = self.pull_request()
        self.assert_job(job, False, "1 worse")
        self.assertRegex(job.log, rf"(?m)^::error file=deploy/kafka.yaml,line={line},")

    def test_unfinished_table_withdraws_no_alert(self):
        self.add_service(accepts_first=True)
        self.nightly["jobs"] = {"tables": self.nightly["jobs"]["tables"]}
        self.tables()
        alerts = deepcopy(self.service.alerts["odradek-tables"])
        self.assertTrue(alerts)
        self.service.cache = {key: value for key, value in self.service.cache.items() if "cells" not in key}
        self.nightly["jobs"]["tables"]["steps"][1]["with"]["budget"] = "1ms"
        self.assert_job(self.tables(), False, "Only a whole, finished table")
        self.assertEqual(self.service.alerts["odradek-tables"], alerts)

    def test_base_is_fetched_by_either_name_and_a_full_clone_stays_full(self):
        self.scenario.write_text(self.scenario.read_text() + "\n")
        self.commit()
        self.shell("git checkout main && git commit --allow-empty -m later && git checkout work")
        checkout, test, _ = self.pipeline["jobs"]["odradek"]["steps"]
        for against, depth in [("origin/main", 1), ("main", 0)]:
            test["with"]["against"], checkout["with"]["fetch-depth"] = against, depth
            job = self.pull_request()
            self.assert_job(job, True, "(merge base ")
        self.assertEqual(self.shell("git rev-parse --is-shallow-repository", job.workspace), "false\n")

    def test_folder_with_the_name_of_the_base_branch_is_not_the_base(self):
        (self.repository / "main").mkdir()
        (self.repository / "main/values.yaml").write_text("replicas: 1\n")
        self.commit()
        self.assert_job(self.pull_request(), True, " same")

    def test_change_to_the_manual_builds_nothing(self):
        self.pull_request()
        (self.folder / "upstream/README.md").touch()
        self.commit(self.folder / "upstream")
        self.shell("git -C tools/odradek pull")
        self.commit()
        self.assert_job(self.pull_request(), True, "4 of 4 runs")
        self.assertEqual(len(self.builds()), 1)

    def test_submodule_at_a_release_takes_its_package_unless_the_checksum_differs(self):
        version = re.search(r'(?m)^version *= *"(.*)"', (ROOT / "Cargo.toml").read_text())[1]
        archive = self.folder / f"release/odradek-{version}-{platform.machine()}-{platform.system().lower()}.tar.gz"
        archive.parent.mkdir()
        with tarfile.open(archive, "w:gz", compresslevel=1, dereference=True) as tar:
            tar.add(ODRADEK, "odradek/odradek")
        checksum = archive.with_name(archive.name + ".sha256")
        checksum.write_text(f"{hashlib.sha256(archive.read_bytes()).hexdigest()}  {archive.name}\n")
        url = "https://example.org/odradek.git"
        self.shell(f"git tag -a -m release v{version}", self.folder / "upstream")
        self.shell(f'git config --global "url.$HOME/upstream.insteadOf" {url} && git submodule set-url tools/odradek {url}')
        self.commit()
        self.assert_job(self.pull_request(), True, f"https://example.org/odradek/releases/download/v{version}/{archive.name}")
        self.assertEqual(self.builds(), [])
        checksum.write_text("0" * 64)
        self.assert_job(self.pull_request(), False, "does not match its checksum")

    def test_default_seeds_come_from_the_head_of_the_pull_request(self):
        job = self.pull_request(seeds="", budget="1s")
        self.assert_job(job, True, " of 200 runs")
        first = int(self.shell("git rev-parse HEAD")[:8], 16) * 1000
        self.assertEqual(job.outputs, {"seeds": f"{first}..{first + 200}", "results": "runs/odradek"})
        self.assertRegex(self.builds()[0], r"^1\.\d+")

    def test_settings_apply_and_the_failure_is_in_the_summary(self):
        job = self.pull_request(set="expect.violation=[]\nproducer.order-service.template=a b\n", program=str(ODRADEK), budget="", variant="written")
        self.assert_job(job, False, "4x lost-write/")
        self.assertIn("again: odradek run 'scenarios/my orders.toml' --seed", job.summary)
        self.assertEqual(self.builds(), [])

    def test_unknown_variant_is_refused_by_name(self):
        self.assert_job(self.pull_request(variant="no-such-variant", program=str(ODRADEK)), False, "no-such-variant")

    def test_failing_test_is_in_the_summary_and_in_its_own_artifact(self):
        self.break_scenario()
        job = self.pull_request()
        self.assertIn("odradek test", job.summary)
        self.assertIn(" --save", job.summary)
        self.assertIn("<failure", (self.service.artifacts["odradek-test"] / "junit.xml").read_text())
        self.assertTrue(list(self.service.artifacts["odradek-test"].glob("**/plan.toml")))

    def test_inputs_of_a_sweep_are_refused_with_test(self):
        self.assert_job(self.pull_request(test="scenarios"), False, "apply to a sweep")

    def test_scenarios_are_patterns_files_and_built_in_names(self):
        job = self.pull_request(scenarios="**/my o*.toml\n\n  acks-all-loses-nothing \n", seeds="2")
        # The scenario without an expected violation also gets the variant `search`.
        self.assert_job(job, True, "6 of 6 runs: 6 passed")

    def test_empty_or_unmatched_scenarios_fail(self):
        self.assert_job(self.pull_request(scenarios=""), False, "scenarios is empty")
        self.assert_job(self.pull_request(scenarios="scenarios/*.toml\nnone/*.toml"), False, "none/*.toml")

    def test_shell_syntax_in_inputs_is_refused_and_not_executed(self):
        for name in ["test", "scenarios", "seeds", "budget", "shard", "set", "artifact", "program", "package", "all-variants", "install-only"]:
            with self.subTest(name):
                others = {"seeds": "", "artifact": "second"} if name == "test" else {}
                job = self.pull_request(**others | {name: '$(touch "$HOME/ran")"; touch "$HOME/ran'})
                self.assertTrue(job.failed, job.log)
                self.assertFalse((self.folder / "ran").exists())


class GitLabExample(Pipeline, Repository):
    prefix = "odradek-"

    def setUp(self):
        super().setUp()
        self.service = GitLab(self.folder, self.repository, self.env)
        self.pipeline = self.nightly = yaml.safe_load(shortened("GitLab"))

    def tables_artifact(self):
        return dict(self.service.artifacts["odradek-tables"])["runs"]

    def pull_request(self):
        jobs = self.service.run(self.pipeline, "merge_request_event")
        self.assertFalse(jobs["odradek-build"][0].failed, jobs["odradek-build"][0].log)
        test, sweep = jobs["odradek-test"][0], jobs["odradek-merge-request"][0]
        return replace(sweep, failed=test.failed or sweep.failed, log=test.log + sweep.log)

    def artifact(self):
        return dict(self.service.artifacts["odradek-merge-request"])["runs"] / "sweep"


class OtherSystems(Repository):
    def test_script_passes_in_a_fresh_clone(self):
        self.shell("git clone . ../clone")
        self.assertIn("4 of 4 runs: 4 passed", self.shell(shortened("Other CI systems"), self.folder / "clone"))

    def test_script_fails_on_a_bug_that_only_drawn_faults_show(self):
        self.add_to_main({"scenarios/searched.toml": SEARCHED})
        self.shell("git clone . ../clone")
        result = execute(["sh", "-c", shortened("Other CI systems")], self.folder / "clone", self.env)
        self.assertEqual(result.returncode, 1, result.stdout)
        self.assertIn("searched/search", result.stdout)
