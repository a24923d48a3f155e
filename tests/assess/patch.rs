//! Applies the patches of `odradek assess` with git, and assesses the result.

use std::fs;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;

use super::{SECRET, assess, items, text, utf_16, with_case};
use crate::support::{Folder, file, odradek_with_stdin, printed, runs_all_seeds};

/// Runs the command that an assessment gives for its patch, if that has changes.
fn apply(folder: &Folder, report: &Value) {
    let Some(command) = report["patch"]["command"].as_str() else { return };
    let output = Command::new("sh").args(["-c", command]).current_dir(&folder.0).output().unwrap();
    assert!(output.status.success(), "{command}: {}", printed(&output));
}

/// A table without the names of scenarios, which tell the edited files from the others.
fn without_scenarios(table: &Value) -> Value {
    let mut table = table.clone();
    for row in table.as_array_mut().unwrap() {
        for cell in row["cells"].as_array_mut().unwrap() {
            (cell["command"], cell["run"]["scenario"]) = (Value::Null, Value::Null);
        }
    }
    table
}

/// Applies the patch of a case, and returns the assessments before and after.
fn assert_patch_gives_the_promised_table(case: &str, options: &str) -> (Value, Value) {
    static FOLDERS: AtomicUsize = AtomicUsize::new(0);
    let folder = with_case(&format!("assess-patch-{}", FOLDERS.fetch_add(1, Ordering::Relaxed)), case);
    // The second assessment must not take the patch in its folder for configuration.
    let before = assess(&folder, &format!("in --patch in/out.patch {options}"));
    if before["patch"]["command"].is_null() {
        assert_eq!(before["patch"]["table"], before["table"], "{case}");
        let mut git = std::process::Command::new("git");
        git.args(["apply", "--allow-empty", "in/out.patch"]).current_dir(&folder.0);
        assert!(git.status().unwrap().success(), "the guide's command takes the empty patch of {case}");
        return (before.clone(), before);
    }
    apply(&folder, &before);
    let after = assess(&folder, "in");
    assert_eq!(without_scenarios(&after["table"]), without_scenarios(&before["patch"]["table"]), "{case}");
    (before, after)
}

/// Also asserts that one round is enough: only what the patch leaves out, or has no fix, may remain.
fn assert_patch_for_a_new_cluster_is_complete(case: &str) -> (Value, Value) {
    let (before, after) = assert_patch_gives_the_promised_table(case, "--new-cluster");
    if items(&before["patch"]["left_out"]).is_empty() {
        let fixable = items(&after["findings"]).iter().filter(|finding| !finding["fix"].is_null());
        assert_eq!(Vec::from_iter(fixable.map(|finding| &finding["id"])), &[] as &[&Value], "{case}");
    }
    (before, after)
}

#[test]
#[ignore = "slow"]
fn the_patch_for_a_new_cluster_gives_the_promised_table_in_one_round() {
    let mut cases = vec!["rabbitmq-definitions.json".to_owned()];
    if runs_all_seeds() {
        let names = |folder: &'static str| {
            let entries = fs::read_dir(file("tests/cases/assess").join(folder)).unwrap();
            entries.map(move |entry| format!("{folder}{}", entry.unwrap().file_name().display()))
        };
        cases = names("").chain(names("traps/")).filter(|name| name != "traps").collect();
    }
    for case in cases {
        assert_patch_for_a_new_cluster_is_complete(&case);
    }
}

#[test]
#[ignore = "slow"]
fn two_findings_of_one_line_give_it_one_value_and_the_patched_cluster_passes() {
    let (before, after) = assert_patch_for_a_new_cluster_is_complete("traps/two-brokers.yaml");
    let changes = items(&before["findings"]).iter().flat_map(|finding| items(&finding["fix"]["changes"]));
    let mut edits: Vec<&str> = changes.flat_map(|it| items(&it["edits"])).map(|edit| text(&edit["text"])).collect();
    edits.retain(|edit| edit.starts_with("offsets.topic.replication.factor"));
    assert_eq!(edits, ["offsets.topic.replication.factor: 3"; 2]);
    assert_eq!(after["verdict"], "pass");
}

#[test]
#[ignore = "slow"]
fn a_change_that_is_not_safe_in_place_is_not_in_the_patch_without_new_cluster() {
    let (report, _) = assert_patch_gives_the_promised_table("traps/two-classic-queues.json", "");
    assert_eq!(report["findings"][0]["fix"]["rollout"]["class"], "procedure");
    assert!(report["patch"]["command"].is_null() && report["patch"]["left_out"][0]["reason"] == "not-in-place");
    assert_eq!(report["changes"]["applied"][0]["id"], report["findings"][0]["id"]);
}

#[test]
#[ignore = "slow"]
fn a_patch_keeps_the_encoding_and_the_line_endings_shows_no_secret_and_changes_no_file_itself() {
    let queue = r#"{"name": "Grüße", "vhost": "/", "durable": true, "auto_delete": false, "arguments": {}}"#;
    let users = format!(r#""users": [{{"name": "a", "password": "{SECRET}"}}]"#);
    let lines = format!("{{\"rabbit_version\": \"3.13.7\",\n{users},\n\"queues\": [\n{queue}\n],\n{users}}}\n");
    let edited = |text: &str| text.replace("\"arguments\": {}", "\"arguments\": {\"x-queue-type\": \"quorum\"}");
    type Encode = fn(&str) -> Vec<u8>;
    let encodings: [(Encode, bool); 4] = [
        (|text| format!("\u{feff}{}", text.replace('\n', "\r\n")).into(), false),
        (|text| text.into(), false),
        (utf_16, true),
        (|text| text.replace('\n', "").into(), true),
    ];
    for (encode, is_binary) in encodings {
        // The command must also work below the root of a repository, and for a name that git quotes.
        let repository = Folder::new("assess-patch-encodings");
        assert!(Command::new("git").args(["init", "-q"]).current_dir(&repository.0).status().unwrap().success());
        let (folder, name) = (Folder(repository.0.join("deploy")), "in/\"ä b.json");
        folder.write(name, encode(&lines));
        let report = assess(&folder, "in --patch out.patch --new-cluster");
        assert_eq!(fs::read(folder.0.join(name)).unwrap(), encode(&lines));
        let patch = String::from_utf8_lossy(&fs::read(folder.0.join("out.patch")).unwrap()).into_owned();
        assert_eq!((patch.contains(SECRET), patch.contains("GIT binary patch")), (false, is_binary), "{patch}");
        apply(&folder, &report);
        let without_spaces = |bytes: Vec<u8>| Vec::from_iter(bytes.into_iter().filter(|byte| !b" \0".contains(byte)));
        assert_eq!(without_spaces(fs::read(folder.0.join(name)).unwrap()), without_spaces(encode(&edited(&lines))));
    }
}

#[test]
fn a_patch_of_standard_input_is_refused() {
    let input = fs::read(file("tests/cases/assess/rabbitmq-definitions.json")).unwrap();
    let output = odradek_with_stdin(&Folder::new("assess-patch-pipe").0, &["assess", "-", "--patch", "p"], &input);
    assert!(
        output.status.code() == Some(2) && printed(&output).contains("--patch needs files"),
        "{}",
        printed(&output)
    );
}
