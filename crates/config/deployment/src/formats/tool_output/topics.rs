//! Reads the output of `kafka-topics --describe`.

use scenario::{DescribedTopic, described_topics};

use super::{alter_command, topic_selector};
use crate::kafka::PartTopic;
use crate::{EditKind, EditSite, Input, Message, Origin, Settings, Sourced};

/// Whether a text has the summary of a topic, one of its partitions, or a table of them.
pub(super) fn is_description(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    let has_all = |labels: &[&str]| lower.lines().any(|line| labels.iter().all(|label| line.contains(label)));
    has_all(&["topic:", "partitioncount:"])
        || has_all(&["topic:", "partition:", "replicas:"])
        || (lower.contains("topic:") && has_all(&["partition", "|", "replicas"]))
}

/// Reads `text`, whose lines are those of `input`.
pub(super) fn read(input: &Input, text: &str, warnings: &mut Vec<Message>) -> Result<Vec<PartTopic>, Message> {
    let mut remarks = Vec::new();
    let described = described_topics(text, &mut remarks).map_err(|(line, problem)| Message {
        help: problem.help,
        ..Message::new(input.at(line.unwrap_or(1)), problem.message)
    })?;
    for remark in remarks {
        let topic = remark.topic.and_then(|name| described.get(&name));
        let warning = Message::new(input.at(remark.line), remark.text);
        // The names are known only by topic, so each remark on a topic carries all of them.
        match topic.filter(|topic| !topic.ignored.is_empty()) {
            Some(topic) => warnings.push(warning.ignoring(&topic.ignored.join(", "))),
            None => warnings.push(warning),
        }
    }
    let mut topics: Vec<PartTopic> = described.into_iter().map(|(name, it)| topic(input, name, &it)).collect();
    topics.sort_by_key(|topic| topic.location.line);
    Ok(topics)
}

fn topic(input: &Input, name: String, described: &DescribedTopic) -> PartTopic {
    let location = input.at(described.line);
    let origin = Origin::Line(location.clone());
    let count = |value, kind, template| {
        Some(Sourced { value, origin: origin.clone(), site: Some(EditSite::new(location.clone(), kind, template)) })
    };
    let alter = format!("kafka-topics --bootstrap-server HOST:9092 --alter --topic {name} --partitions {{value}}");
    let reassign = format!("give each partition of {name} {{value}} replicas with kafka-reassign-partitions");
    let partitions = count(described.partitions, EditKind::Command, alter);
    let replication = count(u32::try_from(described.replication).unwrap_or(u32::MAX), EditKind::Instruction, reassign);

    let entry = |(name, value): (&str, &plan::Value)| {
        (name.to_owned(), Sourced { value: value.to_string(), origin: origin.clone(), site: None })
    };
    let site = Some(alter_command(location.clone(), &topic_selector(&name)));
    let settings = Settings { entries: described.config.given().map(entry).collect(), site };
    let is_complete = described.replicas.len() == described.partitions as usize;
    let assignment = described.replicas.values().filter(|_| is_complete).cloned().collect();
    PartTopic { name, location, partitions, replication, assignment, settings }
}
