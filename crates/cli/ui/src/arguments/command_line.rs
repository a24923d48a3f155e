//! Builds the command lines that results suggest.

use std::path::Path;

use results::sweep::RunCommand;
use runner::shell_quote;

use super::Changes;

/// Returns the command with which the user started this program, so that suggested commands can be pasted.
pub fn program() -> String {
    if std::env::var_os("CARGO").is_some() {
        let release = if cfg!(debug_assertions) { "" } else { " --release" };
        return format!("cargo run{release} --");
    }
    std::env::args().next().map_or_else(|| "odradek".into(), |program| shell_quote(&program))
}

/// Returns the arguments, without the program's name, that run this scenario with this seed.
pub fn run_command(
    path: &Path,
    changes: &Changes,
    variant: Option<&str>,
    seed: u64,
    schedule_seed: Option<u64>,
) -> String {
    format!("run {}", run_arguments(path, changes, variant, seed, schedule_seed))
}

/// Returns the scenario and the options that select one run of it.
pub fn run_arguments(
    path: &Path,
    changes: &Changes,
    variant: Option<&str>,
    seed: u64,
    schedule_seed: Option<u64>,
) -> String {
    command_without_seed(path, changes, variant, schedule_seed).arguments(seed)
}

/// Returns the parts of [`run_arguments`] that all seeds share.
pub fn command_without_seed(
    path: &Path,
    changes: &Changes,
    variant: Option<&str>,
    schedule_seed: Option<u64>,
) -> RunCommand {
    let mut args: Vec<String> = Vec::new();
    if let Some(variant) = variant {
        args.extend(["--variant".into(), shell_quote(variant)]);
    }
    if let Some(schedule_seed) = schedule_seed {
        args.extend(["--schedule-seed".into(), schedule_seed.to_string()]);
    }
    args.extend(change_arguments(changes));
    let options = args.iter().map(|argument| format!(" {argument}")).collect();
    RunCommand { scenario: shell_quote(&path.display().to_string()), options }
}

/// Returns the arguments, without the program's name, that sweep this scenario over 50 seeds, or 5 on an original.
/// `variants` are the options that choose among its variants.
pub fn sweep_command(path: &Path, changes: &Changes, variants: &[String]) -> String {
    sweep_with(if changes.original.is_some() { "--seeds 5" } else { "--seeds 50" }, path, changes, variants)
}

/// Like [`sweep_command`], for the scenario's crash points.
pub fn crash_points_command(path: &Path, changes: &Changes, variant: Option<&str>) -> String {
    let options = variant.map_or(Vec::new(), |variant| vec!["--variant".into(), variant.into()]);
    sweep_with("--crash-points", path, changes, &options)
}

fn sweep_with(option: &str, path: &Path, changes: &Changes, variants: &[String]) -> String {
    let mut args = vec!["sweep".to_owned(), shell_quote(&path.display().to_string()), option.into()];
    args.extend(variants.iter().map(|argument| shell_quote(argument)));
    args.extend(change_arguments(changes));
    args.join(" ")
}

fn change_arguments(changes: &Changes) -> Vec<String> {
    let mut args = Vec::new();
    for file in &changes.properties {
        args.extend(["--properties".into(), shell_quote(&file.argument)]);
    }
    for set in &changes.set {
        args.extend(["--set".into(), shell_quote(&without_password(set))]);
    }
    if changes.without_flaws {
        args.push("--without-flaws".into());
    }
    if let Some(release) = &changes.original {
        args.extend(["--original".into(), shell_quote(&release.argument)]);
    }
    args
}

/// Hides the value of a `--set` that gives a secret, since commands are printed and stored.
fn without_password(set: &str) -> String {
    let (path, value) = set.split_once('=').map_or((set, ""), |(path, value)| (path.trim(), value));
    if is_secret(path, value) { format!("{path}=(hidden)") } else { set.to_owned() }
}

/// Whether a value that is set at this path is or has a secret.
pub fn is_secret(path: &str, value: &str) -> bool {
    path.starts_with("secret.") || plan::secrets::Document::of_value(path, value.trim()).values().next().is_some()
}
