//! Defines the catalogue entry for settings, with type, unit and default.

use std::fmt;

use crate::Value;

/// The kind of component that a setting configures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// `cluster.config`: brokers and ensemble members.
    Cluster,
    /// A broker.
    Broker,
    /// A member of the ZooKeeper ensemble.
    ZooKeeper,
    /// A topic.
    Topic,
    /// A producer.
    Producer,
    /// A consumer.
    Consumer,
    /// A consumer group or a share group.
    Group,
}

/// A setting's type and unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// `true` or `false`.
    Boolean,
    /// A whole number of milliseconds; a duration is accepted too.
    Milliseconds,
    /// A whole number of bytes; a size is accepted too.
    Bytes,
    /// A whole number.
    Count,
    /// A number from 0 to 1.
    Decimal,
    /// A string.
    Text,
    /// One of these strings.
    Choice(&'static [&'static str]),
    /// A whole number of seconds; a duration is accepted too.
    Seconds,
}

/// A catalogue entry for a setting.
#[derive(Debug)]
pub struct Setting {
    /// The name in Kafka's configuration.
    pub name: &'static str,
    /// The component that the setting configures.
    pub scope: Scope,
    /// The type and unit.
    pub kind: Kind,
    /// Kafka's default.
    pub default: Fallback,
    /// The minimum of a numeric setting. Where -1 is allowed, it usually means "no limit".
    pub least: i64,
    /// A one-line description.
    pub meaning: &'static str,
}

/// A default value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fallback {
    /// `true` or `false`.
    Boolean(bool),
    /// A whole number in the setting's unit.
    Integer(i64),
    /// A floating-point number.
    Decimal(f64),
    /// A string.
    Text(&'static str),
    /// Kafka's `null`.
    Unset,
}

impl Fallback {
    /// The default as a value.
    pub fn value(self) -> Value {
        match self {
            Fallback::Boolean(value) => Value::Boolean(value),
            Fallback::Integer(value) => Value::Integer(value),
            Fallback::Decimal(value) => Value::Decimal(value),
            Fallback::Text(value) => Value::Text(value.into()),
            Fallback::Unset => Value::Unset,
        }
    }
}

impl Scope {
    /// Whether a config of this scope may contain settings of `other`.
    pub fn accepts(self, other: Scope) -> bool {
        self == other || (self == Scope::Cluster && matches!(other, Scope::Broker | Scope::ZooKeeper))
    }

    /// The scope's name in messages.
    pub fn name(self) -> &'static str {
        match self {
            Scope::Cluster => "cluster",
            Scope::Broker => "broker",
            Scope::ZooKeeper => "ZooKeeper",
            Scope::Topic => "topic",
            Scope::Producer => "producer",
            Scope::Consumer => "consumer",
            Scope::Group => "group",
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Kind::Boolean => f.write_str("true or false"),
            Kind::Milliseconds => f.write_str("milliseconds, or a duration such as \"10s\""),
            Kind::Seconds => f.write_str("seconds, or a duration such as \"10s\""),
            Kind::Bytes => f.write_str("bytes, or a size such as \"1MiB\""),
            Kind::Count => f.write_str("a whole number"),
            Kind::Decimal => f.write_str("a number from 0 to 1"),
            Kind::Text => f.write_str("a text"),
            Kind::Choice(choices) => write!(f, "one of {}", choices.join(", ")),
        }
    }
}

pub(crate) const fn count(
    scope: Scope,
    name: &'static str,
    default: i64,
    least: i64,
    meaning: &'static str,
) -> Setting {
    Setting { name, scope, kind: Kind::Count, default: Fallback::Integer(default), least, meaning }
}

pub(crate) const fn millis(
    scope: Scope,
    name: &'static str,
    default: i64,
    least: i64,
    meaning: &'static str,
) -> Setting {
    Setting { name, scope, kind: Kind::Milliseconds, default: Fallback::Integer(default), least, meaning }
}

pub(crate) const fn seconds(
    scope: Scope,
    name: &'static str,
    default: i64,
    least: i64,
    meaning: &'static str,
) -> Setting {
    Setting { name, scope, kind: Kind::Seconds, default: Fallback::Integer(default), least, meaning }
}

pub(crate) const fn bytes(
    scope: Scope,
    name: &'static str,
    default: i64,
    least: i64,
    meaning: &'static str,
) -> Setting {
    Setting { name, scope, kind: Kind::Bytes, default: Fallback::Integer(default), least, meaning }
}

pub(crate) const fn switch(scope: Scope, name: &'static str, default: bool, meaning: &'static str) -> Setting {
    Setting { name, scope, kind: Kind::Boolean, default: Fallback::Boolean(default), least: 0, meaning }
}

pub(crate) const fn decimal(scope: Scope, name: &'static str, default: f64, meaning: &'static str) -> Setting {
    Setting { name, scope, kind: Kind::Decimal, default: Fallback::Decimal(default), least: 0, meaning }
}

pub(crate) const fn text(scope: Scope, name: &'static str, default: Fallback, meaning: &'static str) -> Setting {
    Setting { name, scope, kind: Kind::Text, default, least: 0, meaning }
}

pub(crate) const fn choice(
    scope: Scope,
    name: &'static str,
    choices: &'static [&'static str],
    default: &'static str,
    meaning: &'static str,
) -> Setting {
    Setting { name, scope, kind: Kind::Choice(choices), default: Fallback::Text(default), least: 0, meaning }
}
