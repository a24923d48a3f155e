//! Helpers shared by the end-to-end tests.

pub mod data_directory;
pub mod imports;
pub mod queue;

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use plan::Plan;
use scenario::{Options, Scenario};
use serde_json::Value;
use sim::{Outcome, RunRequest};

/// Returns the root of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("tests/ is in the repository")
}

/// Resolves a path relative to the repository root.
pub fn file(path: &str) -> PathBuf {
    root().join(path)
}

/// Reads a file of the repository.
pub fn read_file(path: &str) -> String {
    fs::read_to_string(file(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The options with these values of `--set`.
pub fn overrides(set: &[&str]) -> Options {
    let set = set.iter().map(ToString::to_string).collect();
    Options { set, encoders: Some(&formats::AllEncoders), ..Options::default() }
}

/// Parses the text of a valid scenario, and resolves it with these values of `--set`.
pub fn resolve_text(text: &str, set: &[&str], seed: u64) -> Plan {
    let plan = Scenario::parse("it.toml", text, &overrides(set)).and_then(|it| it.resolve(seed, None));
    plan.unwrap_or_else(|error| panic!("{error}"))
}

/// Parses the text of a valid plan.
pub fn parse_plan(text: &str) -> Plan {
    scenario::parse_plan("plan.toml", text).unwrap_or_else(|error| panic!("{error}"))
}

/// Resolves `scenarios/NAME.toml` to a plan.
pub fn plan(name: &str, seed: u64, schedule_seed: Option<u64>, options: &Options) -> Plan {
    let text = read_file(&format!("scenarios/{name}.toml"));
    let scenario = Scenario::parse(name, &text, options).unwrap_or_else(|error| panic!("{error}"));
    scenario.resolve(seed, schedule_seed).unwrap_or_else(|error| panic!("{error}"))
}

/// Whether the tests run every seed, schedule and kind of cluster. CI sets the variable.
pub fn runs_all_seeds() -> bool {
    std::env::var_os("ODRADEK_ALL_SEEDS").is_some()
}

/// The first `default` of these seeds or schedules, or all of them if [`runs_all_seeds`].
pub fn take<T>(seeds: impl IntoIterator<Item = T>, default: usize) -> impl Iterator<Item = T> {
    seeds.into_iter().take(if runs_all_seeds() { usize::MAX } else { default })
}

/// Runs a plan with the default options, and asserts that `expect.allow` knows the signatures of its oracles.
pub fn run(plan: &Plan) -> Outcome {
    let outcome = sim::run(plan, RunRequest::default()).unwrap_or_else(|error| panic!("{error}"));
    assert_signatures_are_listed(plan, &outcome);
    outcome
}

/// Runs a plan, and keeps all its events.
pub fn run_traced(plan: &Plan) -> Outcome {
    let request = RunRequest { trace: trace::Mode::Full, ..RunRequest::default() };
    sim::run(plan, request).unwrap_or_else(|error| panic!("{error}"))
}

/// Asserts that `expect.allow` knows the signatures of a run's oracles.
pub fn assert_signatures_are_listed(plan: &Plan, outcome: &Outcome) {
    for signature in outcome.record.violations.iter().map(|violation| &violation.signature) {
        let is_of_oracle = signature.split_once('/').is_some_and(|(oracle, _)| plan.oracles().contains(&oracle));
        let is_listed = plan.system().signatures().contains(signature);
        assert!(
            is_listed || !is_of_oracle,
            "add `{signature}` to crates/model/plan/src/systems/kafka/signatures.rs or queue/signatures.rs"
        );
    }
}

/// Runs the program in a folder.
pub fn odradek(folder: &Path, arguments: &[&str]) -> Output {
    command(folder, arguments).output().expect("the program starts")
}

/// Runs the program in a folder, and asserts its exit status.
#[track_caller]
pub fn assert_exit(folder: &Path, arguments: &[&str], status: i32) -> Output {
    let output = odradek(folder, arguments);
    assert_eq!(output.status.code(), Some(status), "{arguments:?}: {}", printed(&output));
    output
}

/// Runs the program with space-separated arguments, asserts its exit status, and returns all that it printed.
#[track_caller]
pub fn assert_status(folder: &Folder, arguments: &str, status: i32) -> String {
    printed(&assert_exit(&folder.0, &arguments.split(' ').collect::<Vec<_>>(), status))
}

/// Returns standard output followed by standard error.
pub fn printed(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// Asserts that a text has each of these parts.
#[track_caller]
pub fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "`{part}` is not in:\n{text}");
    }
}

/// Parses each line of standard output as JSON.
pub fn json_lines(output: &Output) -> Vec<Value> {
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().map(|line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"))).collect()
}

/// Runs the program in a folder, with these bytes as its standard input.
pub fn odradek_with_stdin(folder: &Path, arguments: &[&str], input: &[u8]) -> Output {
    let mut command = command(folder, arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut program = command.spawn().expect("the program starts");
    // The write may fail, because a program that rejects its arguments reads nothing.
    let _ = program.stdin.take().expect("stdin is piped").write_all(input);
    program.wait_with_output().expect("the program ends")
}

/// Builds the command that runs the program with these arguments in `folder`.
pub fn command(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_odradek-under-test"));
    command.args(arguments).current_dir(folder).env_remove("CARGO").env_remove("GITHUB_STEP_SUMMARY");
    // No test may depend on this machine's images, or reach a registry.
    command.env("ODRADEK_IMAGE_TOOL", "none");
    command
}

/// Compiles a C file of the repository, and returns the path of the program.
pub fn compile_c(source: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(source.trim_end_matches(".c").replace('/', "-"));
    // Another run of the tests may be executing the old file.
    let fresh = path.with_extension(std::process::id().to_string());
    assert!(Command::new("cc").arg(file(source)).arg("-o").arg(&fresh).status().expect("cc starts").success());
    fs::rename(fresh, &path).expect("the program can be renamed");
    path
}

/// A new temporary folder, deleted on drop.
pub struct Folder(pub PathBuf);

impl Folder {
    pub fn new(name: &str) -> Folder {
        let path = std::env::temp_dir().join(format!("odradek-test-{}-{name}", std::process::id()));
        let _ = fs::remove_dir_all(&path);
        fs::create_dir_all(&path).expect("a temporary folder can be created");
        Folder(path)
    }

    /// Creates a folder with one file.
    pub fn with_file(name: &str, path: &str, content: impl AsRef<[u8]>) -> Folder {
        let folder = Folder::new(name);
        folder.write(path, content);
        folder
    }

    /// Writes a file below the folder, and creates the folders between.
    pub fn write(&self, path: impl AsRef<Path>, content: impl AsRef<[u8]>) {
        let path = self.0.join(path);
        fs::create_dir_all(path.parent().expect("the file is below the folder")).expect("a folder can be created");
        fs::write(&path, content).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    }

    /// Reads a text file below the folder.
    pub fn read(&self, path: impl AsRef<Path>) -> String {
        let path = self.0.join(path);
        fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
