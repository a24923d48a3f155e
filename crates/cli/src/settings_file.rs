//! Reads the Kafka properties files that `--properties` names.

use std::collections::BTreeSet;
use std::path::Path;

use scenario::{Destination, Properties, Scenario, ScenarioError, Scope};
use serve::ClusterSettings;

use crate::arguments::Serve;
use crate::failure::Failure;
use crate::{encoding, input};

/// A parsed properties file.
#[derive(Clone, Debug)]
pub struct SettingsFile {
    /// The command-line argument: `[PATH=]FILE`.
    pub argument: String,
    properties: Properties,
}

impl SettingsFile {
    /// Reads and parses the file that `[PATH=]FILE` names.
    ///
    /// # Errors
    /// If the file cannot be read, or Kafka would reject one of its lines.
    pub fn read(argument: &str) -> Result<SettingsFile, String> {
        let (destination, file) = Destination::split(argument);
        let unread = |failure: Failure| {
            // clap adds its own "error: " prefix.
            let why = failure.to_string().trim_start_matches("error: ").to_owned();
            match destination == Destination::CLUSTER && file.contains('=') {
                true => format!("{why}\nhelp: topic.NAME, producer.NAME or consumer.NAME can stand before `=`"),
                false => why,
            }
        };
        let bytes = input::file::bytes(Path::new(file), input::file::TEXT_LIMIT).map_err(unread)?;
        let text = encoding::decode_properties(&bytes).map_err(|reason| format!("{file}: {reason}"))?;
        let properties = Properties::parse(&text, destination.scope).map_err(|(line, problem)| {
            let help = problem.help.map(|help| format!("\nhelp: {help}")).unwrap_or_default();
            format!("{file}:{line}: {}{help}", problem.message)
        })?;
        Ok(SettingsFile { argument: argument.to_owned(), properties })
    }

    /// Returns the scenario path that the settings apply to, and the file name.
    fn path_and_file(&self) -> (&str, &str) {
        let (destination, file) = Destination::split(&self.argument);
        (destination.path, file)
    }

    /// Returns the settings as `PATH=VALUE`, the form that `--set` takes.
    pub fn changes(&self) -> impl Iterator<Item = String> {
        self.properties.changes(self.path_and_file().0)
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
                tell!("warning: {warning}");
            }
        }
    }

    /// Returns the settings that `serve` supports, as `NAME=VALUE`. Prints the others, and how the file's topology
    /// differs from the options.
    ///
    /// # Errors
    /// If the file is meant for a topic or a client.
    pub fn of_brokers(&self, serve: &Serve) -> Result<Vec<String>, Failure> {
        let (properties, (path, file)) = (&self.properties, self.path_and_file());
        if path != Destination::CLUSTER.path {
            return Err(Failure::input(format!("error: --properties {}: only a scenario has {path}", self.argument)));
        }
        // `serve` also has some settings that a scenario lacks, such as max.connections.
        let is_own = |name: &str| {
            ClusterSettings::has(name)
                && !scenario::setting(Scope::Cluster, name).is_some_and(scenario::Setting::implemented)
        };
        self.list(properties.not_simulated.iter().filter(|name| !is_own(name)));
        for warning in properties.warnings_except(file, is_own) {
            tell!("warning: {warning}");
        }
        let (shared, lacking): (Vec<_>, Vec<_>) =
            properties.simulated.iter().partition(|(name, _)| ClusterSettings::has(name));
        for (name, _) in lacking {
            tell!("warning: {file}: `{name}` is not applied by `serve`, and may change the result");
        }
        if let Some(topology) = properties.topology
            && let Some(difference) = topology.difference(serve.zookeepers, serve.controllers, false)
        {
            let (line, key, count) = (topology.line, topology.key(), topology.count.unwrap_or(3));
            tell!("warning: {file}:{line}: {difference}\nhelp: --{key} {count} starts as many, as nodes of their own");
        }
        let own = properties.given.iter().filter(|(name, _)| is_own(name)).map(|(name, text)| format!("{name}={text}"));
        Ok(shared.into_iter().map(|(name, value)| format!("{name}={value}")).chain(own).collect())
    }

    /// Prints the settings that are not applied to a scenario: the harmless ones in a list, and a warning for each of the others.
    pub fn tell(&self) {
        let file = self.path_and_file().1;
        if self.properties.is_librdkafka {
            tell!("{file}: has librdkafka's names, so its defaults apply (client = \"librdkafka\")");
        }
        self.list(self.properties.not_simulated.iter());
        for warning in self.properties.warnings(file) {
            tell!("warning: {warning}");
        }
    }

    fn list<'a>(&self, harmless: impl Iterator<Item = &'a String>) {
        let harmless: Vec<&str> = harmless.map(String::as_str).collect();
        if !harmless.is_empty() {
            tell!("{}: not simulated: {}", self.argument, harmless.join(", "));
        }
    }
}
