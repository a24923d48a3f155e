//! Chooses the settings of a properties file that go to the original Kafka.

use std::collections::BTreeMap;

use plan::Diagnostic;
use plan::secrets::hide_secrets;
use plan::settings::Scope;
use plan::write::{inline_table, key, text};

use super::{Destination, Properties, unknown};
use crate::api::scenario::Scenario;
use crate::read::original::settings::{check_name, is_mistake};
use crate::systems::kafka::dialect::KafkaDialect;
use crate::systems::kafka::properties::format::Property;
use crate::systems::kafka::properties::harmless::is_listed;

/// The settings that need the keys, logins or services of the file's own cluster, and would stop a simulated one.
const OF_OWN_CLUSTER: &str = "
    ssl.* sasl.* security.* listener.* config.providers* metric.reporters kafka.metrics.* confluent.*
    authorizer.class.name super.users principal.builder.class";

/// The values of `original.config` and `original.topic_config`, to which each file adds its settings.
#[derive(Debug, Default)]
pub struct PassedSettings {
    config: BTreeMap<String, String>,
    topic_configs: BTreeMap<String, BTreeMap<String, String>>,
}

impl PassedSettings {
    /// The settings that a scenario passes itself.
    pub fn of(scenario: &Scenario) -> PassedSettings {
        let plan = &scenario.draft;
        PassedSettings { config: plan.original.config.clone(), topic_configs: plan.original_topic_configs() }
    }
}

impl Properties {
    /// Moves the settings that are not simulated, and that the original can take, into `original`. Returns the override
    /// that gives a scenario this table, in the format of [`Options::set`](crate::Options::set). `None` if the file has no
    /// such setting.
    pub fn pass_to(&self, destination: Destination<'_>, original: &mut PassedSettings) -> Option<String> {
        let passed = self.passed(destination.scope);
        let mut passed = passed.map(|(name, value)| (name.clone(), value.clone())).peekable();
        passed.peek()?;
        // A path cannot set both `max.connections` and `max.connections.per.ip`, so the whole table is replaced.
        let table = |settings: &BTreeMap<String, String>| {
            inline_table(&Vec::from_iter(settings.iter().map(|(name, it)| format!("{} = {}", key(name), text(it)))))
        };
        let Some(topic) = destination.path.strip_prefix("topic.") else {
            original.config.extend(passed);
            return Some(format!("original.config={}", table(&original.config)));
        };
        original.topic_configs.entry(topic.to_owned()).or_default().extend(passed);
        let topics = original.topic_configs.iter().map(|(topic, it)| format!("{} = {}", key(topic), table(it)));
        Some(format!("original.topic_config={}", inline_table(&Vec::from_iter(topics))))
    }

    /// As [`Properties::warnings`], for a run on an original. They list the settings that it gets, and those that it does not.
    pub fn warnings_on_original(&self, file: &str, scope: Scope) -> Vec<Diagnostic> {
        let passed: Vec<&str> = self.passed(scope).map(|(name, _)| name.as_str()).collect();
        let ignored: Vec<&str> =
            self.not_simulated.iter().map(String::as_str).filter(|it| !passed.contains(it)).collect();
        let lists = [
            ("these settings are not simulated, and go to the original unchecked", &passed),
            ("these settings are ignored", &ignored),
        ];
        let lists = lists.into_iter().filter(|(_, names)| !names.is_empty());
        let lists = lists.map(|(text, names)| Diagnostic::of_file(file, format!("{text}: {}", names.join(", ")), None));
        lists.chain(self.warnings_except(file, |name| passed.contains(&name))).collect()
    }

    /// A secret is left out, since a run's plan is stored and shared.
    pub(super) fn passed(&self, scope: Scope) -> impl Iterator<Item = &(String, String)> {
        let is_passed = move |(name, value): &&(String, String)| {
            let is_unapplied = |(it, _): &(Property, _)| it.name == *name && unknown::looks_like_setting(it);
            let line = format!("{name}={value}");
            (self.not_simulated.contains(name) || self.unapplied.iter().any(is_unapplied))
                && check_name(&KafkaDialect, scope, name).is_ok()
                && !is_mistake(&KafkaDialect, scope, name)
                && !is_listed(OF_OWN_CLUSTER, name, value)
                && hide_secrets(&line) == line
                && !value.contains(char::is_control)
        };
        self.given.iter().filter(move |_| matches!(scope, Scope::Cluster | Scope::Topic)).filter(is_passed)
    }
}
