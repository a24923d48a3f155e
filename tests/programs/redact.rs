//! `odradek redact`, and the replay of a run whose secrets it has hidden.

use std::fs;
use std::path::Path;

use super::script::Script;

const SCENARIO: &str = r#"
phases = { warmup = "1s", chaos = "2s", settle = "2s" }
expect.never = ["events(fact) > 0"]
[[service]]
name = "app"
command = ["sh", "app.sh", "--token", "MADEUPoption"]
facts = { started = 'started (.+)' }
env.ERRORS_DSN = "https://MADEUPdsn@errors.example.invalid/1"
env.WEBHOOK_URL = "https://chat.example.invalid/services/MADEUPhook"
"#;
/// The checksum makes the run depend on each secret.
const SERVICE: &str = r#"sleep 2; echo started $(echo "$2 $ERRORS_DSN $WEBHOOK_URL $DB_PASSWORD" | cksum); sleep 100"#;
const PASSWORD: &str = "service.app.env.DB_PASSWORD=MADEUPpassword";

fn files_with_secrets(folder: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            found.extend(files_with_secrets(&path));
        } else if String::from_utf8_lossy(&fs::read(&path).unwrap()).contains("MADEUP") {
            found.push(path.file_name().unwrap().display().to_string());
        }
    }
    found
}

#[test]
#[ignore = "slow"]
fn a_redacted_sweep_has_no_secret_and_its_run_repeats_where_the_secrets_are() {
    let script = Script::new("redact", SERVICE, SCENARIO);
    script.run_with(&["sweep", "s.toml", "--seeds", "1", "--set", PASSWORD]).assert_ends(1, &["FAIL"]);
    script.run_with(&["report", "runs/sweep"]).assert_ends(0, &[]);
    assert_eq!(files_with_secrets(&script.path("service/runs")), ["plan.toml"]);
    for count in ["1 run", "0 runs"] {
        script.run_with(&["redact", "runs"]).assert_ends(0, &[&format!("hid the secrets of {count}")]);
    }
    assert_eq!(files_with_secrets(&script.path("service/runs")), [""; 0]);

    let replay = |options: &[&str]| script.run_with(&[&["replay", "runs/sweep/s/0"], options].concat());
    replay(&[]).assert_ends(2, &["lacks these secrets", ": service.app.env.DB_PASSWORD help:"]);
    replay(&["--set", PASSWORD]).assert_ends(0, &["same verdict: FAIL", "same fingerprint"]);
    fs::remove_file(script.path("service/s.toml")).unwrap();
    replay(&["--set", PASSWORD]).assert_ends(2, &["its scenario is not found", "service.app.env.ERRORS_DSN"]);
}
