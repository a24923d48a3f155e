//! Collects the topics of a description.

use std::collections::BTreeMap;

use plan::kafka::setting;
use plan::secrets::hide_secrets;
use plan::settings::Scope;
use plan::tables::kafka::topic::is_internal;
use plan::{Config, Problem, Value, limits};

use super::lines::{Record, records};
use crate::systems::kafka::properties::harmless::is_harmless;

/// A topic as it was described.
#[derive(Clone, PartialEq, Debug)]
pub struct DescribedTopic {
    /// The first line that names the topic, from 1.
    pub line: usize,
    /// The number of partitions.
    pub partitions: u32,
    /// The replication factor of the summary line, or the largest replica count if partitions are listed.
    pub replication: usize,
    /// The brokers of the partitions that are listed.
    pub replicas: BTreeMap<u32, Vec<u32>>,
    /// The simulated settings.
    pub config: Config,
    /// The names of the settings that affect durability, replication or timeouts, and are not simulated.
    pub ignored: Vec<String>,
    has_summary: bool,
    /// Whether `cleanup.policy` is empty: then Kafka neither deletes nor compacts.
    keeps_everything: bool,
}

/// A warning about a missing or ignored part of a description.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Remark {
    /// The line that is left out, or the first that names the topic, from 1.
    pub line: usize,
    /// The topic that is concerned, if any.
    pub topic: Option<String>,
    /// The warning as a sentence.
    pub text: String,
}

/// The error for a description without topics.
fn no_topics() -> Problem {
    Problem::with_help(
        "no topics found",
        "expected the output of `kafka-topics --describe --bootstrap-server HOST:9092`",
    )
}

/// Returns the topics by name. Adds warnings about missing or ignored parts of the description.
///
/// # Errors
/// If there is no topic, a field cannot be parsed, or a topic has a setting that Kafka would reject. Includes the line, from 1.
pub fn described_topics(
    described: &str,
    remarks: &mut Vec<Remark>,
) -> Result<BTreeMap<String, DescribedTopic>, (Option<usize>, Problem)> {
    let (records, skipped) = records(described);
    if let Some(first) = skipped.first() {
        let text = match skipped.len() - 1 {
            0 => format!("line {first} is not understood, and is left out"),
            more => format!("line {first} and {more} more are not understood, and are left out"),
        };
        remarks.push(Remark { line: *first, topic: None, text });
    }
    let mut topics: BTreeMap<String, DescribedTopic> = BTreeMap::new();
    for record in &records {
        let name = &record.fields["topic"];
        let topic = topics.entry(name.clone()).or_insert_with(|| DescribedTopic::new(record.line, 0, 0));
        let mut warnings = Vec::new();
        topic.add(name, record, &mut warnings).map_err(|problem| (Some(record.line), problem))?;
        remarks.extend(warnings.into_iter().map(|text| topic.remark(name, text)));
    }
    for (name, topic) in &mut topics {
        let mut warnings = Vec::new();
        topic.finish(name, &mut warnings);
        remarks.extend(warnings.into_iter().map(|text| topic.remark(name, text)));
    }
    topics.retain(|_, topic| topic.partitions > 0 && topic.replication > 0);
    if topics.is_empty() { Err((None, no_topics())) } else { Ok(topics) }
}

impl DescribedTopic {
    /// A topic without settings, whose replicas the controller assigns.
    pub fn new(line: usize, partitions: u32, replication: usize) -> DescribedTopic {
        let (replicas, config) = (BTreeMap::new(), Config::new(Scope::Topic));
        DescribedTopic {
            line,
            partitions,
            replication,
            replicas,
            config,
            ignored: Vec::new(),
            has_summary: false,
            keeps_everything: false,
        }
    }

    fn remark(&self, name: &str, text: String) -> Remark {
        Remark { line: self.line, topic: Some(name.to_owned()), text }
    }

    fn add(&mut self, name: &str, record: &Record, warnings: &mut Vec<String>) -> Result<(), Problem> {
        if let Some(count) = number(record, "partitioncount")? {
            self.partitions = self.partitions.max(count);
            self.has_summary = true;
        }
        self.replication = number(record, "replicationfactor")?.map_or(self.replication, |count| count as usize);
        if let Some(given) = record.fields.get("configs") {
            self.add_settings(name, given, warnings)?;
        }
        if let Some(partition) = number(record, "partition")? {
            // During a reassignment `Replicas` includes the adding replicas.
            let adding = numbers(record, "adding")?;
            let replicas: Vec<u32> =
                numbers(record, "replicas")?.into_iter().filter(|id| !adding.contains(id)).collect();
            if replicas.is_empty() {
                return Err(Problem::new(format!("partition {partition} has no replicas: the line may be cut off")));
            }
            self.partitions = self.partitions.max(partition.saturating_add(1));
            if self.replicas.insert(partition, replicas.clone()).is_some_and(|before| before != replicas) {
                return Err(Problem::new(format!("partition {partition} was described before, with other replicas")));
            }
        }
        let max = if is_internal(name) { limits::INTERNAL_PARTITIONS } else { limits::PARTITIONS };
        if self.partitions > max {
            let message = format!("the topic has {} partitions, and the limit is {max}", self.partitions);
            return Err(Problem::with_help(message, "remove its lines from the description"));
        }
        Ok(())
    }

    /// Parses `a=1,b=2`. A value can contain commas.
    fn add_settings(&mut self, topic: &str, given: &str, warnings: &mut Vec<String>) -> Result<(), Problem> {
        let mut pairs: Vec<(&str, String)> = Vec::new();
        for part in given.split(',').filter(|part| !part.is_empty()) {
            match (part.split_once('='), pairs.last_mut()) {
                (Some((name, value)), _) => pairs.push((name, value.to_owned())),
                (None, Some((_, value))) => *value += &format!(",{part}"),
                (None, None) => return Err(Problem::new("`Configs` must be a comma-separated list of NAME=VALUE")),
            }
        }
        for (name, text) in pairs {
            match setting(Scope::Topic, name).map_or(Ok(None), |setting| setting.read(&text))? {
                Some(value) => self.config.set(name, value),
                None if is_harmless(Scope::Topic, name, &text) => {}
                None if name == CLEANUP_POLICY && text.is_empty() => self.keeps_everything = true,
                None => {
                    if plan::settings::affects_guarantees(name) {
                        self.ignored.push(name.to_owned());
                    }
                    let (name, topic) = (name.escape_debug(), topic.escape_debug());
                    warnings.push(format!("`{name}` of `{topic}` is not applied, and may change the result"));
                }
            }
        }
        Ok(())
    }

    fn finish(&mut self, name: &str, warnings: &mut Vec<String>) {
        if self.keeps_everything {
            self.config.set(CLEANUP_POLICY, Value::Text("delete".into()));
            self.config.set("retention.ms", Value::Integer(-1));
            self.config.set("retention.bytes", Value::Integer(-1));
        }
        let (name, listed, partitions) = (name.escape_debug(), self.replicas.len(), self.partitions);
        let max_replicas = self.replicas.values().map(Vec::len).max();
        self.replication = max_replicas.unwrap_or(self.replication);
        if partitions == 0 || self.replication == 0 {
            warnings.push(format!("`{name}` is left out: its partitions and replicas are not described"));
        } else if !self.has_summary {
            warnings.push(format!(
                "`{name}` has no line with PartitionCount, so its settings are missing, and partitions may be: {listed} of at least \
                 {partitions} are listed. Run `kafka-topics --describe` without a filter such as --under-replicated-partitions"
            ));
        } else if listed < partitions as usize {
            warnings.push(format!(
                "only {listed} of the {partitions} partitions of `{name}` are listed: the others get {} replicas on any brokers",
                self.replication
            ));
        }
    }
}

const CLEANUP_POLICY: &str = "cleanup.policy";

/// The numbers in a field, such as `1,2,3` or `[1 2 3]`; empty if the record lacks the field.
fn numbers(record: &Record, label: &str) -> Result<Vec<u32>, Problem> {
    let text = record.fields.get(label).map_or("", String::as_str);
    let parts = text.split([',', ' ', '[', ']']).filter(|part| !part.is_empty());
    parts.map(str::parse).collect::<Result<_, _>>().map_err(|_| invalid_field(label, text))
}

fn number(record: &Record, label: &str) -> Result<Option<u32>, Problem> {
    record.fields.get(label).map(|text| text.parse().map_err(|_| invalid_field(label, text))).transpose()
}

fn invalid_field(label: &str, text: &str) -> Problem {
    Problem::new(format!("`{}` cannot be read as {label}", hide_secrets(text).escape_debug()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(configs: &str) -> Result<(String, Vec<String>), Problem> {
        let text = format!(
            "Topic: a PartitionCount: 1 ReplicationFactor: 1 Configs: {configs}\nTopic: a Partition: 0 Replicas: 1"
        );
        let mut remarks = Vec::new();
        let topics = described_topics(&text, &mut remarks).map_err(|(line, problem)| {
            assert_eq!(line, Some(1));
            problem
        })?;
        assert!(remarks.iter().all(|remark| remark.line == 1 && remark.topic.as_deref() == Some("a")), "{remarks:?}");
        Ok((plan::write::settings(&topics["a"].config), remarks.into_iter().map(|remark| remark.text).collect()))
    }

    #[test]
    fn values_may_contain_commas_and_harmless_settings_are_dropped() {
        let read = settings("remote.storage.enable=false,cleanup.policy=delete,compact,retention.ms=5");
        assert_eq!(read, Ok(("{ cleanup.policy = \"compact,delete\", retention.ms = 5 }".into(), vec![])));
        assert!(settings("retention.ms=soon").expect_err("a refusal").message.starts_with("`retention.ms`"));
    }

    #[test]
    fn a_setting_that_is_not_applied_gets_a_warning() {
        let (_, warnings) = settings("remote.storage.enable=true").expect("a topic");
        assert_eq!(warnings, ["`remote.storage.enable` of `a` is not applied, and may change the result"]);
    }
}
