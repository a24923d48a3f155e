//! Translates Spring's keys to the settings of a Kafka client.

use plan::Scope;
use scenario::{Properties, Property};

use super::unbound;
use crate::formats::application::document::Entry;
use crate::formats::application::environment::Environment;
use crate::reader::Reader;
use crate::{Message, Settings, Sourced};

pub(super) const AUTO_COMMIT: &str = "enable.auto.commit";
pub(super) const GROUP_ID: &str = "group.id";
pub(super) const TRANSACTIONAL_ID: &str = "transactional.id";

/// The keys that configure one client, in rising precedence.
pub(super) struct Keys<'a, 'b> {
    environment: &'b Environment<'a>,
    scope: Scope,
    /// Each entry with its name for [`Properties::from_list`], and Kafka's name for it unless it is a typed key.
    keys: Vec<(&'a Entry, String, Option<&'a str>)>,
}

impl<'a, 'b> Keys<'a, 'b> {
    /// The client's keys below `spring.kafka`.
    pub fn new(environment: &'b Environment<'a>, scope: Scope) -> Keys<'a, 'b> {
        let mut keys = Keys { environment, scope, keys: Vec::new() };
        keys.add_shared_map("spring.kafka.properties");
        // The name of the common map gives these keys a lower precedence than the typed ones.
        keys.keys.iter_mut().for_each(|(_, name, _)| *name = name.replacen(&format!(".{}", scope.name()), "", 1));
        let (own, map) =
            (format!("spring.kafka.{}", scope.name()), format!("spring.kafka.{}.properties", scope.name()));
        let typed = environment.below(&own).filter(|entry| !entry.canonical.starts_with(&map));
        let typed = typed.filter(|entry| !entry.canonical.contains(".bootstrapservers."));
        keys.keys.extend(typed.map(|entry| (entry, entry.canonical.clone(), None)));
        keys.add_map(&map);
        keys
    }

    /// Adds an entry that gives the setting `name` only if no other key does.
    pub fn add_fallback(&mut self, entry: &'a Entry, name: &'a str) {
        self.keys.insert(0, (entry, format!("spring.kafka.properties.{name}"), Some(name)));
    }

    /// Adds a map with Kafka's names.
    pub fn add_map(&mut self, prefix: &str) {
        self.add_filtered(prefix, |_, _| true);
    }

    /// Adds a map that producers and consumers share, without the settings of the other kind of client.
    pub fn add_shared_map(&mut self, prefix: &str) {
        let scope = self.scope;
        let other = if scope == Scope::Producer { Scope::Consumer } else { Scope::Producer };
        let is_known = |scope, name: &str, value: &str| {
            let own_keys: &[&str] =
                if scope == Scope::Producer { &[TRANSACTIONAL_ID] } else { &[GROUP_ID, AUTO_COMMIT] };
            plan::kafka::setting(scope, name).is_some()
                || scenario::is_harmless(scope, name, value)
                || own_keys.contains(&name)
        };
        self.add_filtered(prefix, |name, value| is_known(scope, name, value) || !is_known(other, name, value));
    }

    fn add_filtered(&mut self, prefix: &str, is_wanted: impl Fn(&str, &str) -> bool) {
        for entry in self.environment.below(prefix) {
            let name = entry.key_after(prefix);
            if is_wanted(name, &entry.value) {
                self.keys.push((entry, format!("spring.kafka.{}.properties.{name}", self.scope.name()), Some(name)));
            }
        }
    }

    /// The settings under Kafka's names. Reports the typed keys that have no effect.
    pub fn translate(&self, reader: &mut Reader<'_>) -> Result<Settings, Message> {
        let values: Vec<_> = self.keys.iter().map(|(entry, ..)| self.environment.resolve(entry)).collect();
        let properties = self.keys.iter().zip(&values).enumerate().map(|(line, ((entry, name, _), value))| {
            let value = value.as_ref().map_or(&entry.value, |resolved| &resolved.value);
            Property { line, name: name.clone(), value: normalise(name, value) }
        });
        let properties = properties.filter(|property| !property.value.is_empty()).collect();
        let location = |index: usize| self.keys[index].0.location.clone();
        let message = |index, problem: &plan::Problem| Message {
            help: problem.help.clone(),
            ..Message::new(location(index), &problem.message)
        };
        let parsed = Properties::from_list(properties, self.scope, plan::settings::Quoting::Value)
            .map_err(|(index, problem)| values[index].clone().err().unwrap_or_else(|| message(index, &problem)))?;
        let mut settings = Settings::default();
        for Property { line, name, value } in parsed.recognised() {
            let sourced = match &values[*line] {
                Ok(resolved) => resolved.clone().map(|_| value.clone()),
                // The name of a group or of a transaction changes no result.
                Err(_) if name == GROUP_ID || name == TRANSACTIONAL_ID => {
                    if name == GROUP_ID && value.contains("${random.") {
                        let text = "the group is new after each restart and has no offsets, which is not simulated";
                        reader.warnings.push(Message::new(location(*line), text));
                    }
                    Sourced::assumed("unresolved".to_owned(), "the name has a placeholder without a value")
                }
                Err(unresolved) => return Err(unresolved.clone()),
            };
            settings.insert(name, sourced);
        }
        for (index, warning) in parsed.unapplied() {
            match (&self.keys[index], &values[index]) {
                // `kafka::combine` explains a name that is not simulated, as it does for any format.
                ((_, _, Some(name)), Ok(value)) => settings.insert(*name, value.clone()),
                ((entry, _, None), _) if warning.has_name => {
                    unbound::report_key(entry, Some(self.scope), reader);
                }
                _ => reader.warnings.push(message(index, &warning.problem)),
            }
        }
        Ok(settings)
    }
}

/// Converts the other spellings that Spring accepts for a switch.
fn normalise(name: &str, value: &str) -> String {
    let is_switch = name.ends_with(".enableautocommit");
    match value.trim().to_ascii_lowercase().as_str() {
        "on" | "yes" | "1" if is_switch => "true".to_owned(),
        "off" | "no" | "0" if is_switch => "false".to_owned(),
        _ => value.trim().to_owned(),
    }
}
