//! `test --against` with programs: the base runs its own code in each layout of a project, or the test is not compared.

use std::process::Command;

use crate::support::{Folder, assert_contains, assert_status, printed};

const SCENARIO: &str = r#"
schema = 1
name = "s"
intent = "A test."
phases = { warmup = "1s", chaos = "4s", settle = "10s" }
stub = [{ name = "api", port = 80, routes = [{ path = "/orders/{id}", fact = "stored" }] }]
producer = [{ name = "app", dir = "../service", command = ["bash", "app.sh"], facts = { accepted = 'accepted (\S+)' } }]
expect.flows = [{ from = "fact(accepted)", to = "fact(stored)", by = "value" }]
"#;

/// The service, which takes `TIMES` and `BODY` from the file that `$library` names.
const SERVICE: &str = r#". "$library"
post() { exec 3<>/dev/tcp/api/80 && printf 'POST /orders/%s HTTP/1.1\r\nContent-Length: %s\r\n\r\n%s' $id ${#BODY} "$BODY" >&3 && read -r _ <&3; }
while :; do id=o-$((++n)); for _ in $(seq $TIMES); do post; done; echo accepted $id; sleep 1; done"#;

const WORSE: [&str; 3] = ["=== WORSE", "repeated", "worse than the base"];

fn shell(folder: &Folder, script: &str) {
    let git =
        "git() { command git -c user.name=test -c user.email=test@example.org -c protocol.file.allow=always \"$@\"; }";
    let output = Command::new("sh").args(["-ec", &format!("{git}\n{script}")]).current_dir(&folder.0).output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
}

/// A repository whose service reads `library`, after `layout` has arranged the files. The source of the library is `src/lib.sh`.
fn project(name: &str, library: &str, layout: &str) -> Folder {
    let folder = Folder::with_file(name, "scenarios/s.toml", SCENARIO);
    folder.write("service/app.sh", format!("library={library}\n{SERVICE}"));
    folder.write("src/lib.sh", "TIMES=1\n");
    folder.write(".gitignore", "/runs\n*.snap.new\n.venv\nnode_modules\nbuild\n");
    shell(&folder, &format!("git init -qb main\n{layout}"));
    assert_status(&folder, "test --accept", 0);
    shell(&folder, "git add . && git commit -qm base");
    folder
}

/// Lets the service repeat each request, runs `build`, and returns the review.
fn review_change(folder: &Folder, build: &str, status: i32) -> String {
    shell(folder, &format!("echo TIMES=2 > src/lib.sh\n{build}"));
    assert_status(folder, "test --accept --against main --seeds 1", status)
}

const VENV: &str = "mkdir service/.venv && touch service/.venv/pyvenv.cfg";

#[test]
#[ignore = "slow"]
fn the_base_of_an_editable_install_runs_its_own_sources() {
    // The path in an environment's file is translated, so the program reaches the sources from its `dir`. Any other file has the real path.
    for (file, changed) in [(".venv/project.pth", "file      ../src/lib.sh"), ("project.pth", "file      src/lib.sh")] {
        let layout = format!("{VENV} && echo $PWD/src > service/{file}");
        let folder = project("review-editable", &format!("$(cat {file})/lib.sh"), &layout);
        assert_contains(&review_change(&folder, "", 1), &[&WORSE[..], &[changed]].concat());
    }
}

#[test]
#[ignore = "slow"]
fn the_base_of_a_workspace_runs_its_own_sources() {
    let folder = project(
        "review-workspace",
        "../node_modules/lib/lib.sh",
        "mkdir node_modules && ln -s ../src node_modules/lib",
    );
    assert_contains(&review_change(&folder, "", 1), &WORSE);
}

#[test]
#[ignore = "slow"]
fn the_base_has_its_submodules() {
    let layout = "mkdir build && mv src build && (cd build/src && git init -q && git add . && git commit -qm first)
                  git submodule -q add $PWD/build/src src";
    assert_contains(&review_change(&project("review-submodule", "../src/lib.sh", layout), "", 1), &WORSE);
}

#[test]
#[ignore = "slow"]
fn a_change_that_reaches_the_base_through_a_build_or_an_install_is_not_compared() {
    let build = "mkdir -p service/build && (cat src/lib.sh; echo) > service/build/app";
    let folder = project("review-built", "build/app", build);
    folder.write("README.md", "A change that no build takes in.");
    assert_status(&folder, "test --against main", 0);
    let expected = ["=== NOT COMPARED", "both sides run service/build", "1 not compared with the base"];
    assert_contains(&review_change(&folder, build, 1), &expected);
    assert_status(&folder, "test --against main --allow-incomplete", 0);

    let install = "cp src/lib.sh service/.venv";
    let folder = project("review-installed", ".venv/lib.sh", &format!("{VENV} && {install}"));
    assert_contains(&review_change(&folder, install, 1), &["=== NOT COMPARED", "service/.venv/lib.sh"]);
}

/// Reports each order `TIMES` times as stored.
const BUILT_SERVICE: &str = r#"#include <stdio.h>
#include <unistd.h>
#define TIMES 1
int main(void) {
    for (int id = 1;; id++, fflush(stdout), sleep(1)) {
        printf("accepted o-%d\n", id);
        for (int time = 0; time < TIMES; time++) printf("stored o-%d\n", id);
    }
}"#;
const CHANGE: &str = "sed -i 's/TIMES 1/TIMES 3/' app.c";

/// A repository whose service has this command and is built from `app.c` by `build`, and its base in the folder `../base`.
fn built_project(name: &str, command: &str, build: &str) -> (Folder, Folder) {
    let outer = Folder::new(name);
    let scenario = SCENARIO
        .replace(r#"dir = "../service", command = ["bash", "app.sh"]"#, &format!("dir = '..', command = {command}"))
        .replace("facts = { ", r"facts = { stored = 'stored (\S+)', ")
        .replace(r#", routes = [{ path = "/orders/{id}", fact = "stored" }]"#, "")
        .replace("$outer", &outer.0.display().to_string());
    outer.write("project/scenarios/s.toml", scenario);
    outer.write("project/app.c", BUILT_SERVICE);
    outer.write("project/requirements.txt", "codec==1.0");
    outer.write("project/.gitignore", "/runs\n/app\n");
    let folder = Folder(outer.0.join("project"));
    shell(&folder, &format!("git init -qb main && {build}"));
    assert_status(&folder, "test --accept", 0);
    shell(&folder, "git add . && git commit -qm base && git worktree add -q --detach ../base");
    (folder, outer)
}

#[test]
#[ignore = "slow"]
fn a_program_that_is_installed_outside_the_repository_is_not_compared_with_a_commit_or_a_folder() {
    let install = "cc -o ../installed app.c";
    for (name, command) in [("direct", "['$outer/installed']"), ("wrapped", "['sh', '-c', 'exec $outer/instal?ed']")] {
        let (folder, _outer) = built_project(&format!("review-outside-{name}"), command, install);
        let review = |status, text: &str| {
            for base in ["main", "../base"] {
                let printed = assert_status(&folder, &format!("test --accept --against {base}"), status);
                assert_contains(&Vec::from_iter(printed.split_whitespace()).join(" "), &[text]);
            }
        };
        shell(&folder, "mkdir docs && touch README.md LICENSE docs/conf.py docs/requirements.txt");
        review(0, "1 same");
        shell(&folder, "echo codec==2.0 > requirements.txt");
        review(1, "although requirements.txt has changed");
        shell(&folder, &format!("git checkout -q . && {CHANGE} && {install}"));
        review(1, "installed, which may be built from the changed app.c");
    }
}

#[test]
#[ignore = "slow"]
fn sides_with_their_own_builds_are_compared_unless_one_is_outdated() {
    let build = "cc -o app app.c";
    let (folder, _outer) = built_project("review-own-builds", "['./app']", build);
    let review = |status, text: &str| {
        assert_contains(&assert_status(&folder, "test --accept --against ../base --seeds 1", status), &[text]);
    };
    shell(&folder, &format!("echo 'int other;' > tool.c && {build} && cd ../base && {build}"));
    review(0, "1 same");
    shell(&folder, CHANGE);
    review(1, "app is older than the changed app.c");
    shell(&folder, build);
    review(1, "=== WORSE");
}

#[test]
#[ignore = "slow"]
fn a_service_that_runs_its_sources_is_the_same_after_a_change_to_other_files() {
    let folder = project("review-unrelated", "../src/lib.sh", "");
    shell(&folder, "mkdir tests web && touch tests/app.sh Dockerfile tool.go web/package-lock.json");
    assert_contains(&assert_status(&folder, "test --against main", 0), &["1 same"]);
}

#[test]
#[ignore = "slow"]
fn a_base_that_does_not_start_is_not_compared() {
    let folder = project("review-start", "../src/lib.sh", "");
    shell(&folder, "echo 'exit 1' > src/lib.sh && git commit -qam broken");
    assert_contains(&review_change(&folder, "", 1), &["=== NOT COMPARED", "the base does not start"]);
}

#[test]
#[ignore = "slow"]
fn a_field_that_an_output_has_lost_changes_the_snapshot_and_is_weaker() {
    let body = |json: &str| format!("TIMES=1 BODY='{json}'\n");
    let scenario = SCENARIO.replace("by = \"value\"", "by = { from = \"value\", to = \"segment(2)\" }");
    let folder = project("review-field", "../src/lib.sh", "");
    folder.write("scenarios/s.toml", scenario.replace("path = \"/orders/{id}\"", "path = \"/orders/*\""));
    folder.write("src/lib.sh", body(r#"{"total":1,"currency":"EUR"}"#));
    assert_status(&folder, "test --accept", 0);
    shell(&folder, "git commit -qam fields");
    let current = folder.read("snapshots/s.snap");
    assert_contains(&current, &["key none; headers none; fields currency, total"]);

    let earlier: String = current.split_inclusive('\n').filter(|line| !line.starts_with("output of")).collect();
    folder.write("snapshots/s.snap", earlier);
    assert_contains(&assert_status(&folder, "test", 1), &["CHANGED", "output of flow"]);

    folder.write("snapshots/s.snap", current);
    folder.write("src/lib.sh", body(r#"{"total":1}"#));
    assert_contains(
        &assert_status(&folder, "test --against main --seeds 1", 1),
        &["CHANGED", "WEAKER    output of", "field currency"],
    );
}
