//! Describes and replaces the settings of topics, groups and brokers.

#![allow(clippy::disallowed_types, reason = "rdkafka's interface; entries are sorted before they are sent")]

use std::collections::{BTreeMap, HashMap};

use ::client::Recipient;
use wire::kafka::Response;
use wire::kafka::messages::alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::kafka::messages::describe_configs_request::DescribeConfigsResource;
use wire::kafka::messages::describe_configs_response::DescribeConfigsResourceResult;
use wire::kafka::messages::{AlterConfigsRequest, DescribeConfigsRequest};

use super::{AdminClient, AdminFuture, AdminOptions, result_for, text};
use crate::simulated::client::ClientContext;
use crate::simulated::error::RDKafkaErrorCode;

/// The settings of one resource. As in rdkafka, a resource that the broker refuses is `Ok` and has no entries.
pub type ConfigResourceResult = Result<ConfigResource, RDKafkaErrorCode>;

/// The resource whose settings were replaced, or the resource and an error code.
pub type AlterConfigsResult = Result<OwnedResourceSpecifier, (OwnedResourceSpecifier, RDKafkaErrorCode)>;

impl<C: ClientContext> AdminClient<C> {
    /// Fetches the settings of resources.
    pub fn describe_configs<'a, I>(&self, configs: I, options: &AdminOptions) -> AdminFuture<Vec<ConfigResourceResult>>
    where
        I: IntoIterator<Item = &'a ResourceSpecifier<'a>>,
    {
        let specifiers: Vec<_> = configs.into_iter().map(|specifier| specifier.detach()).collect();
        self.start(options, async move |operation| {
            let mut results = Vec::new();
            for specifier in specifiers {
                let (recipient, resource_type, name) = specifier.to_wire();
                let resource = DescribeConfigsResource::default()
                    .with_resource_type(resource_type)
                    .with_resource_name(text(&name))
                    .with_configuration_keys(None);
                let request = DescribeConfigsRequest::default().with_resources(vec![resource]);
                let Response::DescribeConfigs(response) = operation.call(recipient, request).await? else {
                    return Err(RDKafkaErrorCode::BadMessage);
                };
                let entries = response.results.iter().flat_map(|result| &result.configs).map(ConfigEntry::from_wire);
                results.push(Ok(ConfigResource { specifier, entries: entries.collect() }));
            }
            Ok(results)
        })
    }

    /// Replaces the settings of resources. Settings that are not named return to their defaults.
    pub fn alter_configs<'a, I>(&self, configs: I, options: &AdminOptions) -> AdminFuture<Vec<AlterConfigsResult>>
    where
        I: IntoIterator<Item = &'a AlterConfig<'a>>,
    {
        let changes: Vec<_> = configs.into_iter().map(|config| (config.specifier.detach(), config.to_wire())).collect();
        self.start(options, async move |operation| {
            let mut results = Vec::new();
            for (specifier, entries) in changes {
                let (recipient, resource_type, name) = specifier.to_wire();
                let resource = AlterConfigsResource::default()
                    .with_resource_type(resource_type)
                    .with_resource_name(text(&name))
                    .with_configs(entries);
                let request = AlterConfigsRequest::default()
                    .with_resources(vec![resource])
                    .with_validate_only(operation.options.validate_only);
                let Response::AlterConfigs(response) = operation.call(recipient, request).await? else {
                    return Err(RDKafkaErrorCode::BadMessage);
                };
                results.push(result_for(specifier, response.responses.first().map_or(-1, |result| result.error_code)));
            }
            Ok(results)
        })
    }
}

/// A resource that has settings.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResourceSpecifier<'a> {
    /// The topic with this name.
    Topic(&'a str),
    /// The group with this name.
    Group(&'a str),
    /// The broker with this id.
    Broker(i32),
}

impl ResourceSpecifier<'_> {
    fn detach(self) -> OwnedResourceSpecifier {
        match self {
            ResourceSpecifier::Topic(name) => OwnedResourceSpecifier::Topic(name.to_owned()),
            ResourceSpecifier::Group(name) => OwnedResourceSpecifier::Group(name.to_owned()),
            ResourceSpecifier::Broker(id) => OwnedResourceSpecifier::Broker(id),
        }
    }
}

/// A [`ResourceSpecifier`] that owns its name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum OwnedResourceSpecifier {
    /// The topic with this name.
    Topic(String),
    /// The group with this name.
    Group(String),
    /// The broker with this id.
    Broker(i32),
}

impl OwnedResourceSpecifier {
    /// The broker to ask, and the resource's type and name in Kafka's protocol.
    fn to_wire(&self) -> (Recipient, i8, String) {
        match self {
            OwnedResourceSpecifier::Topic(name) => (Recipient::Controller, 2, name.clone()),
            OwnedResourceSpecifier::Group(name) => (Recipient::Controller, 32, name.clone()),
            OwnedResourceSpecifier::Broker(id) => (Recipient::Broker(*id), 4, id.to_string()),
        }
    }
}

/// The origin of a setting's value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConfigSource {
    /// The broker did not say.
    Unknown,
    /// Set for the topic.
    DynamicTopic,
    /// Set for this broker while the cluster runs.
    DynamicBroker,
    /// Set for all brokers while the cluster runs.
    DynamicDefaultBroker,
    /// Set in the broker's configuration file.
    StaticBroker,
    /// Kafka's default.
    Default,
}

/// One setting of a resource.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfigEntry {
    /// The setting's name.
    pub name: String,
    /// The setting's value.
    pub value: Option<String>,
    /// The origin of the value.
    pub source: ConfigSource,
    /// Whether the setting cannot be changed while the broker runs.
    pub is_read_only: bool,
    /// Whether the value is Kafka's default.
    pub is_default: bool,
    /// Whether the value is a secret, which brokers do not return.
    pub is_sensitive: bool,
}

impl ConfigEntry {
    fn from_wire(entry: &DescribeConfigsResourceResult) -> ConfigEntry {
        let source = match entry.config_source {
            1 => ConfigSource::DynamicTopic,
            2 => ConfigSource::DynamicBroker,
            3 => ConfigSource::DynamicDefaultBroker,
            4 => ConfigSource::StaticBroker,
            5 => ConfigSource::Default,
            _ => ConfigSource::Unknown,
        };
        ConfigEntry {
            name: entry.name.to_string(),
            value: entry.value.as_ref().map(ToString::to_string),
            source,
            is_read_only: entry.read_only,
            is_default: source == ConfigSource::Default,
            is_sensitive: entry.is_sensitive,
        }
    }
}

/// A resource with its settings.
#[derive(Clone, Debug)]
pub struct ConfigResource {
    /// The resource.
    pub specifier: OwnedResourceSpecifier,
    /// The resource's settings.
    pub entries: Vec<ConfigEntry>,
}

impl ConfigResource {
    /// Returns the settings by name.
    pub fn entry_map(&self) -> HashMap<&str, &ConfigEntry> {
        self.entries.iter().map(|entry| (entry.name.as_str(), entry)).collect()
    }

    /// Returns the setting with this name.
    pub fn get(&self, name: &str) -> Option<&ConfigEntry> {
        self.entries.iter().find(|entry| entry.name == name)
    }
}

/// The new settings of a resource, for [`AdminClient::alter_configs`].
#[derive(Clone, Debug)]
pub struct AlterConfig<'a> {
    /// The resource.
    pub specifier: ResourceSpecifier<'a>,
    /// Values by the setting's name.
    pub entries: HashMap<&'a str, &'a str>,
}

impl<'a> AlterConfig<'a> {
    /// Specifies that all of the resource's settings return to their defaults.
    pub fn new(specifier: ResourceSpecifier<'_>) -> AlterConfig<'_> {
        AlterConfig { specifier, entries: HashMap::new() }
    }

    /// Adds a setting.
    #[must_use]
    pub fn set(mut self, key: &'a str, value: &'a str) -> AlterConfig<'a> {
        self.entries.insert(key, value);
        self
    }

    fn to_wire(&self) -> Vec<AlterableConfig> {
        let sorted: BTreeMap<_, _> = self.entries.clone().into_iter().collect();
        let entry = |(name, value)| AlterableConfig::default().with_name(text(name)).with_value(Some(text(value)));
        sorted.into_iter().map(entry).collect()
    }
}
