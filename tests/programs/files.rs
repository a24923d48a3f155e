//! Checks that a run changes no file of the user's, and that nodes do not see each other's files.

use std::fs;
use std::path::Path;

use super::script::{PRODUCER, Run, Script};

/// Creates these files, each with the line `old`, and runs the script with its folder `home` as `HOME`.
fn run_with(script: &Script, files: &[impl AsRef<str>]) -> Run {
    for path in files.iter().map(|file| script.path(file.as_ref())) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "old\n").unwrap();
    }
    let run = script.finish(script.command().env("HOME", script.path("home")).output().unwrap());
    run.assert_ends(0, &[]);
    files.iter().for_each(|file| assert_eq!(fs::read_to_string(script.path(file.as_ref())).unwrap(), "old\n"));
    run
}

#[test]
#[ignore = "slow"]
fn a_program_that_empties_a_large_folder_leaves_the_originals() {
    let text = "./client produce a; ls outbox | wc -l; rm outbox/*; ls outbox | wc -l; rm -r node_modules; chmod 0 .";
    let mut files: Vec<String> = (0..600).map(|number| format!("service/outbox/{number}")).collect();
    files.push("service/node_modules/left/index.js".into());
    let run = run_with(&Script::new("outbox", text, PRODUCER), &files);
    assert_eq!(run.lines(), ["600", "0"]);
    assert_eq!(run.warnings(), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn each_node_has_its_own_temporary_and_home_folders_which_outlive_its_process() {
    let name = format!("odradek-test-{}-state", std::process::id());
    let text = format!(
        "./client produce a; set -- /tmp/{name} /var/tmp/{name} /dev/shm/{name} ~/installed
        for file; do echo new >> $file; done; echo $(cat $@) $(ls /dev/shm); ! rm ~/first 2>&-"
    );
    let script = Script::new("own-folders", &text, &format!("{PRODUCER}count = 2"));
    let [first, second] =
        ["new new new old new", "new new new new new new old new new"].map(|it| format!("{it} {name}"));
    assert_eq!(run_with(&script, &["home/installed", "home/first"]).lines(), [&*first, &first, &second, &second]);
    assert!(["/tmp", "/var/tmp", "/dev/shm"].iter().all(|folder| !Path::new(folder).join(&name).exists()));
}

#[test]
fn continuing_from_an_old_temporary_file_gets_a_warning() {
    let old = format!("/tmp/odradek-test-{}-old", std::process::id());
    let run = run_with(&Script::new("old-file", &format!("./client produce a; echo new >> {old}"), PRODUCER), &[&old]);
    fs::remove_file(&old).unwrap();
    assert_eq!(run.warnings(), [format!("old-temporary-file: {old}")]);
}

#[test]
#[ignore = "slow"]
fn caches_are_left_out_except_in_installed_packages_and_files_with_the_names_of_results_are_not() {
    let files =
        ["lib/runs/a.py", "lib/__pycache__/a.pyc", "out/verdict.json", "node_modules/__pycache__/a.pyc", "report.html"];
    let script = Script::new("left-out", "./client produce a; find . -type f", PRODUCER);
    let run = run_with(&script, &files.map(|file| format!("service/{file}")));
    let visible = [
        "./app.sh",
        "./lib/runs/a.py",
        "./node_modules/__pycache__/a.pyc",
        "./out/verdict.json",
        "./report.html",
        "./s.toml",
    ];
    assert_eq!(run.lines(), visible);
}

#[test]
#[ignore = "slow"]
fn outputs_in_the_working_folder_change_no_run_and_a_lookup_of_one_gets_a_warning() {
    let script = Script::new("outputs", "./client produce a; find .; test -e page.html || echo absent", PRODUCER);
    let fingerprint = || {
        let verdict = fs::read(script.path("service/runs/s/1/verdict.json")).unwrap();
        serde_json::from_slice::<serde_json::Value>(&verdict).unwrap()["fingerprint"].as_str().unwrap().to_owned()
    };
    let (first, first_fingerprint) = (script.run(), fingerprint());
    let commands = [
        "report runs/s/1 --out page.html",
        "sweep s.toml --variant written --seeds 1 --out out --junit j.xml --allow-incomplete",
        "test s.toml --accept",
    ];
    for arguments in commands {
        script.run_with(&Vec::from_iter(arguments.split(' '))).assert_ends(0, &[]);
    }
    let second = script.run();
    assert_eq!((first.lines(), first_fingerprint), (second.lines(), fingerprint()));
    assert!(!first.text.contains("hidden from programs"), "{}", first.text);
    second.assert_ends(0, &["looked for page.html, which is hidden from programs"]);
}
