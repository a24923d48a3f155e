//! Finds a scenario's text: in a file, on standard input, or among the built-in scenarios.

use std::path::{Path, PathBuf};

use plan::ScenarioError;
pub use runner::files::input::{is_standard_input, on_disk};
use scenario::{Options, Scenario};

use super::embedded;
use crate::input;
use runner::error::CliError;

/// A scenario's text.
pub struct Source {
    /// The name used in error messages.
    name: String,
    text: String,
    /// The folder to which the `dir` of a program is relative.
    folder: PathBuf,
}

impl Source {
    /// The text that a file will have. Its folder exists.
    pub fn unwritten(path: &Path, text: &str) -> Source {
        let folder = runner::files::output::folder_of(path).canonicalize().unwrap_or_default();
        Source { name: path.display().to_string(), text: text.to_owned(), folder }
    }

    /// Resolves `path`, in this order: `-` for standard input; a file; a scenario name, such as `mail` for
    /// `scenarios/mail.toml`; a built-in scenario.
    ///
    /// # Errors
    /// If nothing matches. The message suggests similar names.
    pub fn find(path: &Path) -> Result<Source, CliError> {
        if is_standard_input(path) {
            return standard_input();
        }
        if let Some(file) = on_disk(path) {
            return Ok(Source {
                name: file.display().to_string(),
                text: input::text(&file)?,
                folder: folder_of(&file),
            });
        }
        let name = path.display().to_string();
        if let Some(text) = embedded::scenario(&name) {
            return Ok(Source { name, text: text.to_owned(), folder: current_folder() });
        }
        // Read the path anyway, to get the operating system's error.
        let text = input::text(path).map_err(|error| match embedded::similar_scenarios(&name).as_slice() {
            [] => error,
            suggestions => CliError::input(format!(
                "{error}\nhelp: built-in scenarios with a similar name: {}",
                suggestions.join(", ")
            )),
        })?;
        Ok(Source { name, text, folder: folder_of(path) })
    }

    /// The folder of the run and the text, if the source is the plan of a run.
    pub fn as_stored_plan(&self) -> Option<(&Path, &str)> {
        Path::new(&self.name).ends_with(runner::directory::PLAN).then_some((&self.folder, &self.text))
    }

    /// Parses the scenario and applies `options`.
    pub fn parse(&self, options: &Options) -> Result<Scenario, ScenarioError> {
        let folder = Some(scenario::Folder { path: self.folder.clone(), read: read_named_file });
        let read_deployment = Some(crate::deployment_files::import::read as _);
        let options = Options { folder, read_deployment, encoders: Some(&formats::AllEncoders), ..options.clone() };
        Scenario::parse(&self.name, &self.text, &options)
    }
}

/// Reads a file that a scenario names.
pub fn read_named_file(path: &Path, limit: u64) -> Result<String, String> {
    let bytes = input::file::bytes(path, limit);
    let bytes = bytes.map_err(runner::error::CliError::without_label)?;
    encoding::decode(&bytes).map_err(|reason| format!("{}: {reason}", path.display()))
}

/// Returns the canonical folder of a file, or the current folder for a pipe.
fn folder_of(file: &Path) -> PathBuf {
    let file = file.canonicalize().ok().filter(|file| file.is_file());
    file.and_then(|file| Some(file.parent()?.to_owned())).unwrap_or_else(current_folder)
}

fn current_folder() -> PathBuf {
    std::env::current_dir().unwrap_or_else(|_| ".".into())
}

fn standard_input() -> Result<Source, CliError> {
    let name = "standard input";
    let bytes = input::file::standard_input()
        .map_err(|error| CliError::input(format!("error: cannot read {name}: {error}")))?;
    if bytes.is_empty() {
        return Err(CliError::input(format!("error: {name} is empty")));
    }
    let text = encoding::decode(&bytes).map_err(|reason| CliError::input(format!("error: {name}: {reason}")))?;
    Ok(Source { name: name.into(), text, folder: current_folder() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_or_a_schema_that_the_encoders_refuse_is_an_error_of_the_scenario() {
        let start = "schema = 1\nname = 's'\nintent = 'i'\ncluster = { brokers = 1, controllers = 1 }\ntopic = [{ name = 't' }]\n\
                     [[producer]]\nname = 'p'\ntopic = 't'\nrate = '1/s'\n";
        for (rest, message) in [
            ("key = 'k{k}'\nkey_format = 'long'", "invalid key"),
            ("value = '9B'\n[expect.schemas]\nt.text = 'message {'", "invalid schema"),
        ] {
            let source = Source::unwritten(Path::new("s.toml"), &format!("{start}{rest}"));
            let error = source.parse(&Options::default()).expect_err(rest).to_string();
            assert!(error.contains(message), "{error}");
        }
    }
}
