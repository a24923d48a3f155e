//! Stores and validates the values of Kafka settings, such as `min.insync.replicas = 2`.

use std::collections::BTreeMap;
use std::fmt;

use crate::secrets::hide_secrets;
use crate::settings::{self, Scope, Setting};
use crate::{ClientLibrary, Duration, Kind, Problem};

/// A setting's value, in the setting's own unit (milliseconds, bytes, a count).
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// `true` or `false`.
    Boolean(bool),
    /// A whole number.
    Integer(i64),
    /// A floating-point number.
    Decimal(f64),
    /// A string.
    Text(String),
    /// Kafka's `null`.
    Unset,
}

/// The settings that a scenario sets in one scope. All others have Kafka's defaults.
#[derive(Clone, Debug, PartialEq)]
pub struct Config {
    scope: Scope,
    library: ClientLibrary,
    values: BTreeMap<String, Value>,
}

impl Config {
    /// Creates a config in which every setting has its default.
    pub fn new(scope: Scope) -> Self {
        Config { scope, library: ClientLibrary::default(), values: BTreeMap::new() }
    }

    /// The kind of component that these settings configure.
    pub fn scope(&self) -> Scope {
        self.scope
    }

    /// The library of the producer or consumer that these settings configure. Its defaults count as explicitly set.
    pub fn library(&self) -> ClientLibrary {
        self.library
    }

    #[doc(hidden)]
    pub fn set_library(&mut self, library: ClientLibrary) {
        self.library = library;
    }

    /// The explicitly set values, sorted by name.
    pub fn given(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.values.iter().map(|(name, value)| (name.as_str(), value))
    }

    /// Whether no setting is set explicitly.
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// Whether this setting is set explicitly.
    pub fn gives(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    /// Sets one setting.
    ///
    /// # Panics
    /// If the scope has no such setting, or the value is invalid for it.
    pub fn set(&mut self, name: &str, value: Value) {
        self.setting(name).check(&value).unwrap_or_else(|problem| panic!("{name}: {}", problem.message));
        self.values.insert(name.to_string(), value);
    }

    /// The subset that belongs to `scope`, such as the broker settings of a cluster.
    #[must_use]
    pub fn only(&self, scope: Scope) -> Config {
        let is_in_scope = |name: &String| settings::find_in_any(scope, name).is_some();
        let values = self.values.iter().filter(|(name, _)| is_in_scope(name));
        let values = values.map(|(name, value)| (name.clone(), value.clone())).collect();
        Config { scope, library: self.library, values }
    }

    /// Merges these settings over `base`.
    #[must_use]
    pub fn over(&self, base: &Config) -> Config {
        let mut merged = base.clone();
        merged.values.extend(self.values.clone());
        merged
    }

    /// Fills in a topic's unset settings from the broker's equivalents, such as `log.retention.ms` for `retention.ms`.
    #[must_use]
    pub fn over_broker(&self, broker: &Config) -> Config {
        let mut merged = self.clone();
        for (topic_name, broker_name) in settings::BROKER_DEFAULT_OF {
            if let (false, Some(value)) = (self.gives(topic_name), broker.values.get(*broker_name)) {
                merged.values.insert(topic_name.to_string(), value.clone());
            }
        }
        merged
    }

    /// The value, or Kafka's default.
    ///
    /// # Panics
    /// If the scope has no such setting. The same holds for all typed getters.
    pub fn value(&self, name: &str) -> Value {
        let setting = self.setting(name);
        self.values.get(name).cloned().unwrap_or_else(|| setting.default.value())
    }

    /// A whole number: a count, bytes, or milliseconds.
    pub fn integer(&self, name: &str) -> i64 {
        match self.value(name) {
            Value::Integer(value) => value,
            other => panic!("{name} is not an integer: {other:?}"),
        }
    }

    /// The value of a boolean setting.
    pub fn boolean(&self, name: &str) -> bool {
        match self.value(name) {
            Value::Boolean(value) => value,
            other => panic!("{name} is not a boolean: {other:?}"),
        }
    }

    /// A `*.ms` setting; negative values and those beyond 64 bits of nanoseconds are [`Duration::NEVER`].
    pub fn duration(&self, name: &str) -> Duration {
        match u64::try_from(self.integer(name)) {
            Ok(millis) => Duration::from_millis(millis),
            Err(_) => Duration::NEVER,
        }
    }

    /// The value of a string setting; `None` if it is unset and Kafka's default is `null`.
    pub fn text(&self, name: &str) -> Option<String> {
        match self.value(name) {
            Value::Text(value) => Some(value),
            Value::Unset => None,
            other => panic!("{name} is not a string: {other:?}"),
        }
    }

    /// The value of a floating-point setting.
    pub fn decimal(&self, name: &str) -> f64 {
        match self.value(name) {
            Value::Decimal(value) => value,
            other => panic!("{name} is not a decimal: {other:?}"),
        }
    }

    fn setting(&self, name: &str) -> &'static Setting {
        settings::find_in_any(self.scope, name).unwrap_or_else(|| panic!("{:?} has no setting {name}", self.scope))
    }
}

impl Setting {
    /// Parses a value as written in a properties file, without quotes or units. Returns `None` if Kafka has the setting
    /// or value but the simulator does not, such as a custom class.
    ///
    /// # Errors
    /// If Kafka rejects the value too.
    pub fn read(&self, text: &str) -> Result<Option<Value>, Problem> {
        if !self.implemented() {
            return Ok(None);
        }
        let type_error = || {
            let kind = match self.kind {
                Kind::Milliseconds => "a whole number of milliseconds".to_owned(),
                Kind::Bytes => "a whole number of bytes".to_owned(),
                kind => kind.to_string(),
            };
            Problem::new(format!("`{}` must be {kind}, not `{}`", self.name, hide_secrets(text)))
        };
        let value = match self.kind {
            Kind::Boolean if text.eq_ignore_ascii_case("true") => Value::Boolean(true),
            Kind::Boolean if text.eq_ignore_ascii_case("false") => Value::Boolean(false),
            Kind::Boolean => return Err(type_error()),
            Kind::Milliseconds | Kind::Seconds | Kind::Bytes | Kind::Count => {
                Value::Integer(text.parse().map_err(|_| type_error())?)
            }
            Kind::Decimal => Value::Decimal(text.parse().map_err(|_| type_error())?),
            Kind::Text => Value::Text(text.to_owned()),
            Kind::Choice(choices) => {
                let text = normalize(self.name, text);
                match choices.iter().find(|choice| choice.eq_ignore_ascii_case(&text)) {
                    Some(choice) => Value::Text((*choice).to_owned()),
                    None if text.contains(['.', ':']) || (text.is_empty() && self.name.ends_with("cleanup.policy")) => {
                        return Ok(None);
                    }
                    None => Value::Text(text),
                }
            }
        };
        self.check(&value).map(|()| Some(value))
    }

    /// Validates the value's type and range.
    #[doc(hidden)]
    pub fn check(&self, value: &Value) -> Result<(), Problem> {
        match (&self.kind, value) {
            (Kind::Boolean, Value::Boolean(_)) | (Kind::Text, Value::Text(_)) => Ok(()),
            (Kind::Count | Kind::Bytes | Kind::Milliseconds | Kind::Seconds, Value::Integer(n)) if *n < self.least => {
                Err(Problem::new(format!("`{}` must be at least {}", self.name, self.least)))
            }
            (Kind::Count | Kind::Bytes | Kind::Milliseconds | Kind::Seconds, Value::Integer(n)) if *n > self.max() => {
                Err(Problem::new(format!("`{}` must be at most {}", self.name, self.max())))
            }
            (Kind::Count | Kind::Bytes | Kind::Milliseconds | Kind::Seconds, Value::Integer(_)) => Ok(()),
            (Kind::Decimal, Value::Decimal(n)) if (0.0..=1.0).contains(n) => Ok(()),
            (Kind::Decimal, Value::Decimal(_)) => Err(Problem::new(format!("`{}` must be from 0 to 1", self.name))),
            (Kind::Choice(choices), Value::Text(text)) if choices.contains(&text.as_str()) => Ok(()),
            (Kind::Choice(choices), Value::Text(text))
                if self.name == ASSIGNMENT_STRATEGY && is_list_of(text, choices) =>
            {
                Ok(())
            }
            (Kind::Choice(choices), Value::Text(text)) => {
                Err(crate::diagnostic::unknown("value", &hide_secrets(text), choices.iter().copied()))
            }
            (kind, _) => Err(Problem::new(format!("`{}` must be {kind}", self.name))),
        }
    }
}

/// The setting that takes several of its choices, in order of preference.
const ASSIGNMENT_STRATEGY: &str = "partition.assignment.strategy";

/// Whether `text` is a comma-separated list of distinct `choices`.
fn is_list_of(text: &str, choices: &[&str]) -> bool {
    let names: Vec<&str> = text.split(',').collect();
    names.iter().enumerate().all(|(index, name)| choices.contains(name) && !names[..index].contains(name))
}

/// Normalizes a value that has several spellings in Kafka to the one that scenarios use.
fn normalize(setting: &str, text: &str) -> String {
    match setting {
        "acks" if text == "-1" => "all".to_owned(),
        "cleanup.policy" | "log.cleanup.policy" if text.contains(',') => {
            let mut policies: Vec<&str> = text.split(',').map(str::trim).collect();
            policies.sort_unstable();
            policies.join(",")
        }
        "inter.broker.protocol.version" => modelled_version(text).unwrap_or(text).to_owned(),
        ASSIGNMENT_STRATEGY => text.split(',').map(|name| assignor_name(name.trim())).collect::<Vec<_>>().join(","),
        _ => text.to_owned(),
    }
}

/// Maps a Kafka version to the modelled version that behaves like it.
fn modelled_version(version: &str) -> Option<&'static str> {
    let mut parts = version.split(['.', '-']).map(str::parse::<u32>);
    let version = (parts.next()?.ok()?, parts.next()?.ok()?);
    let known = [
        ((4, 3), "4.3"),
        ((4, 2), "4.2"),
        ((4, 1), "4.1"),
        ((4, 0), "4.0"),
        ((3, 9), "3.9"),
        ((3, 7), "3.7"),
        ((3, 1), "3.6"),
        ((2, 7), "2.7"),
    ];
    Some(known.into_iter().find(|(from, _)| version >= *from).map_or("2.6", |(_, name)| name))
}

/// Maps the Java class of an assignor to its short name.
fn assignor_name(name: &str) -> &str {
    match name.strip_prefix("org.apache.kafka.clients.consumer.") {
        Some("RangeAssignor") => "range",
        Some("RoundRobinAssignor") => "roundrobin",
        Some("StickyAssignor") => "sticky",
        Some("CooperativeStickyAssignor") => "cooperative-sticky",
        _ => name,
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Boolean(value) => write!(f, "{value}"),
            Value::Integer(value) => write!(f, "{value}"),
            Value::Decimal(value) => write!(f, "{value:?}"),
            Value::Text(value) => f.write_str(value),
            Value::Unset => f.write_str("null"),
        }
    }
}
