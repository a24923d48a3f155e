//! Builds the commands that repeat the runs of an assessment.

use std::path::{Path, PathBuf};

use assess::RunReference;
use deployment::{Deployment, Options};
use runner::shell_quote;

use super::scenario_folder::file_of;
use crate::arguments::command_line::{program, run_command};
use crate::arguments::{Assess, Changes};
use crate::deployment_files;

/// The way in which a run is repeated.
pub enum Repeat {
    /// With `assess --run` and these quoted files and options.
    Assess(String),
    /// With `run` and a scenario in this folder.
    Folder(PathBuf),
}

impl Repeat {
    /// Repeats runs from the files. A `--var` may be a password, so the commands have only those that change the
    /// cluster, which holds no secret.
    pub fn from_files(arguments: &Assess, options: &Options, deployment: &Deployment) -> Repeat {
        let paths = &arguments.paths;
        let mut words: Vec<String> = paths.iter().map(|path| shell_quote(&as_operand(path))).collect();
        words.extend(options.profiles.iter().map(|profile| option("--profile", profile)));
        words.extend(options.cluster.iter().map(|cluster| option("--cluster", cluster)));
        // The accepted findings decide the scenarios of the edited files.
        words.extend(arguments.accept.iter().map(|file| option("--accept", &file.display().to_string())));
        if paths.iter().all(|path| path.is_file() || path.is_dir()) {
            let needed = deployment_files::without_unused_variables(paths, options, deployment).variables;
            words.extend(needed.iter().map(|(name, value)| option("--var", &format!("{name}={value}"))));
        } else {
            // A pipe cannot be read again to find the variables that matter.
            words.extend(options.variables.keys().map(|name| option("--var", &format!("{name}=VALUE"))));
        }
        Repeat::Assess(words.join(" "))
    }

    /// The command that repeats a run.
    pub fn command(&self, RunReference { scenario, seed }: &RunReference) -> String {
        let arguments = match self {
            Repeat::Assess(files) => format!("assess {files} {} --seed {seed}", option("--run", scenario)),
            Repeat::Folder(folder) => {
                let file = as_operand(&file_of(folder, scenario));
                run_command(Path::new(&file), &Changes::default(), None, *seed, None)
            }
        };
        format!("{} {arguments}", program())
    }
}

/// Spells a path so that it is not parsed as an option.
fn as_operand(path: &Path) -> String {
    let path = path.display().to_string();
    if path.starts_with('-') && path != "-" { format!("./{path}") } else { path }
}

fn option(name: &str, value: &str) -> String {
    format!("{name}{}{}", if value.starts_with('-') { '=' } else { ' ' }, shell_quote(value))
}
