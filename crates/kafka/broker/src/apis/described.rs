//! What DescribeConfigs says of one setting: its value, where it comes from, and what it would be otherwise.

use std::collections::BTreeMap;

use wire::kafka::StrBytes;
use wire::kafka::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsSynonym};

use super::topics::Topics;
use crate::config::TopicSettings;
use crate::config::known::{Catalogue, Kind, Known};
use crate::metadata::store::Own;
use crate::metadata::view::View;

/// Where a value comes from, by Kafka's codes.
const TOPICS_OWN: i8 = 1;
const THIS_BROKERS: i8 = 2;
const ALL_BROKERS: i8 = 3;
const BROKERS_FILE: i8 = 4;
const DEFAULT: i8 = 5;
const LOGGERS: i8 = 6;

/// How much is said of each setting.
#[derive(Clone, Copy, Debug)]
pub struct Detail {
    /// Whether the values that were overridden are named too.
    pub synonyms: bool,
    /// Whether the type of the value is named (from version 3 on).
    pub types: bool,
}

/// The broker setting that a topic's setting inherits from (`ServerTopicConfigSynonyms` in Kafka). Those that are missing here have the same
/// name with `log.` before it.
const INHERITED: &[(&str, &str)] = &[
    ("min.insync.replicas", "min.insync.replicas"),
    ("unclean.leader.election.enable", "unclean.leader.election.enable"),
    ("compression.type", "compression.type"),
    ("compression.gzip.level", "compression.gzip.level"),
    ("compression.lz4.level", "compression.lz4.level"),
    ("compression.zstd.level", "compression.zstd.level"),
    ("max.decompressed.message.bytes", "max.decompressed.message.bytes"),
    ("max.message.bytes", "message.max.bytes"),
    ("segment.ms", "log.roll.ms"),
    ("segment.jitter.ms", "log.roll.jitter.ms"),
    ("segment.index.bytes", "log.index.size.max.bytes"),
    ("file.delete.delay.ms", "log.segment.delete.delay.ms"),
    ("flush.messages", "log.flush.interval.messages"),
    ("flush.ms", "log.flush.interval.ms"),
    ("delete.retention.ms", "log.cleaner.delete.retention.ms"),
    ("min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"),
    ("min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"),
    ("max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"),
];

/// Broker settings that say the same in other units, the first that is set counting (`brokerConfigSynonyms` in Kafka).
const SAME: &[&[&str]] = &[
    &["log.roll.ms", "log.roll.hours"],
    &["log.roll.jitter.ms", "log.roll.jitter.hours"],
    &["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
    &["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
];

/// One value that a setting has or would have: under which name, and from where.
type Source = (String, String, i8);

/// What a broker was started with, and what was changed since.
pub struct Brokers<'a> {
    /// What the broker knows.
    pub view: &'a View,
    /// What it was started with.
    pub configured: &'a BTreeMap<String, String>,
    /// The settings that there are.
    pub catalogue: &'static Catalogue,
}

impl Brokers<'_> {
    /// Those of this broker.
    pub fn of(topics: &Topics) -> Brokers<'_> {
        Brokers { view: &topics.view, configured: &topics.local.configured, catalogue: topics.catalogue() }
    }

    /// Describes a topic's setting.
    pub fn of_topic(&self, own: &Own, known: &Known, detail: Detail) -> DescribeConfigsResourceResult {
        let same_name = format!("log.{}", known.name);
        let inherited = INHERITED.iter().find(|(topics, _)| *topics == known.name);
        let mut sources = self.sources(inherited.map_or(same_name.as_str(), |(_, brokers)| brokers));
        let typed =
            if TopicSettings::NAMES.contains(&known.name) { self.view.parse(own).get(known.name) } else { None };
        let set = own.get(known.name).cloned();
        let value = typed.or_else(|| set.clone()).or_else(|| sources.first().map(|(_, value, _)| value.clone()));
        let value = value.or(known.default.map(str::to_owned));
        if let Some(value) = value.clone().filter(|_| set.is_some()) {
            sources.insert(0, (known.name.to_owned(), value, TOPICS_OWN));
        }
        result(known.name, value, sources, known.kind, false, detail)
    }

    /// Describes a broker's setting.
    pub fn of_broker(&self, name: &str, detail: Detail) -> DescribeConfigsResourceResult {
        let known = self.catalogue.brokers.get(name);
        let sources = self.sources(name);
        let value = sources.first().map(|(_, value, _)| value.clone());
        let is_fixed = known.is_some_and(|known| !known.is_dynamic);
        result(name, value, sources, known.map_or(Kind::Text, |known| known.kind), is_fixed, detail)
    }

    /// The settings that were changed for all brokers.
    pub fn changed_for_all(&self, detail: Detail) -> Vec<DescribeConfigsResourceResult> {
        let changed = self.view.changed_settings();
        let one = |(name, value): (&String, &String)| {
            let kind = self.catalogue.brokers.get(name.as_str()).map_or(Kind::Text, |known| known.kind);
            let sources = vec![(name.clone(), value.clone(), ALL_BROKERS)];
            result(name, Some(value.clone()), sources, kind, false, detail)
        };
        changed.0.iter().map(one).collect()
    }

    /// All names that a broker has a setting of.
    pub fn names(&self) -> Vec<String> {
        let changed = self.view.changed_settings();
        let set = self.configured.keys().chain(changed.0.keys()).chain(changed.1.keys()).cloned();
        let mut names: Vec<String> = self.catalogue.brokers.keys().map(|name| (*name).to_owned()).chain(set).collect();
        names.retain(|name| self.catalogue.shows(name));
        names.sort_unstable();
        names.dedup();
        names
    }

    /// Values that a broker's setting has or would have, the one that counts first. Those of the same setting in other units come in
    /// between, but never before its own first one.
    fn sources(&self, name: &str) -> Vec<Source> {
        let names = SAME.iter().find(|same| same.contains(&name)).map_or(vec![name], |same| same.to_vec());
        let changed = self.view.changed_settings();
        let set = [(&changed.1, THIS_BROKERS), (&changed.0, ALL_BROKERS), (self.configured, BROKERS_FILE)];
        let set = set.into_iter().flat_map(|(values, source)| {
            names.iter().filter_map(move |name| Some(((*name).to_owned(), values.get(*name)?.clone(), source)))
        });
        let default = |name: &&str| {
            let value = self.catalogue.brokers.get(name)?.default?;
            Some(((*name).to_owned(), value.to_owned(), DEFAULT))
        };
        set.chain(names.iter().filter_map(default)).skip_while(|(of, ..)| of != name).collect()
    }
}

/// A logger's level, as it would be described if it were a setting. Kafka names no synonyms of loggers.
pub fn logger(name: &str, level: &str, detail: Detail) -> DescribeConfigsResourceResult {
    let detail = Detail { synonyms: false, ..detail };
    result(name, Some(level.to_owned()), vec![(name.to_owned(), level.to_owned(), LOGGERS)], Kind::Text, false, detail)
}

fn result(
    name: &str,
    value: Option<String>,
    sources: Vec<Source>,
    kind: Kind,
    read_only: bool,
    detail: Detail,
) -> DescribeConfigsResourceResult {
    let is_sensitive = kind == Kind::Password;
    let text = |text: String| StrBytes::from_string(text);
    let shown = |value: String| if is_sensitive { None } else { Some(text(value)) };
    let described = DescribeConfigsResourceResult::default()
        .with_name(text(name.to_owned()))
        .with_value(value.and_then(shown))
        .with_is_sensitive(is_sensitive)
        .with_read_only(read_only)
        .with_config_source(sources.first().map_or(DEFAULT, |(_, _, source)| *source));
    let described = if detail.types { described.with_config_type(kind.code()) } else { described };
    if !detail.synonyms {
        return described;
    }
    let synonyms = sources.into_iter().map(|(name, value, source)| {
        DescribeConfigsSynonym::default().with_name(text(name)).with_value(shown(value)).with_source(source)
    });
    described.with_synonyms(synonyms.collect())
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::config::Settings;
    use crate::config::known::catalogue;
    use crate::metadata::store::Owner;

    const ALL: Detail = Detail { synonyms: true, types: true };

    fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    fn sources(described: &DescribeConfigsResourceResult) -> Vec<(&str, &str, i8)> {
        described.synonyms.iter().map(|it| (it.name.as_str(), it.value.as_deref().unwrap_or(""), it.source)).collect()
    }

    #[test]
    fn a_topics_own_value_comes_before_the_brokers_and_the_default() {
        let configured = map(&[("log.retention.hours", "2")]);
        let view = View::new(Rc::new(Settings::parse(&configured).unwrap()));
        let brokers = Brokers { view: &view, configured: &configured, catalogue: catalogue(false) };
        let describe = |own: &Own, name: &str| brokers.of_topic(own, &catalogue(false).topics[name], ALL);
        let inherited = describe(&map(&[]), "retention.ms");
        // Kafka names no source in other units.
        assert_eq!((inherited.value.as_deref(), inherited.config_source), (Some("7200000"), DEFAULT));
        let own = describe(&map(&[("retention.ms", "1000")]), "retention.ms");
        assert_eq!((own.value.as_deref(), own.config_source, own.config_type), (Some("1000"), TOPICS_OWN, 5));
        assert_eq!(sources(&own), [("retention.ms", "1000", TOPICS_OWN)]);
        let default = describe(&map(&[]), "compression.type");
        assert_eq!(sources(&default), [("compression.type", "producer", DEFAULT)]);
    }

    #[test]
    fn what_was_changed_while_a_broker_ran_comes_before_what_it_was_started_with() {
        let configured = map(&[("log.retention.ms", "5")]);
        let view = View::new(Rc::new(Settings::parse(&configured).unwrap()));
        view.change_settings(Owner::Brokers, map(&[("log.retention.ms", "6")]));
        view.change_settings(Owner::Broker(1), map(&[("log.retention.ms", "7")]));
        let brokers = Brokers { view: &view, configured: &configured, catalogue: catalogue(false) };
        let described = brokers.of_broker("log.retention.ms", ALL);
        let values: Vec<&str> = sources(&described).into_iter().map(|(_, value, _)| value).collect();
        assert_eq!((values, described.read_only), (vec!["7", "6", "5", "168"], false));
        let topic = brokers.of_topic(&map(&[]), &catalogue(false).topics["retention.ms"], ALL);
        assert_eq!((topic.value.as_deref(), topic.config_source), (Some("7"), THIS_BROKERS));
        assert_eq!(brokers.changed_for_all(ALL).len(), 1);
    }

    #[test]
    fn what_has_no_value_is_null_and_what_is_fixed_is_read_only() {
        let (view, none) = (View::new(Rc::new(Settings::default())), map(&[]));
        let brokers = Brokers { view: &view, configured: &none, catalogue: catalogue(false) };
        let described = brokers.of_broker("log.retention.ms", ALL);
        assert_eq!((described.value, described.synonyms.len()), (None, 0));
        let fixed = brokers.of_broker("broker.id.generation.enable", ALL);
        assert_eq!((fixed.value.as_deref(), fixed.config_type, fixed.read_only), (Some("true"), 1, true));
    }
}
