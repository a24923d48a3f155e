//! Reads the files of a scenario's `cluster.from`, and writes that key for a new scenario.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use deployment::{Deployment, Message, Options};
use plan::Diagnostic;
use runner::error::CliError;
use runner::programs::files::shorten;
use scenario::{DeploymentFiles, ImportedDeployment, Scenario};

use super::{collect, default_options};

/// Follows the help of an error in the files, which may name an option of `odradek assess`.
const OPTIONS_NOTE: &str = r#"note: `from` takes the options of `odradek assess` as in { paths = "..", cluster = "NAME", var = { NAME = "VALUE" } }"#;

/// Implements [`scenario::ReadDeployment`].
pub fn read(folder: &Path, files: &DeploymentFiles) -> Result<ImportedDeployment, Diagnostic> {
    let DeploymentFiles { paths, profiles, variables, cluster } = files.clone();
    let paths = Vec::from_iter(paths.iter().map(|path| shown(&folder.join(path))));
    let at_key = |error: CliError| Diagnostic::of_file("", error.without_label(), None);
    let at_line = |mut message: Message| {
        message.help = message.help.map(|help| format!("{help}\n{OPTIONS_NOTE}"));
        message.to_diagnostic()
    };
    let collected = collect(&paths).map_err(at_key)?;
    // Such a file may have a topic or a setting.
    if let Some(message) = collected.unreadable.first() {
        return Err(message.clone().help("make it readable, or list the other files in `from`").to_diagnostic());
    }
    let options = Options { profiles, variables, cluster, ..default_options() };
    let deployment = deployment::read(&collected.inputs, &super::Disk, &options).map_err(at_line)?;
    Ok(collected.complete(deployment).map_err(at_key)?.import())
}

/// A path without `..`, from the current folder if it is below that. A link keeps its name, which may decide the format.
fn shown(path: &Path) -> PathBuf {
    let in_folder =
        path.parent().zip(path.file_name()).and_then(|(folder, name)| Some(folder.canonicalize().ok()?.join(name)));
    let absolute = in_folder.or_else(|| path.canonicalize().ok()).unwrap_or_else(|| path.to_owned());
    match shorten(&absolute).as_str() {
        "" => ".".into(),
        "-" => "./-".into(),
        relative => relative.into(),
    }
}

/// Prints what a scenario assumes about its deployment, and the warnings about its files. A command prints each once, although it
/// may load a scenario for each variant.
pub fn print_remarks(scenario: &Scenario) {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let mut printed = PRINTED.lock().unwrap_or_else(PoisonError::into_inner);
    // The other side of a review has the same warnings in another folder.
    let warnings = Vec::from_iter(scenario.deployment_warnings.iter().filter(|it| !printed.contains(&it.message)));
    for warning in warnings {
        printed.insert(warning.message.clone());
        runner::progress::print_warning(&warning.to_string());
    }
    let assumed = format!("assumed for {}: {}", scenario.name(), scenario.assumed.join("; "));
    if !scenario.assumed.is_empty() && printed.insert(assumed.clone()) {
        errln!("{assumed}");
        runner::progress::report_warning(&assumed);
    }
}

/// The text of a new scenario in `folder`, which exists. It refers to the files, unless one is a stream.
pub fn new_scenario(
    name: &str,
    folder: &Path,
    deployment: &Deployment,
    paths: &[PathBuf],
    options: &Options,
) -> String {
    let from_folder = |path: &PathBuf| {
        let target = std::path::absolute(shown(path)).ok().filter(|_| path.is_file() || path.is_dir())?;
        let relative = pathdiff::diff_paths(target, folder.canonicalize().ok()?)?;
        Some(if relative.as_os_str().is_empty() { ".".to_owned() } else { relative.display().to_string() })
    };
    let files = paths.iter().map(from_folder).collect::<Option<Vec<String>>>().map(|from| {
        // A `--var` may be a password, so the scenario has only those that change the cluster, which holds no secret.
        let Options { profiles, variables, cluster, .. } = super::without_unused_variables(paths, options, deployment);
        DeploymentFiles { paths: from, profiles, variables, cluster }
    });
    deployment.scenario(name, files)
}
