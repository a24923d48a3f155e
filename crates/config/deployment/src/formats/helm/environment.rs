//! Reads the settings that reach Kafka as `KAFKA_CFG_` variables, which they do only before version 24 of the chart.

use plan::Scope;

use super::values::{CHART, Values};
use crate::edit::Operation;
use crate::formats::kubernetes_values::{self, Syntax, instruction, quote};
use crate::syntax::yaml::{Entry, Node};
use crate::{Message, Settings, Sourced};

/// A setting that has a key of its own.
pub(super) struct ChartSetting {
    pub key: &'static str,
    /// Kafka's name.
    pub name: &'static str,
    /// A leading `_` marks a number that must be text, because Helm would write a large one with an exponent.
    default: &'static str,
}

const fn setting(key: &'static str, name: &'static str, default: &'static str) -> ChartSetting {
    ChartSetting { key, name, default }
}

/// Source: `values.yaml` and `statefulset.yaml` of version 23.0.7.
pub(super) static CHART_SETTINGS: [ChartSetting; 21] = [
    setting("offsetsTopicReplicationFactor", "offsets.topic.replication.factor", "1"),
    setting("defaultReplicationFactor", "default.replication.factor", "1"),
    setting("transactionStateLogReplicationFactor", "transaction.state.log.replication.factor", "1"),
    setting("transactionStateLogMinIsr", "transaction.state.log.min.isr", "1"),
    setting("numPartitions", "num.partitions", "1"),
    setting("autoCreateTopicsEnable", "auto.create.topics.enable", "true"),
    setting("deleteTopicEnable", "delete.topic.enable", "false"),
    setting("logFlushIntervalMessages", "log.flush.interval.messages", "_10000"),
    setting("logFlushIntervalMs", "log.flush.interval.ms", "1000"),
    setting("logRetentionBytes", "log.retention.bytes", "_1073741824"),
    setting("logRetentionCheckIntervalMs", "log.retention.check.interval.ms", "300000"),
    setting("logRetentionHours", "log.retention.hours", "168"),
    setting("logSegmentBytes", "log.segment.bytes", "_1073741824"),
    setting("maxMessageBytes", "message.max.bytes", "_1000012"),
    setting("numIoThreads", "num.io.threads", "8"),
    setting("numNetworkThreads", "num.network.threads", "3"),
    setting("numRecoveryThreadsPerDataDir", "num.recovery.threads.per.data.dir", "1"),
    setting("socketReceiveBufferBytes", "socket.receive.buffer.bytes", "102400"),
    setting("socketRequestMaxBytes", "socket.request.max.bytes", "_104857600"),
    setting("socketSendBufferBytes", "socket.send.buffer.bytes", "102400"),
    setting("zookeeperConnectionTimeoutMs", "zookeeper.connection.timeout.ms", "6000"),
];

/// An item of `extraEnvVars` that is meant as a setting.
pub(super) struct Variable<'a> {
    /// The entry `name`.
    pub entry: &'a Entry,
    /// Kafka's name.
    pub setting: String,
    /// Whether the name begins with `KAFKA_CFG_`.
    has_prefix: bool,
    item: &'a Node,
}

/// The items that begin with `KAFKA_CFG_`, and those that name a simulated setting after `KAFKA_`.
pub(super) fn variables(list: &Entry) -> impl Iterator<Item = Variable<'_>> {
    list.node.items().iter().filter_map(|item| {
        let entry = item.entry("name")?;
        let rest = entry.node.text()?.strip_prefix("KAFKA_")?;
        let prefixed = rest.strip_prefix("CFG_");
        let setting = prefixed.unwrap_or(rest).to_ascii_lowercase().replace('_', ".");
        let is_setting = prefixed.is_some() || plan::kafka::setting(Scope::Cluster, &setting).is_some();
        is_setting.then_some(Variable { entry, setting, has_prefix: prefixed.is_some(), item })
    })
}

/// The chart's settings, overridden by `extraEnvVars`.
pub(super) fn read(values: &Values, ineffective: &mut Vec<Message>) -> Result<Settings, Message> {
    let addition =
        format!("add `KAFKA_CFG_{{NAME}}` with the value \"{{value}}\" to `{}`", values.name(&["extraEnvVars"]));
    let variable = r#"{"name": "KAFKA_CFG_{NAME}", "value": "{value}"}"#;
    let operation = values.extensible(&["extraEnvVars"]).map(|(node, path)| Operation::append(node, path, variable));
    let site = instruction(values.nearest_line(&["extraEnvVars"]), addition).edited_by(operation);
    let mut settings = Settings { site: Some(site), ..Settings::default() };
    for setting in &CHART_SETTINGS {
        let placeholder = if setting.default.starts_with('_') { "_{value}" } else { "{value}" };
        let value = match values.find(&[setting.key]) {
            Some(entry) => {
                let template = format!("{}: {placeholder}", setting.key);
                Sourced::at(kubernetes_values::text(entry)?, entry.location.clone(), template)
                    .edited_by(values.set(&[setting.key], placeholder))
            }
            None if plan::kafka::setting(Scope::Cluster, setting.name).is_none() => continue,
            None => Sourced::default_of(setting.default, CHART)
                .with_site(Some(values.addition(&[setting.key], placeholder))),
        };
        settings.insert(setting.name, value.map(|text| text.replace('_', "")));
    }
    let Some(list) = values.find(&["extraEnvVars"]) else { return Ok(settings) };
    if list.node.items().is_empty() {
        return Err(Message::new(list.location.clone(), "`extraEnvVars` must be a list of `name` and `value`"));
    }
    for Variable { entry, setting, has_prefix, item } in variables(list) {
        let name = entry.node.text().unwrap_or_default();
        if !has_prefix {
            let text =
                format!("{} has no effect, because Bitnami's image reads settings only from `KAFKA_CFG_`", quote(name));
            let help = format!("write {}", quote(&name.replacen("KAFKA_", "KAFKA_CFG_", 1)));
            ineffective.push(Message::new(entry.location.clone(), text).about(name.escape_debug()).help(help));
        } else if let Some((value, text)) = item.entry("value").and_then(|value| Some((value, value.node.text()?))) {
            // Kubernetes accepts only text as a variable's value.
            let value = Syntax::QuotedYaml.sourced(text.to_owned(), value, false);
            kubernetes_values::insert(&mut settings, Scope::Cluster, &setting, value)?;
        } else if item.get("valueFrom").is_some() && plan::kafka::setting(Scope::Cluster, &setting).is_some() {
            let text = format!("the value of {} is in another resource, which cannot be read", quote(name));
            return Err(Message::new(entry.location.clone(), text)
                .help("write `value` instead of `valueFrom` in a copy of the file"));
        }
    }
    Ok(settings)
}
