//! Imports settings from Kafka's properties files, such as a cluster's `server.properties`.

mod conflicts;
mod ignored;
pub(crate) mod original;
mod other_formats;
mod spring;
mod topology;
mod unknown;

use std::collections::BTreeMap;

use plan::kafka::setting;
use plan::secrets::{continuations, hide_secrets};
use plan::settings::{Quoting, Scope};
use plan::write::text;
use plan::{Diagnostic, Problem, ScenarioError, Value, limits};

use self::spring::Translation;
use crate::systems::kafka::properties::format::{self, Property};
use crate::systems::kafka::properties::harmless::is_harmless;
use crate::systems::kafka::properties::librdkafka;
use crate::systems::kafka::read::client_config::broker_at;

pub use self::topology::Topology;

/// The part of a scenario to which a file's settings apply.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Destination<'a> {
    /// The path of the table, such as `producer.orders`.
    pub path: &'a str,
    /// The scope of that table's settings.
    pub scope: Scope,
}

impl<'a> Destination<'a> {
    /// The brokers and the ensemble.
    pub const CLUSTER: Destination<'static> = Destination { path: "cluster", scope: Scope::Cluster };

    /// Splits `[PATH=]FILE`. Without the path of a topic or a client, the settings apply to the cluster.
    pub fn split(argument: &'a str) -> (Destination<'a>, &'a str) {
        let tables = [("topic.", Scope::Topic), ("producer.", Scope::Producer), ("consumer.", Scope::Consumer)];
        let with_path = argument.split_once('=').and_then(|(path, file)| {
            let (_, scope) = tables.into_iter().find(|(table, _)| path.starts_with(table))?;
            Some((Destination { path, scope }, file))
        });
        with_path.unwrap_or((Destination::CLUSTER, argument))
    }
}

/// Client settings that correspond to keys of a scenario.
const GROUP_ID: &str = "group.id";
const AUTO_COMMIT: &str = "enable.auto.commit";
const TRANSACTIONAL_ID: &str = "transactional.id";

/// The maximum number of warnings per file. One further warning counts the rest.
const MAX_WARNINGS: usize = 20;

/// The warning about a line that is not applied and may change a result.
#[derive(Clone, PartialEq, Debug)]
pub struct Unapplied {
    /// The warning, which quotes no value.
    pub problem: Problem,
    /// Whether the warning quotes the line's name.
    pub has_name: bool,
    /// Whether Kafka's Java programs ignore the name too, for the reason that the help gives.
    pub is_ignored_by_kafka: bool,
}

/// The parsed settings of a properties file.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Properties {
    /// All settings, as written in the file.
    pub given: Vec<(String, String)>,
    /// The settings that the simulation applies, under the names of Java's clients.
    pub simulated: Vec<(String, Value)>,
    /// The names of settings that are not simulated and do not affect durability, replication or timeouts.
    /// [`Properties::warnings`] reports the others, and those that look like a mistake.
    pub not_simulated: Vec<String>,
    /// The metadata nodes, if the file describes them. They do not change the scenario: see [`Properties::conflicts`].
    pub topology: Option<Topology>,
    /// Whether the file is for librdkafka, whose defaults then apply.
    pub is_librdkafka: bool,
    /// The recognised settings, under Java's names and with their lines.
    recognised: Vec<Property>,
    /// The lines that are not applied and may change a result.
    unapplied: Vec<(Property, Unapplied)>,
    /// Those of `unapplied` that affect durability, replication or timeouts.
    ignored: Vec<Property>,
}

impl Properties {
    /// Parses a file's text. A client's file may use the names of Java's clients, of librdkafka or of Spring Boot.
    ///
    /// # Errors
    /// If Kafka would reject a line, the file has another format, or it is not for `scope`. Includes the line number,
    /// from 1.
    pub fn parse(text: &str, scope: Scope) -> Result<Properties, (usize, Problem)> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let lines: Vec<&str> = text.split('\n').collect();
        let properties = effective_lines(&text, &lines)?;
        let continues_secret = continuations(lines.into_iter());
        Properties::classify(properties, scope, Quoting::Value, |line| continues_secret[line - 1])
    }

    /// The lines of a properties file that take effect, in any scope.
    ///
    /// # Errors
    /// If the file has another format, an invalid escape or too many settings. Includes the line number, from 1.
    pub fn lines(text: &str) -> Result<Vec<Property>, (usize, Problem)> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        effective_lines(&text, &text.split('\n').collect::<Vec<_>>())
    }

    /// The name of the format for which [`Properties::lines`] refuses a text, if it has another one.
    pub fn other_format(text: &str) -> Option<&'static str> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let lines: Vec<&str> = text.split('\n').collect();
        let (_, format) = other_formats::find(&lines, &format::parse(&text).ok()?)?;
        Some(format.name())
    }

    /// As [`Properties::parse`], for settings that were read from another format. The caller chooses the meaning of
    /// [`Property::line`].
    ///
    /// # Errors
    /// If Kafka would reject a setting, or the settings are not for `scope`. Includes the setting's line.
    pub fn from_list(
        properties: Vec<Property>,
        scope: Scope,
        quoting: Quoting,
    ) -> Result<Properties, (usize, Problem)> {
        Properties::classify(properties, scope, quoting, |_| false)
    }

    /// The settings that are simulated or that correspond to a key of a scenario, under Java's names.
    pub fn recognised(&self) -> &[Property] {
        &self.recognised
    }

    /// The lines that are not applied and may change a result, each with a warning that quotes no value.
    pub fn unapplied(&self) -> impl Iterator<Item = (usize, &Unapplied)> {
        self.unapplied.iter().map(|(property, warning)| (property.line, warning))
    }

    fn classify(
        properties: Vec<Property>,
        scope: Scope,
        quoting: Quoting,
        continues_secret: impl Fn(usize) -> bool,
    ) -> Result<Properties, (usize, Problem)> {
        let mut parsed = Properties {
            given: properties.iter().map(|it| (it.name.clone(), it.value.clone())).collect(),
            ..Properties::default()
        };
        for property in parsed.translate(scope, properties)? {
            // Java reads each line of a PEM block that lacks its backslashes as a setting.
            let is_stray = continues_secret(property.line) && !unknown::looks_like_setting(&property);
            if is_stray && !unknown::is_known_setting(scope, &property) {
                parsed.add_stray_line(property);
            } else {
                parsed.add(scope, property, quoting)?;
            }
        }
        parsed.unapplied.sort_by_key(|(property, _)| property.line);
        Ok(parsed)
    }

    /// Translates the settings to Java's names. Of two with the same name, the later one wins.
    fn translate(&mut self, scope: Scope, properties: Vec<Property>) -> Result<Vec<Property>, (usize, Problem)> {
        let spring_line = spring::first_line(&properties);
        if !matches!(scope, Scope::Producer | Scope::Consumer) {
            if let Some(line) = spring_line {
                let help = "write --properties producer.NAME=FILE or consumer.NAME=FILE, with the client's name in the scenario";
                return Err((line, Problem::with_help("this file has the settings of Spring's clients", help)));
            }
            if scope == Scope::Cluster {
                unknown::check_is_cluster_file(&properties)?;
                self.topology = Topology::of(&properties);
            }
            return Ok(properties);
        }
        let mut translated = Vec::new();
        self.is_librdkafka = spring_line.is_none() && librdkafka::is_librdkafka_file(&properties);
        if spring_line.is_some() {
            spring::check_profiles(&properties)?;
        }
        for property in properties {
            if spring_line.is_some() {
                match spring::translate(scope, &property) {
                    Translation::Setting { property, precedence } => translated.push((precedence, property)),
                    Translation::Harmless => self.not_simulated.push(property.name),
                    Translation::Unknown => self.add_unknown(scope, property),
                }
            } else if self.is_librdkafka {
                match librdkafka::translate(scope, &property) {
                    Some(property) => translated.push((0, property)),
                    None => self.add_unsupported_value(property),
                }
            } else {
                translated.push((0, property));
            }
        }
        translated.sort_by_key(|(precedence, _)| *precedence);
        Ok(last_of_each_name(translated.into_iter().map(|(_, property)| property).collect()))
    }

    fn add(&mut self, scope: Scope, mut property: Property, quoting: Quoting) -> Result<(), (usize, Problem)> {
        if matches!(scope, Scope::Producer | Scope::Consumer) {
            let Some(value) = librdkafka::java_value(&property.name, &property.value) else {
                self.add_unsupported_value(property);
                return Ok(());
            };
            property.value = value.to_owned();
        }
        let (name, text) = (property.name.as_str(), property.value.as_str());
        // The addresses of a real cluster mean nothing in a run, so only the names of its own brokers apply.
        let has_other_hosts = name == "bootstrap.servers" && !text.split(',').all(|it| broker_at(it).is_some());
        let setting = if has_other_hosts { None } else { setting(scope, name) };
        let value = setting
            .map_or(Ok(None), |setting| setting.read_quoting(text, quoting))
            .map_err(|problem| (property.line, problem))?;
        // `changes` and `conflicts` handle the settings that correspond to keys of a scenario.
        let is_scenario_key = match scope {
            Scope::Producer => name == TRANSACTIONAL_ID,
            Scope::Consumer => name == GROUP_ID || name == AUTO_COMMIT,
            _ => topology::is_topology_setting(name) && scope == Scope::Cluster,
        };
        match value {
            _ if is_scenario_key => self.recognised.push(property),
            Some(value) => {
                self.simulated.push((name.to_owned(), value));
                self.recognised.push(property);
            }
            None if is_harmless(scope, name, text) => self.not_simulated.push(name.escape_debug().to_string()),
            None if setting.is_some() => self.add_unsupported_value(property),
            None => self.add_unknown(scope, property),
        }
        Ok(())
    }

    fn add_unknown(&mut self, scope: Scope, property: Property) {
        let warning = unknown::warning(scope, &property);
        let is_plain = warning.problem.help.is_none() && unknown::looks_like_setting(&property);
        self.add_unapplied(property, warning, is_plain);
    }

    fn add_unsupported_value(&mut self, property: Property) {
        let message = format!("`{}` is not applied, and may change the result", property.name);
        let problem = Problem::with_help(message, "this value is not simulated");
        self.add_unapplied(property, Unapplied { problem, has_name: true, is_ignored_by_kafka: false }, true);
    }

    /// `is_plain` says that the line is a setting, and that `warning` has nothing to add to its name.
    fn add_unapplied(&mut self, property: Property, warning: Unapplied, is_plain: bool) {
        if ignored::is_decisive(&property) {
            self.ignored.push(property.clone());
        } else if is_plain {
            self.not_simulated.push(property.name.clone());
        }
        self.unapplied.push((property, warning));
    }

    /// Warns once about continuation lines of a secret that parse as separate settings.
    fn add_stray_line(&mut self, property: Property) {
        let message = "this line continues a secret value, and Kafka reads it as a setting of its own";
        let problem = Problem::with_help(message, "end each line of the value but the last with a backslash");
        let warning = Unapplied { problem, has_name: false, is_ignored_by_kafka: false };
        if self.unapplied.last().is_none_or(|(_, last)| *last != warning) {
            self.unapplied.push((property, warning));
        }
    }

    fn setting(&self, name: &str) -> Option<&Property> {
        self.recognised.iter().find(|property| property.name == name)
    }

    fn commits_automatically(&self) -> bool {
        self.setting(AUTO_COMMIT).is_some_and(|switch| switch.value.eq_ignore_ascii_case("true"))
    }

    /// Warnings about the lines that are neither applied nor in [`Properties::not_simulated`]. `file` is used only in the messages.
    pub fn warnings(&self, file: &str) -> Vec<Diagnostic> {
        self.warnings_except(file, |_| false)
    }

    /// As [`Properties::warnings`], without the settings that the caller applies itself.
    pub fn warnings_except(&self, file: &str, is_applied: impl Fn(&str) -> bool) -> Vec<Diagnostic> {
        let needs_warning = |name: &String| !is_applied(name) && !self.not_simulated.contains(name);
        let unapplied = self.unapplied.iter().filter(|(property, _)| needs_warning(&property.name));
        let mut warnings: Vec<Diagnostic> =
            unapplied.map(|(it, warning)| diagnostic(file, it.line, &warning.problem)).collect();
        if self.given.is_empty() {
            warnings.push(Diagnostic::of_file(file, "no settings found", None));
        }
        if warnings.len() > MAX_WARNINGS {
            let more = warnings.drain(MAX_WARNINGS..).count();
            warnings.push(Diagnostic::of_file(file, format!("{more} more lines are not applied"), None));
        }
        warnings
    }

    /// The overrides for a scenario, in the format of [`Options::set`](crate::Options::set).
    pub fn changes(&self, path: &str) -> impl Iterator<Item = String> {
        self.named_changes(path).map(|(_, change)| change)
    }

    /// Each change, with the name of the setting that causes it.
    fn named_changes(&self, path: &str) -> impl Iterator<Item = (&str, String)> {
        let library = self.is_librdkafka.then(|| ("", format!("{path}.client=\"librdkafka\"")));
        let commit = self.commits_automatically().then(|| (AUTO_COMMIT, format!("{path}.commit=\"auto\"")));
        let settings = self.simulated.iter().map(move |(name, value)| {
            let value = match value {
                Value::Text(value) => text(value),
                other => other.to_string(),
            };
            (name.as_str(), format!("{path}.config.{name}={value}"))
        });
        library.into_iter().chain(commit).chain(settings)
    }

    /// Rewrites errors caused by [`Properties::changes`] so that they cite the file, the line and the setting.
    pub fn cite(&self, file: &str, path: &str, error: &mut ScenarioError) {
        for (name, change) in self.named_changes(path) {
            let flag = format!("--set {}", hide_secrets(&change));
            let origin = self.setting(name).map_or(file.to_owned(), |it| format!("{file}:{}: {name}", it.line));
            error.diagnostics.iter_mut().filter(|it| it.file == flag).for_each(|it| it.file.clone_from(&origin));
        }
    }
}

/// The settings that take effect, with their values trimmed as Kafka trims them.
fn effective_lines(text: &str, lines: &[&str]) -> Result<Vec<Property>, (usize, Problem)> {
    let invalid_escape = |line| (line, Problem::new("`\\u` must be followed by four hexadecimal digits"));
    let all = format::parse(text).map_err(invalid_escape)?;
    other_formats::check(lines, &all)?;
    if let Some(first) = all.get(limits::PROPERTIES) {
        return Err((
            first.line,
            Problem::new(format!("too many settings: the limit for a file is {}", limits::PROPERTIES)),
        ));
    }
    let trimmed = all.into_iter().map(|property| Property { value: property.value.trim().to_owned(), ..property });
    Ok(last_of_each_name(trimmed.collect()))
}

/// Removes duplicates. As in Kafka, the last line with a name wins.
fn last_of_each_name(mut properties: Vec<Property>) -> Vec<Property> {
    let last: BTreeMap<String, usize> = properties.iter().map(|it| (it.name.clone(), it.line)).collect();
    properties.retain(|property| last[&property.name] == property.line);
    properties
}

/// A diagnostic that names a line without quoting it.
fn diagnostic(file: &str, line: usize, problem: &Problem) -> Diagnostic {
    Diagnostic::of_file(&format!("{file}:{line}"), &problem.message, problem.help.as_deref())
}
