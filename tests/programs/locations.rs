//! A run does not depend on where its project and its environment are, or on what else the machine has installed and logged.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use serde_json::Value;
use trace::{EventKind, TraceReader};

use super::crash_points::{POSTS_FIRST, SCENARIO, service, sweep};
use super::script::Script;
use crate::support::{Folder, command, compile_c};

const CHECKOUTS: [&str; 3] = ["a", "billing service", "home/runner/work/청구/billing"];

static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| compile_c("tests/programs/locations.c"));

/// Creates an environment as an installer does, with its own path in a file, in a link and in the first line of a script.
fn install(environment: &Path) {
    let bin = environment.join("bin");
    fs::create_dir_all(&bin).unwrap();
    fs::copy(&*PROGRAM, bin.join("app")).unwrap();
    fs::write(environment.join("pyvenv.cfg"), format!("home = {}\n", bin.display())).unwrap();
    symlink(environment.join("pyvenv.cfg"), environment.join("settings")).unwrap();
    fs::write(bin.join("tool"), format!("#!{}/app\n", bin.display())).unwrap();
    fs::set_permissions(bin.join("tool"), fs::Permissions::from_mode(0o755)).unwrap();
}

/// Runs a job in `dir`, with a folder at the front of `PATH`. Returns the fingerprint and the job's lines without the address.
fn run(dir: &Path, bin: &Path, keys: &str) -> (String, Vec<String>) {
    let scenario = format!(
        "schema = 1\nname = 's'\nintent = 'A test.'\nphases = {{ warmup = '1s', chaos = '1s', settle = '1s' }}
         expect.never = ['events(output) > 50']\n[[service]]\nname = 'app'\njob = true\n{keys}"
    );
    fs::create_dir_all(dir).unwrap();
    fs::write(dir.join("s.toml"), scenario).unwrap();
    let mut command = command(dir, &["run", "s.toml", "--json"]);
    let output = command.env("PATH", format!("{}:/usr/bin", bin.display())).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let result: Value = serde_json::from_slice(&output.stdout).unwrap();
    let mut lines = Vec::new();
    for event in TraceReader::new(fs::File::open(dir.join("runs/s/1/trace.jsonl.zst")).unwrap()).unwrap() {
        if let EventKind::ProgramPrinted { line, .. } = event.unwrap().kind {
            lines.push(line.to_string());
        }
    }
    assert!(lines.pop().is_some_and(|line| line.starts_with("address")), "{lines:?}");
    (result["fingerprint"].as_str().unwrap().to_owned(), lines)
}

/// Requires one fingerprint in all checkouts, and returns the lines.
fn assert_same_run(name: &str, checkouts: [&str; 3], run_in: impl Fn(&Path) -> (String, Vec<String>)) -> Vec<String> {
    let folder = Folder::new(name);
    let [first, second, third] = checkouts.map(|checkout| run_in(&folder.0.canonicalize().unwrap().join(checkout)));
    assert_eq!([&first, &first], [&second, &third]);
    first.1
}

/// The lines of a program that was started by the name `name`, in the environment with this shown path.
fn expected(name: &str, executed: &str, environment: &str) -> Vec<String> {
    vec![
        format!("name {name}"),
        format!("executed {executed}"),
        format!("exe {environment}/bin/app"),
        format!("mapped {environment}/bin/app"),
        format!("PATH {environment}/bin:/usr/bin"),
        format!("link {environment}/pyvenv.cfg"),
        format!("content home = {environment}/bin"),
        "cwd .".to_owned(),
    ]
}

#[test]
fn checkouts_with_their_environment_inside_have_one_fingerprint() {
    for (program, executed) in [("app", "./.venv/bin/app"), (".venv/bin/app", ".venv/bin/app")] {
        let lines = assert_same_run("inside", CHECKOUTS, |project| {
            install(&project.join(".venv"));
            run(project, &project.join(".venv/bin"), &format!("command = ['{program}', '.venv/settings']"))
        });
        assert_eq!(lines, expected(program, executed, "./.venv"));
    }
}

#[test]
fn checkouts_with_their_environment_outside_have_one_fingerprint() {
    let lines = assert_same_run("outside", CHECKOUTS, |project| {
        let environment = project.with_added_extension("packages");
        install(&environment);
        let keys = format!("command = ['{0}/bin/app', '{0}/settings']", environment.display());
        run(project, &environment.join("bin"), &keys)
    });
    assert_eq!(lines, expected("/odradek-env-1/bin/app", "/odradek-env-1/bin/app", "/odradek-env-1"));
}

#[test]
fn a_service_in_a_folder_of_a_repository_sees_the_whole_repository_at_fixed_paths() {
    // The first line of a script cannot name an interpreter with a space.
    let lines = assert_same_run("repository", ["a", "billing-service", "home/runner/work/billing"], |repository| {
        install(&repository.join(".venv"));
        fs::create_dir(repository.join(".git")).unwrap();
        let keys = "command = ['tool', '../../.venv/settings']\nenv.ENTER = '..'";
        run(&repository.join("services/billing"), &repository.join(".venv/bin"), keys)
    });
    let mut expected = expected("../../.venv/bin/app", "../../.venv/bin/tool", "../../.venv");
    expected.push("entered ..".to_owned());
    assert_eq!(lines, expected);
}

#[test]
fn a_variable_that_reaches_the_project_through_a_link_has_the_fixed_path() {
    let lines = assert_same_run("linked", CHECKOUTS, |project| {
        let link = project.with_added_extension("link");
        install(&project.join(".venv"));
        symlink(project, &link).unwrap();
        run(project, &link.join(".venv/bin"), "command = ['app', '.venv/settings']")
    });
    assert_eq!(lines, expected("app", "./.venv/bin/app", "./.venv"));
}

#[test]
fn a_version_manager_finds_its_own_folder_in_the_path() {
    let folder = Folder::new("shims");
    let root = folder.0.canonicalize().unwrap();
    let shims = root.join("manager/shims");
    install(&root.join("real"));
    fs::create_dir_all(&shims).unwrap();
    let shim = format!("#!/bin/sh\nPATH=${{PATH#{}:}}:{}/real/bin exec app\n", shims.display(), root.display());
    fs::write(shims.join("app"), shim).unwrap();
    fs::set_permissions(shims.join("app"), fs::Permissions::from_mode(0o755)).unwrap();
    let (_, lines) = run(&root.join("project"), &shims, "command = ['app']");
    assert!(lines.contains(&format!("PATH /usr/bin:{}/real/bin", root.display())), "{lines:?}");
}

#[test]
#[ignore = "slow"]
fn a_table_depends_on_the_loaded_libraries_and_not_on_the_loader_cache_or_rotated_logs() {
    let script = Script::new("rotated-logs", "", SCENARIO);
    let (logs, library) = (script.path("home/.npm/_logs"), script.path("home/.npm/library.sh"));
    script.0.write("home/.npm/_logs/1.log", "old");
    fs::write(&library, "# version 1").unwrap();
    let start = format!("source {}; (cd {}; echo new > 9.log; ls -l > /dev/null)", library.display(), logs.display());
    fs::write(script.path("service/app.sh"), format!("{start}; {}", service(POSTS_FIRST))).unwrap();
    let table = || sweep(&script, &["--failure", "kill-before"]);
    table().assert_ends(0, &["PASS"]);
    let installed = fs::read_to_string(script.path("service/runs/crash-points/installed.jsonl")).unwrap();
    assert!(installed.contains("libc.so") && !installed.contains("ld.so.cache"), "{installed}");

    fs::rename(logs.join("1.log"), logs.join("2.log")).unwrap();
    let rotated = table();
    rotated.assert_ends(0, &["reused:"]);
    assert!(!rotated.text.contains("has changed"), "{}", rotated.text);

    fs::write(&library, "# version 2.0").unwrap();
    table().assert_ends(0, &["the program has changed", "library.sh"]);
}
