//! Defines the option `--original`, and the arguments of `odradek install`.

use clap::Args;
use original::location::is_version;

/// The value of `--original`.
#[derive(Clone)]
pub struct Release {
    /// The text on the command line.
    pub argument: String,
    /// The version, or the folder's absolute path, since a scenario's paths are relative to its file.
    pub absolute: String,
}

impl Release {
    pub(super) fn parse(argument: &str) -> Result<Release, String> {
        let absolute = match is_version(argument) {
            true => Some(argument.to_owned()),
            false if argument.is_empty() => return Err("expected a folder, or a version such as 4.3.2".into()),
            false => std::path::absolute(argument).map_err(|error| error.to_string())?.to_str().map(str::to_owned),
        };
        Ok(Release { argument: argument.to_owned(), absolute: absolute.ok_or("the current folder is not UTF-8")? })
    }

    /// The same change as `PATH=VALUE`, the form that `--set` takes.
    pub fn change(&self) -> String {
        format!("original.release={}", toml::Value::from(self.absolute.as_str()))
    }

    /// Makes the errors that [`Release::change`] caused cite the option.
    pub fn cite(&self, error: &mut plan::ScenarioError) {
        let flag = format!("--set {}", self.change());
        let caused = error.diagnostics.iter_mut().filter(|it| it.file == flag);
        caused.for_each(|it| it.file = format!("--original {}", self.argument));
    }
}

/// `odradek install`
#[derive(Args)]
pub struct Install {
    /// The kind of broker: kafka, rabbitmq or activemq. Leave it out to list the installed releases.
    #[arg(value_parser = super::new::system, requires = "version")]
    pub system: Option<plan::System>,
    /// The version, such as 4.3.2.
    pub version: Option<String>,
}
