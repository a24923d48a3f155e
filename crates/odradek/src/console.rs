//! Writes warnings and progress to standard error, and composes the command that repeats a test.

use std::collections::BTreeSet;
use std::io::Write;
use std::sync::Mutex;

/// The number of distinct warnings that [`warn_once`] prints. The errors of a service may differ in each run.
const MAX_WARNINGS: usize = 30;

/// Writes directly to standard error, because the test harness captures `eprintln!` until the test has failed.
pub fn print_line(line: &str) {
    let _ = std::io::stderr().write_all(format!("{}\n", state::printable(line)).as_bytes());
}

/// Prints a warning with a `suffix` that says where it occurred, unless a test of this process has printed that warning.
pub fn warn_once(warning: &str, suffix: &str) {
    warn_once_by(warning, warning, suffix);
}

/// Like [`warn_once`], for a warning whose figures differ from run to run. Warnings with the same `key` count as equal.
pub fn warn_once_by(key: &str, warning: &str, suffix: &str) {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let mut printed = PRINTED.lock().expect("the lock is not poisoned");
    if printed.len() <= MAX_WARNINGS && printed.insert(key.to_owned()) {
        match printed.len() > MAX_WARNINGS {
            true => print_line("warning: further warnings are not shown"),
            false => print_line(&format!("warning: {warning}{suffix}")),
        }
    }
}

/// Returns the name of the test that runs on this thread.
pub fn test_name() -> String {
    std::thread::current().name().filter(|name| *name != "main").unwrap_or_default().to_owned()
}

/// Returns the command that runs one seed of a test, with the profile of this build.
pub fn repeat_command(seed: u64, test: &str) -> String {
    // A test binary is `TARGET/PROFILE/deps/NAME`.
    let binary = std::env::current_exe().unwrap_or_default();
    let profile = binary.iter().rev().nth(2).and_then(|folder| folder.to_str());
    let package = std::env::var("CARGO_PKG_NAME").map_or(String::new(), |name| format!(" -p {name}"));
    let cargo = match profile {
        Some("sim") => "sim".to_owned(),
        Some("release") => format!("test --release{package}"),
        _ => format!("test{package}"),
    };
    format!("ODRADEK_SEED={seed} cargo {cargo} {test}").trim_end().to_owned()
}
