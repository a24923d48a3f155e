//! Every setting that Kafka 3.6.1 and 4.3.2 have: its type, its default and its range, as Kafka's own definitions (`KafkaConfig`, `LogConfig`)
//! print them. A cluster with ZooKeeper has those of 3.6.1, one with controllers those of 4.3.2.
//!
//! Brokers here work by those among them that [`Settings`](super::Settings) and [`TopicSettings`](super::TopicSettings) have. The others
//! change nothing here; they are checked, stored and described.

use std::sync::LazyLock;

use sorted::Map;

use super::ConfigError;

/// A line each: scope, name, type, default (`-` for none), whether it can change while a broker runs (`internal`: it cannot, and brokers do
/// not show it), and what its value must be.
const WITH_ZOOKEEPER: &str = include_str!("kafka-3.6.1.tsv");
const WITH_QUORUM: &str = include_str!("kafka-4.3.2.tsv");

/// What a setting's value is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// `true` or `false`.
    Boolean,
    /// Text.
    Text,
    /// A whole number of 32 bits.
    Int,
    /// One of 16 bits.
    Short,
    /// One of 64 bits.
    Long,
    /// A number with a fraction.
    Double,
    /// Texts with commas between.
    List,
    /// The name of a Java class.
    Class,
    /// A secret text.
    Password,
}

/// A setting of Kafka's.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Known {
    /// Its name.
    pub name: &'static str,
    /// What its value is.
    pub kind: Kind,
    /// Its default, if it has one.
    pub default: Option<&'static str>,
    /// Whether it can change while a broker runs.
    pub is_dynamic: bool,
    /// Whether brokers keep it to themselves.
    pub is_internal: bool,
    range: &'static str,
}

type Table = Map<&'static str, Known>;

/// The settings that one release of Kafka has.
#[derive(Debug)]
pub struct Catalogue {
    /// Whether that release has controllers.
    pub has_quorum: bool,
    /// Those of topics.
    pub topics: Table,
    /// Those of brokers.
    pub brokers: Table,
}

static OLD: LazyLock<Catalogue> = LazyLock::new(|| Catalogue::read(false, WITH_ZOOKEEPER));
static NEW: LazyLock<Catalogue> = LazyLock::new(|| Catalogue::read(true, WITH_QUORUM));

/// The settings of the Kafka that such a cluster is.
pub fn catalogue(has_quorum: bool) -> &'static Catalogue {
    if has_quorum { &NEW } else { &OLD }
}

/// A setting of topics that any of the releases has.
pub fn of_any_topic(name: &str) -> Option<&'static Known> {
    OLD.topics.get(name).or_else(|| NEW.topics.get(name))
}

/// Whether a setting cannot be the same for all brokers (`DynamicBrokerConfig.PerBrokerConfigs` in Kafka).
pub fn is_each_brokers_own(name: &str) -> bool {
    let own = ["listeners", "advertised.listeners", "listener.security.protocol.map", "principal.builder.class"];
    own.contains(&name) || name.starts_with("ssl.") || name.starts_with("sasl.")
}

/// Whether this is a listener: `PLAINTEXT://host:9092`.
pub fn is_listener(text: &str) -> bool {
    let port = text.split_once("://").and_then(|(name, address)| Some((name, address.rsplit_once(':')?.1)));
    port.is_some_and(|(name, port)| !name.is_empty() && port.parse::<u16>().is_ok())
}

impl Catalogue {
    /// Names of settings as this release writes them into errors: Scala's set, or Java's.
    pub fn set_of(&self, name: &str) -> String {
        if self.has_quorum { format!("[{name}]") } else { format!("Set({name})") }
    }

    /// Whether brokers show a setting of theirs. One that another release has means nothing to this one.
    pub fn shows(&self, name: &str) -> bool {
        match self.brokers.get(name) {
            Some(known) => !known.is_internal,
            None => !catalogue(!self.has_quorum).brokers.contains_key(name),
        }
    }

    fn read(has_quorum: bool, all: &'static str) -> Catalogue {
        Catalogue { has_quorum, topics: read(all, "topic"), brokers: read(all, "broker") }
    }
}

fn read(all: &'static str, scope: &str) -> Table {
    let lines = all.lines().map(|line| line.split('\t').collect::<Vec<_>>());
    let known = |fields: Vec<&'static str>| {
        let [_, name, kind, default, dynamic, range] = fields[..] else { panic!("{fields:?} is no setting") };
        let default = Some(default).filter(|default| *default != "-");
        (
            name,
            Known {
                name,
                kind: Kind::read(kind),
                default,
                is_dynamic: dynamic == "dynamic",
                is_internal: dynamic == "internal",
                range,
            },
        )
    };
    lines.filter(|fields| fields.first() == Some(&scope)).map(known).collect()
}

impl Kind {
    fn read(name: &str) -> Kind {
        match name {
            "boolean" => Kind::Boolean,
            "int" => Kind::Int,
            "short" => Kind::Short,
            "long" => Kind::Long,
            "double" => Kind::Double,
            "list" => Kind::List,
            "class" => Kind::Class,
            "password" => Kind::Password,
            _ => Kind::Text,
        }
    }

    /// Whether such a value can be written like this, and how it is written.
    fn takes(self, text: &str) -> (bool, &'static str) {
        match self {
            Kind::Boolean => (["true", "false"].iter().any(|it| text.eq_ignore_ascii_case(it)), "true or false"),
            Kind::Short => (text.parse::<i16>().is_ok(), "a whole number up to 32767"),
            Kind::Int => (text.parse::<i32>().is_ok(), "a whole number up to 2147483647"),
            Kind::Long => (text.parse::<i64>().is_ok(), "a whole number"),
            Kind::Double => (text.parse::<f64>().is_ok(), "a number"),
            Kind::List | Kind::Text | Kind::Class | Kind::Password => (true, ""),
        }
    }

    /// Kafka's code for it.
    pub fn code(self) -> i8 {
        match self {
            Kind::Boolean => 1,
            Kind::Text => 2,
            Kind::Int => 3,
            Kind::Short => 4,
            Kind::Long => 5,
            Kind::Double => 6,
            Kind::List => 7,
            Kind::Class => 8,
            Kind::Password => 9,
        }
    }
}

impl Known {
    /// Whether Kafka takes this value.
    ///
    /// # Errors
    /// If it does not.
    pub fn check(&self, value: &str) -> Result<(), ConfigError> {
        let text = value.trim();
        let (fits, wanted) = self.kind.takes(text);
        let wanted = if fits { self.range } else { wanted };
        match fits && self.is_in_range(text) {
            true => Ok(()),
            false => Err(ConfigError::Invalid { name: self.name.to_owned(), value: value.to_owned(), wanted }),
        }
    }

    /// Why Kafka does not take this value, in its own words.
    pub fn refusal(&self, value: &str) -> String {
        let text = value.trim();
        let mut shown = value.to_owned();
        if let (Kind::Double, Ok(number)) = (self.kind, text.parse::<f64>()) {
            shown = format!("{number:?}");
        }
        let why = match (self.kind, self.range.split_once(' ')) {
            (Kind::Boolean, _) => "Expected value to be either true or false".to_owned(),
            (kind, _) if !kind.takes(text).0 => {
                format!("Not a number of type {}", format!("{kind:?}").to_uppercase())
            }
            (_, Some(("at", _))) => format!("Value must be {}", self.range),
            (_, Some(("from", range))) => {
                let (from, to) = range.split_once(" to ").unwrap_or((range, range));
                let is_below = text.parse::<f64>().ok() < from.parse().ok();
                if is_below {
                    format!("Value must be at least {from}")
                } else {
                    format!("Value must be no more than {to}")
                }
            }
            (_, Some(("one", _))) => format!("String must be {}", self.range.replacen("one of", "one of:", 1)),
            _ => {
                shown = format!("[{value}]");
                let format = "[partitionId]:[brokerId],[partitionId]:[brokerId],...";
                format!("{} must be the literal '*' or a list of replicas in the following format: {format}", self.name)
            }
        };
        format!("Invalid value {shown} for configuration {}: {why}", self.name)
    }

    fn is_in_range(&self, text: &str) -> bool {
        let number = text.parse().unwrap_or(f64::NAN);
        if let Some(least) = self.range.strip_prefix("at least ") {
            return number >= least.parse().unwrap_or(f64::MIN);
        }
        if let Some((from, to)) = self.range.strip_prefix("from ").and_then(|range| range.split_once(" to ")) {
            return number >= from.parse().unwrap_or(f64::MIN) && number <= to.parse().unwrap_or(f64::MAX);
        }
        let items = || text.split(',').map(str::trim).filter(|item| !item.is_empty());
        if let Some(choices) = self.range.strip_prefix("one of ") {
            let is_choice = |item: &str| choices.split(", ").any(|choice| choice == item);
            return if self.kind == Kind::List { items().all(is_choice) } else { is_choice(text) };
        }
        let is_replica = |item: &str| {
            let numbers = item.split_once(':');
            numbers.is_some_and(|(partition, broker)| partition.parse::<u32>().is_ok() && broker.parse::<u32>().is_ok())
        };
        !self.range.starts_with("a list such as") || text == "*" || items().all(is_replica)
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Settings, TopicSettings};
    use super::*;

    /// What Apache Kafka 3.6.1 answered to IncrementalAlterConfigs.
    #[test]
    fn values_are_judged_as_kafka_judges_them() {
        let accepted = "compression.type=gzip leader.replication.throttled.replicas=* cleanup.policy= retention.bytes=-7 \
            follower.replication.throttled.replicas=0:1 unclean.leader.election.enable=TRUE min.insync.replicas=4 \
            cleanup.policy=compact,delete segment.bytes=14 message.timestamp.type=LogAppendTime retention.ms=-1";
        let refused = "retention.ms=abc retention.ms=-5 retention.ms= retention.ms=1.5 min.insync.replicas=0 cleanup.policy=foo \
            segment.bytes=10 segment.bytes=3000000000 min.cleanable.dirty.ratio=2 max.message.bytes=-1 segment.ms=0 \
            unclean.leader.election.enable=maybe flush.messages=0 compression.type=foo file.delete.delay.ms=-1 \
            retention.ms=99999999999999999999 leader.replication.throttled.replicas=0";
        for (settings, fits) in [(accepted, true), (refused, false)] {
            for (name, value) in settings.split_whitespace().filter_map(|it| it.split_once('=')) {
                assert_eq!(catalogue(false).topics[name].check(value).is_ok(), fits, "{name}={value}");
            }
        }
    }

    #[test]
    fn each_release_has_its_own_settings() {
        let has = |quorum: bool, name: &str| catalogue(quorum).topics.contains_key(name);
        assert!(has(true, "compression.zstd.level") && !has(false, "compression.zstd.level"));
        assert!(has(false, "message.format.version") && !has(true, "message.format.version"));
        assert_eq!(catalogue(true).topics["message.timestamp.after.max.ms"].default, Some("3600000"));
    }

    #[test]
    fn a_refusal_reads_as_kafkas() {
        for (name, value, why) in [
            ("retention.ms", "abc", "Not a number of type LONG"),
            ("segment.bytes", "3000000000", "Not a number of type INT"),
            ("retention.ms", "-5", "Value must be at least -1"),
            ("min.cleanable.dirty.ratio", "2", "Value must be no more than 1"),
            ("cleanup.policy", "keep", "String must be one of: compact, delete"),
            ("unclean.leader.election.enable", "maybe", "Expected value to be either true or false"),
        ] {
            let refusal = catalogue(false).topics[name].refusal(value);
            let shown = if value == "2" { "2.0" } else { value };
            assert_eq!(refusal, format!("Invalid value {shown} for configuration {name}: {why}"));
        }
    }

    #[test]
    fn every_setting_that_changes_something_here_is_one_of_kafkas_with_its_default() {
        let differing = |names: &[&str], known: &Table, get: &dyn Fn(&str) -> Option<String>| -> Vec<String> {
            let differs = |name: &&&str| get(name).as_deref() != known[**name].default;
            names.iter().filter(differs).map(|name| (*name).to_owned()).collect()
        };
        let (topics, brokers) = (TopicSettings::default(), Settings::default());
        assert_eq!(
            differing(TopicSettings::NAMES, &catalogue(false).topics, &|name| topics.get(name)),
            Vec::<String>::new()
        );
        // Brokers name the version that they behave as without its release of the protocol.
        let is_feature = |name: &&str| *name == "eligible.leader.replicas.version";
        let names: Vec<&str> = Settings::NAMES.iter().copied().filter(|name| !is_feature(name)).collect();
        let of_brokers = differing(&names, &catalogue(false).brokers, &|name| brokers.get(name));
        assert_eq!(of_brokers, ["replica.selector.class", "inter.broker.protocol.version"]);
    }
}
