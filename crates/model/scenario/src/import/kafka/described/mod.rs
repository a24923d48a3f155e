//! Generates a scenario for an existing cluster from the output of `kafka-topics --describe`.

mod lines;
mod topics;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use plan::settings::Scope;
use plan::tables::kafka::topic::is_internal;
use plan::write::{settings, text};
use plan::{Config, OFFSETS_TOPIC, Problem, Value, limits};

use self::topics::{no_topics, read};
use crate::Scenario;

pub use self::topics::{DescribedTopic, Remark};

/// The maximum number of topics that get a producer and a consumer. The others stay idle.
const MAX_ACTIVE_TOPICS: usize = 8;
/// The longest topic name from which service names are derived.
const MAX_STEM_LENGTH: usize = 90;

/// A scenario with the topics that `kafka-topics --describe` printed, a service for some of them, and random faults.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DescribedCluster {
    /// The text of the scenario.
    pub scenario: String,
    /// Warnings about missing or ignored parts of the description. The scenario repeats them as comments.
    pub warnings: Vec<String>,
}

impl DescribedCluster {
    /// Parses a description and generates a scenario called `name`.
    ///
    /// # Errors
    /// If `described` has no topic, a field cannot be parsed, a topic has a setting that Kafka would reject, or the
    /// cluster exceeds the limits of a scenario.
    pub fn read(name: &str, described: &str) -> Result<DescribedCluster, Problem> {
        let mut remarks = Vec::new();
        let topics = DescribedCluster::topics(described, &mut remarks).map_err(|(line, problem)| match line {
            Some(line) => problem.map_message(|message| format!("line {line}: {message}")),
            None => problem,
        })?;
        DescribedCluster::from_topics(name, &topics, remarks.into_iter().map(|remark| remark.text).collect())
    }

    /// Parses a description, and returns its topics by name. Adds warnings about its missing or ignored parts.
    ///
    /// # Errors
    /// If there is no topic, a field cannot be parsed, or a topic has a setting that Kafka would reject. Includes the line, from 1.
    pub fn topics(
        described: &str,
        remarks: &mut Vec<Remark>,
    ) -> Result<BTreeMap<String, DescribedTopic>, (Option<usize>, Problem)> {
        read(described, remarks)
    }

    /// Generates a scenario called `name` with these topics.
    ///
    /// # Errors
    /// If all topics are internal, or the cluster exceeds the limits of a scenario.
    pub fn from_topics(
        name: &str,
        topics: &BTreeMap<String, DescribedTopic>,
        warnings: Vec<String>,
    ) -> Result<DescribedCluster, Problem> {
        let scenario = write(name, topics, &warnings)?;
        if let Err(error) = Scenario::parse(name, &scenario, &Default::default()) {
            let first = &error.diagnostics[0];
            let message = format!("the generated scenario is invalid: {}", first.message);
            return Err(Problem {
                message,
                help: (!first.source.is_empty()).then(|| format!("the line would be: {}", first.source)),
            });
        }
        Ok(DescribedCluster { scenario, warnings })
    }
}

/// The scenario of [`DescribedCluster::read`], in which its warnings are comments.
///
/// # Errors
/// As [`DescribedCluster::read`].
pub fn scenario_of(name: &str, described: &str) -> Result<String, Problem> {
    DescribedCluster::read(name, described).map(|cluster| cluster.scenario)
}

/// The replicas of each partition, mapped through `scenario_ids`; `None` if no partition is listed. Unlisted partitions
/// are assigned round-robin.
fn assignment(topic: &DescribedTopic, scenario_ids: &BTreeMap<u32, usize>) -> Option<Vec<Vec<usize>>> {
    let replicas = |partition: u32| match topic.replicas.get(&partition) {
        Some(ids) => ids.iter().map(|id| scenario_ids[id]).collect(),
        None => (0..topic.replication).map(|replica| (partition as usize + replica) % scenario_ids.len() + 1).collect(),
    };
    (!topic.replicas.is_empty()).then(|| (0..topic.partitions).map(replicas).collect())
}

fn write(name: &str, topics: &BTreeMap<String, DescribedTopic>, warnings: &[String]) -> Result<String, Problem> {
    let brokers: BTreeSet<u32> = topics.values().flat_map(|topic| topic.replicas.values().flatten().copied()).collect();
    let scenario_ids: BTreeMap<u32, usize> = brokers.iter().copied().zip(1..).collect();
    let max_replicas = topics.values().map(|topic| topic.replication).max().unwrap_or(1);
    let count = brokers.len().max(max_replicas);
    if count > limits::NODES as usize {
        return Err(Problem::new(format!("the cluster has {count} brokers, and the limit is {}", limits::NODES)));
    }
    let mut config = Config::new(Scope::Cluster);
    if count < 3 && !topics.contains_key(OFFSETS_TOPIC) {
        config.set("offsets.topic.replication.factor", Value::Integer(count as i64));
    }
    let user_topics = || topics.iter().filter(|(name, _)| !is_internal(name));
    if user_topics().next().is_none() {
        return Err(no_topics());
    }

    let mut out = String::from(HEAD);
    for warning in warnings {
        let _ = writeln!(out, "# Warning: {warning}.");
    }
    if !topics.contains_key(OFFSETS_TOPIC) {
        let _ = writeln!(out, "# `{OFFSETS_TOPIC}` was not described, so it is created as in a new cluster.");
    }
    let _ = write!(out, "schema = 1\nname   = {}\n{INTENT}\n\n[cluster]\n", text(name));
    let _ = write!(out, "brokers     = {count}");
    // Scenarios number brokers from 1, so list the mapping if the ids differ.
    if scenario_ids.iter().any(|(id, number)| usize::try_from(*id) != Ok(*number)) {
        let named: Vec<String> = scenario_ids.iter().map(|(id, number)| format!("broker-{number} is {id}")).collect();
        let _ = write!(out, "    # {}", named.join(", "));
    }
    let _ = writeln!(out, "\ncontrollers = 3    # or zookeepers = 3");
    if !config.is_empty() {
        let _ = writeln!(out, "config      = {}", settings(&config));
    }
    for (name, topic) in user_topics().chain(topics.iter().filter(|(name, _)| is_internal(name))) {
        let assignment = assignment(topic, &scenario_ids);
        let min_replicas = assignment.iter().flatten().map(Vec::len).min().unwrap_or(topic.replication);
        let _ = write!(out, "\n[[topic]]\nname        = {}\n", text(name));
        let _ = write!(out, "partitions  = {}\nreplication = {min_replicas}\n", topic.partitions);
        if let Some(assignment) = assignment {
            let _ = writeln!(out, "assignment  = {assignment:?}");
        }
        if !topic.config.is_empty() {
            let _ = writeln!(out, "config      = {}", settings(&topic.config));
        }
    }
    // The topics of tools, such as Kafka Connect, come last.
    let mut active_topics: Vec<&String> = user_topics().map(|(name, _)| name).collect();
    active_topics.sort_by_key(|name| name.starts_with('_') || name.starts_with("connect-"));
    let idle = active_topics.len().saturating_sub(MAX_ACTIVE_TOPICS);
    if idle > 0 {
        let _ =
            write!(out, "\n# No one uses {idle} of these topics: services for those that matter to you belong here.\n");
    }
    for (number, name) in (1..).zip(active_topics.into_iter().take(MAX_ACTIVE_TOPICS)) {
        let topic = text(name);
        // Kafka allows longer topic names than a service may have.
        let stem = if name.len() <= MAX_STEM_LENGTH { name.clone() } else { format!("topic{number}") };
        let _ = write!(out, "\n[[producer]]\nname   = \"{stem}-writer\"\ntopic  = {topic}\n{PRODUCER}");
        let _ = write!(
            out,
            "\n[[consumer]]\nname   = \"{stem}-reader\"\ngroup  = \"{stem}-readers\"\ntopics = [{topic}]\n{CONSUMER}"
        );
    }
    out.push_str(TAIL);
    let mut ignored = Vec::new();
    for (name, topic) in topics {
        ignored.extend(topic.ignored.iter().map(|setting| format!("{setting} (topic {name})")));
    }
    if !ignored.is_empty() {
        let _ = writeln!(out, "ignored_settings = {}", plan::write::string_array(&ignored));
    }
    Ok(out)
}

const HEAD: &str = "\
# Topics as `kafka-topics --describe` printed them. The services are made up: change them to what yours do.
#
# One run:     odradek run THIS-FILE --properties server.properties
# Many seeds:  odradek sweep THIS-FILE --seeds 0..200 --properties server.properties
# Any word:    odradek explain WORD

";
const INTENT: &str = "intent = \"No acknowledged record is lost or left unread while machines of this cluster fail.\"";
const PRODUCER: &str = "rate   = \"20/s\"\nkeys   = 16\nvalue  = \"100B\"\nconfig = { acks = \"all\" }\n";
const CONSUMER: &str = "config = { auto.offset.reset = \"earliest\" }\n";
const TAIL: &str = r#"
[phases]
warmup = "10s"                      # no faults yet
chaos  = "60s"
settle = "50s"                      # all is healed at its start

[chaos]                             # each seed draws its own faults
kinds    = "1..4"
gap      = "exp(5s)"
max_down = { brokers = 1, controllers = 1 }

[expect]
always = ["default"]                # every oracle
allow  = ["duplicate/forgotten"]    # a leader that restarts remembers only the last batch of each producer
"#;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_under_reassignment_keeps_its_original_replicas() {
        let moving = "Topic: a PartitionCount: 2 ReplicationFactor: 2\n Topic: a Partition: 0 Replicas: 1,2\n\
                      Topic: a Partition: 1 Replicas: 3,2,1 Isr: 2,1 Adding Replicas: 3 Removing Replicas: 1\n";
        let text = scenario_of("a", moving).expect("a topic");
        assert!(text.contains("replication = 2\nassignment  = [[1, 2], [2, 1]]\n"), "{text}");
        let uneven =
            scenario_of("a", &moving.replace(" Adding Replicas: 3 Removing Replicas: 1", "")).expect("a topic");
        assert!(uneven.contains("replication = 2\nassignment  = [[1, 2], [3, 2, 1]]\n"), "{uneven}");
    }

    #[test]
    fn a_description_without_user_topics_is_rejected() {
        assert!(scenario_of("a", "").is_err());
        assert!(scenario_of("a", "Topic: __consumer_offsets\tPartitionCount: 1\tReplicationFactor: 1").is_err());
    }
}
