//! Reads the files that `--properties` names.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Once};

use deployment::{Deployment, Message, Syntax};
use plan::settings::affects_guarantees;
use plan::{ScenarioError, Scope};
use runner::error::CliError;
use runner::files::input;
use scenario::{Destination, Properties, Scenario};
use serve::ClusterSettings;

use super::Imported;
use crate::deployment_files;

/// The settings from a properties file, or from a file or folder that `assess` reads.
#[derive(Clone, Debug)]
pub struct SettingsFile {
    /// The command-line argument: `[PATH=]FILE`.
    pub argument: String,
    /// The file to which the lines of `properties` refer.
    file: String,
    properties: Properties,
    /// The warnings of the reader of another format.
    warnings: Vec<Message>,
    /// Print the settings that are not applied once for the built-in brokers, and once for an original.
    reports: Arc<[Once; 2]>,
}

impl SettingsFile {
    /// Reads and parses the file that `[PATH=]FILE` names.
    ///
    /// # Errors
    /// If the file cannot be read, or Kafka would reject one of its lines.
    pub fn read(argument: &str) -> Result<SettingsFile, String> {
        let (destination, file) = Destination::split(argument);
        // clap adds its own "error: " prefix.
        let read_error = |error: CliError| {
            let why = error.without_label();
            match destination == Destination::CLUSTER && file.contains('=') {
                true => format!("{why}\nhelp: topic.NAME, producer.NAME or consumer.NAME can come before `=`"),
                false => why,
            }
        };
        let (path, options) = (Path::new(file), deployment_files::default_options());
        let new = |file, properties, warnings| {
            let reports = Arc::new([Once::new(), Once::new()]);
            SettingsFile { argument: argument.to_owned(), file, properties, warnings, reports }
        };
        let imported = |deployment: Result<Deployment, CliError>| {
            let imported = deployment.and_then(|deployment| super::settings(&deployment, destination));
            let Imported { properties, file, warnings } = imported.map_err(CliError::without_label)?;
            Ok(new(file, properties, warnings))
        };
        if path.is_dir() {
            return imported(deployment_files::read(&[path.to_owned()], &options));
        }
        let bytes = input::bytes(path, input::TEXT_LIMIT).map_err(read_error)?;
        let text =
            deployment_files::charset_of(path, &bytes).decode(&bytes).map_err(|reason| format!("{file}: {reason}"))?;
        let input = deployment_files::input(path, text);
        if deployment::syntax_of(&input) != Syntax::Properties {
            return imported(deployment_files::read_inputs(&[input], &options));
        }
        let properties = Properties::parse(&input.text, destination.scope).map_err(|(line, problem)| {
            let help = problem.help.map(|help| format!("\nhelp: {help}")).unwrap_or_default();
            format!("{file}:{line}: {}{help}", problem.message)
        })?;
        Ok(new(file.to_owned(), properties, Vec::new()))
    }

    /// Returns the scenario path that the settings apply to, and the file name.
    fn path_and_file(&self) -> (&str, &str) {
        (Destination::split(&self.argument).0.path, &self.file)
    }

    /// Returns the settings as `PATH=VALUE`, the form that `--set` takes.
    pub fn changes(&self) -> impl Iterator<Item = String> {
        self.properties.changes(self.path_and_file().0)
    }

    /// Adds the settings that only an original applies to its table, and returns that table as `PATH=VALUE`.
    pub fn pass_to(&self, original: &mut scenario::PassedSettings) -> Option<String> {
        self.properties.pass_to(Destination::split(&self.argument).0, original)
    }

    /// The entries of `expect.ignored_settings` that this file causes in a scenario.
    pub fn ignored_in(&self, scenario: &Scenario) -> Vec<String> {
        let mut entries = self.properties.ignored_in(&self.file, Destination::split(&self.argument).0, scenario);
        entries.extend(self.warnings.iter().filter_map(Message::ignored_entry));
        entries
    }

    /// Refuses the settings of durability, replication and timeouts that `serve` does not apply, since its verdict would not hold for them.
    pub fn check_for_verdict(&self) -> Result<(), CliError> {
        let simulated = self.properties.simulated.iter().map(|(name, _)| name.as_str());
        let unserved = simulated.filter(|name| affects_guarantees(name) && !ClusterSettings::has(name));
        let ignored = self.properties.ignored().map(|(name, _)| name).filter(|name| !is_serve_only(name));
        let of_reader = self.warnings.iter().filter_map(|warning| warning.ignored_setting.as_deref());
        let names: Vec<&str> = ignored.chain(unserved).chain(of_reader).collect();
        if names.is_empty() {
            return Ok(());
        }
        Err(CliError::refusal(format!(
            "{}: `serve` does not apply {}, so its verdict would not hold for this file\n\
             help: pass a copy without these settings, or leave out --control",
            self.file,
            names.join(", ")
        )))
    }

    /// Adds this file's name to the scenario errors that its settings caused.
    pub fn cite(&self, error: &mut ScenarioError) {
        let (path, file) = self.path_and_file();
        self.properties.cite(file, path, error);
    }

    /// Warns where the file conflicts with these variants of a scenario. Prints each warning once.
    pub fn warn_of_conflicts(&self, scenarios: &[Scenario]) {
        let (path, file) = self.path_and_file();
        let mut printed = BTreeSet::new();
        for warning in scenarios.iter().flat_map(|scenario| self.properties.conflicts(file, path, scenario)) {
            if printed.insert(warning.to_string()) {
                errln!("warning: {warning}");
            }
        }
    }

    /// Returns the settings that `serve` supports, as `NAME=VALUE`. Prints the others, and how the file's topology
    /// differs from the options.
    ///
    /// # Errors
    /// If the file is meant for a topic or a client.
    pub fn broker_settings(&self, zookeepers: u32, controllers: u32) -> Result<Vec<String>, CliError> {
        let (properties, (path, file)) = (&self.properties, self.path_and_file());
        if path != Destination::CLUSTER.path {
            return Err(CliError::refusal(format!("--properties {}: only a scenario has {path}", self.argument)));
        }
        self.print_not_simulated(properties.not_simulated.iter().filter(|name| !is_serve_only(name)));
        for warning in properties.warnings_except(file, is_serve_only) {
            errln!("warning: {warning}");
        }
        let (shared, unsupported): (Vec<_>, Vec<_>) =
            properties.simulated.iter().partition(|(name, _)| ClusterSettings::has(name));
        for (name, _) in unsupported {
            errln!("warning: {file}: `{name}` is not applied by `serve`, and may change the result");
        }
        if let Some(topology) = properties.topology
            && let Some(difference) = topology.difference(zookeepers, controllers, false)
        {
            let (line, key, count) = (topology.line, topology.key(), topology.count.unwrap_or(3));
            errln!("warning: {file}:{line}: {difference}\nhelp: --{key} {count} starts as many, as nodes of their own");
        }
        let serve_only = properties
            .given
            .iter()
            .filter(|(name, _)| is_serve_only(name))
            .map(|(name, text)| format!("{name}={text}"));
        Ok(shared.into_iter().map(|(name, value)| format!("{name}={value}")).chain(serve_only).collect())
    }

    /// Prints the settings that are not applied to a scenario: the harmless ones in a list, and a warning for each of the others.
    pub fn warn_of_unapplied(&self, is_on_original: bool) {
        let (file, scope) = (self.path_and_file().1, Destination::split(&self.argument).0.scope);
        let reaches_original = is_on_original && matches!(scope, Scope::Cluster | Scope::Topic);
        self.reports[usize::from(reaches_original)].call_once(|| {
            if self.properties.is_librdkafka {
                errln!("{file}: has librdkafka's names, so its defaults apply (client = \"librdkafka\")");
            }
            self.print_not_simulated(self.properties.not_simulated.iter().filter(|_| !reaches_original));
            let warnings = match reaches_original {
                true => self.properties.warnings_on_original(file, scope),
                false => self.properties.warnings(file),
            };
            warnings.iter().for_each(|warning| errln!("warning: {warning}"));
        });
    }

    fn print_not_simulated<'a>(&self, harmless: impl Iterator<Item = &'a String>) {
        let harmless: Vec<&str> = harmless.map(String::as_str).collect();
        if !harmless.is_empty() {
            errln!("{}: not simulated: {}", self.argument, harmless.join(", "));
        }
        self.warnings.iter().for_each(|warning| errln!("warning: {warning}"));
    }
}

/// Whether `serve` has a setting that a scenario lacks, such as max.connections.
fn is_serve_only(name: &str) -> bool {
    ClusterSettings::has(name) && !plan::kafka::setting(Scope::Cluster, name).is_some_and(plan::Setting::implemented)
}
