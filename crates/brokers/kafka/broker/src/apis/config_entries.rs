//! Builds the DescribeConfigs entry of one setting: its value, its source and its synonyms.

use std::collections::BTreeMap;

use wire::kafka::StrBytes;
use wire::kafka::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsSynonym};

use super::topics::Topics;
use crate::config::TopicSettings;
use crate::config::definitions::{Catalogue, ConfigKey, ConfigType};
use crate::metadata::store::ConfigOverrides;
use crate::metadata::view::MetadataView;

/// The codes of Kafka's `ConfigSource`.
const DYNAMIC_TOPIC_CONFIG: i8 = 1;
const DYNAMIC_BROKER_CONFIG: i8 = 2;
const DYNAMIC_DEFAULT_BROKER_CONFIG: i8 = 3;
const STATIC_BROKER_CONFIG: i8 = 4;
const DEFAULT_CONFIG: i8 = 5;
const DYNAMIC_BROKER_LOGGER_CONFIG: i8 = 6;
const DYNAMIC_GROUP_CONFIG: i8 = 8;

/// The optional fields to include in each entry.
#[derive(Clone, Copy, Debug)]
pub struct DescribeOptions {
    /// Whether to list the overridden values too.
    pub synonyms: bool,
    /// Whether to include the value's type (version 3 and later).
    pub types: bool,
}

/// The broker setting from which each topic setting inherits (`ServerTopicConfigSynonyms` in Kafka). Any other inherits
/// from its own name with the prefix `log.`.
const TOPIC_SYNONYMS: &[(&str, &str)] = &[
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

/// Groups of equivalent broker settings in different units. The first one that is set wins (`brokerConfigSynonyms` in
/// Kafka).
const BROKER_SYNONYMS: &[&[&str]] = &[
    &["log.roll.ms", "log.roll.hours"],
    &["log.roll.jitter.ms", "log.roll.jitter.hours"],
    &["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
    &["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
];

/// A setting's name, value and source code at one level of the override chain.
type Source = (String, String, i8);

/// A broker's static and dynamic settings.
pub struct BrokerSettings<'a> {
    /// Holds the dynamic settings.
    pub view: &'a MetadataView,
    /// The static settings.
    pub configured: &'a BTreeMap<String, String>,
    pub catalogue: &'static Catalogue,
}

impl BrokerSettings<'_> {
    pub fn of(topics: &Topics) -> BrokerSettings<'_> {
        BrokerSettings { view: &topics.view, configured: &topics.local.configured, catalogue: topics.catalogue() }
    }

    /// Describes a topic's setting.
    pub fn describe_topic_setting(
        &self,
        overrides: &ConfigOverrides,
        definition: &ConfigKey,
        describe_options: DescribeOptions,
    ) -> DescribeConfigsResourceResult {
        let same_name = format!("log.{}", definition.name);
        let inherited = TOPIC_SYNONYMS.iter().find(|(topics, _)| *topics == definition.name);
        let mut sources = self.sources(inherited.map_or(same_name.as_str(), |(_, brokers)| brokers));
        let effective_value = if TopicSettings::NAMES.contains(&definition.name) {
            self.view.resolve_topic_settings(overrides).get(definition.name)
        } else {
            None
        };
        let topic_override = overrides.get(definition.name).cloned();
        let value = effective_value
            .or_else(|| topic_override.clone())
            .or_else(|| sources.first().map(|(_, value, _)| value.clone()));
        let value = value.or(definition.default.map(str::to_owned));
        if let Some(value) = value.clone().filter(|_| topic_override.is_some()) {
            sources.insert(0, (definition.name.to_owned(), value, DYNAMIC_TOPIC_CONFIG));
        }
        config_entry(definition.name, value, sources, definition.kind, false, describe_options)
    }

    /// Describes a group's setting, which inherits from the broker's setting with the prefix `group.`.
    pub fn describe_group_setting(
        &self,
        overrides: &ConfigOverrides,
        definition: &ConfigKey,
        describe_options: DescribeOptions,
    ) -> DescribeConfigsResourceResult {
        let name = definition.name;
        let own = overrides.get(name).map(|value| (name.to_owned(), value.clone(), DYNAMIC_GROUP_CONFIG));
        let sources: Vec<Source> = own.into_iter().chain(self.sources(&format!("group.{name}"))).collect();
        let value = sources.first().map(|(_, value, _)| value.as_str()).or(definition.default).map(str::to_owned);
        config_entry(name, value, sources, definition.kind, false, describe_options)
    }

    /// Describes a broker's setting.
    pub fn describe_broker_setting(
        &self,
        name: &str,
        describe_options: DescribeOptions,
    ) -> DescribeConfigsResourceResult {
        let definition = self.catalogue.brokers.get(name);
        let sources = self.sources(name);
        let value = sources.first().map(|(_, value, _)| value.clone());
        let is_read_only = definition.is_some_and(|definition| !definition.is_dynamic);
        config_entry(
            name,
            value,
            sources,
            definition.map_or(ConfigType::Text, |definition| definition.kind),
            is_read_only,
            describe_options,
        )
    }

    /// Describes the dynamic cluster-wide defaults.
    pub fn describe_cluster_defaults(&self, describe_options: DescribeOptions) -> Vec<DescribeConfigsResourceResult> {
        let dynamic = self.view.broker_overrides();
        let describe_default = |(name, value): (&String, &String)| {
            let kind = self.catalogue.brokers.get(name.as_str()).map_or(ConfigType::Text, |definition| definition.kind);
            let sources = vec![(name.clone(), value.clone(), DYNAMIC_DEFAULT_BROKER_CONFIG)];
            config_entry(name, Some(value.clone()), sources, kind, false, describe_options)
        };
        dynamic.0.iter().map(describe_default).collect()
    }

    /// The names of all visible broker settings, sorted.
    pub fn names(&self) -> Vec<String> {
        let dynamic = self.view.broker_overrides();
        let set = self.configured.keys().chain(dynamic.0.keys()).chain(dynamic.1.keys()).cloned();
        let mut names: Vec<String> = self.catalogue.brokers.keys().map(|name| (*name).to_owned()).chain(set).collect();
        names.retain(|name| self.catalogue.is_visible(name));
        sorted::sort(&mut names);
        names.dedup();
        names
    }

    /// A broker setting's values in order of precedence. Includes equivalent settings in other units, but none before
    /// the setting's own first value.
    fn sources(&self, name: &str) -> Vec<Source> {
        let names = BROKER_SYNONYMS.iter().find(|same| same.contains(&name)).map_or(vec![name], |same| same.to_vec());
        let dynamic = self.view.broker_overrides();
        let set = [
            (&dynamic.1, DYNAMIC_BROKER_CONFIG),
            (&dynamic.0, DYNAMIC_DEFAULT_BROKER_CONFIG),
            (self.configured, STATIC_BROKER_CONFIG),
        ];
        let set = set.into_iter().flat_map(|(values, source)| {
            names.iter().filter_map(move |name| Some(((*name).to_owned(), values.get(*name)?.clone(), source)))
        });
        let default = |name: &&str| {
            let value = self.catalogue.brokers.get(name)?.default?;
            Some(((*name).to_owned(), value.to_owned(), DEFAULT_CONFIG))
        };
        set.chain(names.iter().filter_map(default)).skip_while(|(source_name, ..)| source_name != name).collect()
    }
}

/// Describes a logger's level as a setting. Kafka lists no synonyms for loggers.
pub fn describe_logger(name: &str, level: &str, describe_options: DescribeOptions) -> DescribeConfigsResourceResult {
    let describe_options = DescribeOptions { synonyms: false, ..describe_options };
    config_entry(
        name,
        Some(level.to_owned()),
        vec![(name.to_owned(), level.to_owned(), DYNAMIC_BROKER_LOGGER_CONFIG)],
        ConfigType::Text,
        false,
        describe_options,
    )
}

fn config_entry(
    name: &str,
    value: Option<String>,
    sources: Vec<Source>,
    kind: ConfigType,
    read_only: bool,
    describe_options: DescribeOptions,
) -> DescribeConfigsResourceResult {
    let is_sensitive = kind == ConfigType::Password;
    let text = |text: String| StrBytes::from_string(text);
    let redact = |value: String| if is_sensitive { None } else { Some(text(value)) };
    let described = DescribeConfigsResourceResult::default()
        .with_name(text(name.to_owned()))
        .with_value(value.and_then(redact))
        .with_is_sensitive(is_sensitive)
        .with_read_only(read_only)
        .with_config_source(sources.first().map_or(DEFAULT_CONFIG, |(_, _, source)| *source));
    let described = if describe_options.types { described.with_config_type(kind.code()) } else { described };
    if !describe_options.synonyms {
        return described;
    }
    let synonyms = sources.into_iter().map(|(name, value, source)| {
        DescribeConfigsSynonym::default().with_name(text(name)).with_value(redact(value)).with_source(source)
    });
    described.with_synonyms(synonyms.collect())
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::config::Settings;
    use crate::config::definitions::catalogue;
    use crate::metadata::store::ConfigResource;

    const ALL: DescribeOptions = DescribeOptions { synonyms: true, types: true };

    fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    fn sources(described: &DescribeConfigsResourceResult) -> Vec<(&str, &str, i8)> {
        described.synonyms.iter().map(|it| (it.name.as_str(), it.value.as_deref().unwrap_or(""), it.source)).collect()
    }

    #[test]
    fn a_topic_override_precedes_the_broker_setting_and_the_default() {
        let configured = map(&[("log.retention.hours", "2")]);
        let view = MetadataView::new(Rc::new(Settings::parse(&configured).unwrap()));
        let brokers = BrokerSettings { view: &view, configured: &configured, catalogue: catalogue(false) };
        let describe = |overrides: &ConfigOverrides, name: &str| {
            brokers.describe_topic_setting(overrides, &catalogue(false).topics[name], ALL)
        };
        let inherited = describe(&map(&[]), "retention.ms");
        // Kafka does not report a source that is set in other units.
        assert_eq!((inherited.value.as_deref(), inherited.config_source), (Some("7200000"), DEFAULT_CONFIG));
        let overrides = describe(&map(&[("retention.ms", "1000")]), "retention.ms");
        assert_eq!(
            (overrides.value.as_deref(), overrides.config_source, overrides.config_type),
            (Some("1000"), DYNAMIC_TOPIC_CONFIG, 5)
        );
        assert_eq!(sources(&overrides), [("retention.ms", "1000", DYNAMIC_TOPIC_CONFIG)]);
        let default = describe(&map(&[]), "compression.type");
        assert_eq!(sources(&default), [("compression.type", "producer", DEFAULT_CONFIG)]);
    }

    #[test]
    fn dynamic_settings_precede_static_ones() {
        let configured = map(&[("log.retention.ms", "5")]);
        let view = MetadataView::new(Rc::new(Settings::parse(&configured).unwrap()));
        view.set_broker_overrides(ConfigResource::AllBrokers, map(&[("log.retention.ms", "6")]));
        view.set_broker_overrides(ConfigResource::Broker(1), map(&[("log.retention.ms", "7")]));
        let brokers = BrokerSettings { view: &view, configured: &configured, catalogue: catalogue(false) };
        let described = brokers.describe_broker_setting("log.retention.ms", ALL);
        let values: Vec<&str> = sources(&described).into_iter().map(|(_, value, _)| value).collect();
        assert_eq!((values, described.read_only), (vec!["7", "6", "5", "168"], false));
        let topic = brokers.describe_topic_setting(&map(&[]), &catalogue(false).topics["retention.ms"], ALL);
        assert_eq!((topic.value.as_deref(), topic.config_source), (Some("7"), DYNAMIC_BROKER_CONFIG));
        assert_eq!(brokers.describe_cluster_defaults(ALL).len(), 1);
    }

    #[test]
    fn an_unset_setting_is_null_and_a_static_one_is_read_only() {
        let (view, none) = (MetadataView::new(Rc::new(Settings::default())), map(&[]));
        let brokers = BrokerSettings { view: &view, configured: &none, catalogue: catalogue(false) };
        let described = brokers.describe_broker_setting("log.retention.ms", ALL);
        assert_eq!((described.value, described.synonyms.len()), (None, 0));
        let fixed = brokers.describe_broker_setting("broker.id.generation.enable", ALL);
        assert_eq!((fixed.value.as_deref(), fixed.config_type, fixed.read_only), (Some("true"), 1, true));
    }
}
