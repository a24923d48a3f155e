//! Reads `[[topic]]`.

use std::collections::BTreeSet;

use plan::tables::kafka::topic::keys;
use plan::{Machines, Problem, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC, Topic, limits};

use crate::read::reader::Reader;
use crate::table::Table;

pub(crate) fn topics(reader: &mut Reader, root: &mut Table<'_>, cluster: &Machines) -> Vec<Topic> {
    let mut topics: Vec<Topic> = Vec::new();
    for mut table in root.tables("topic", &mut reader.report) {
        let topic = topic(reader, &mut table, cluster);
        if let Some(name) = table.given(keys::NAME, &topic.name) {
            reader.report.check(name.span, reader.names.dialect.check_destination_name(&name.value));
            if reader.names.topics.insert(name.value.clone(), topic.partitions).is_some() {
                reader.report.error(name.span, Problem::new(format!("duplicate topic `{}`", name.value)));
            }
            topics.push(topic);
        }
        table.finish(&mut reader.report);
    }
    topics
}

fn topic(reader: &mut Reader, table: &mut Table<'_>, cluster: &Machines) -> Topic {
    let mut topic: Topic = reader.section(table);
    let name = &topic.name;
    let report = &mut reader.report;
    let default = |setting: &str| u32::try_from(cluster.config.integer(setting)).unwrap_or(u32::MAX);
    let is_given = table.gives(keys::PARTITIONS);
    let partitions = if is_given { topic.partitions } else { default("num.partitions") };
    let max =
        if plan::tables::kafka::topic::is_internal(name) { limits::INTERNAL_PARTITIONS } else { limits::PARTITIONS };
    if !(1..=max).contains(&partitions) {
        let origin = if is_given { String::new() } else { format!(", and num.partitions makes it {partitions}") };
        report.error(
            table.value_span(keys::PARTITIONS),
            Problem::new(format!("`partitions` must be from 1 to {max}{origin}")),
        );
    }
    // The error is reported; a valid number avoids further errors about each selector.
    let partitions = partitions.clamp(1, max);
    let replication =
        if table.gives(keys::REPLICATION) { topic.replication } else { default("default.replication.factor") };
    let span = table.value_span(keys::REPLICATION);
    if replication == 0 {
        report.error(span, Problem::new("`replication` must be at least 1"));
    }
    if replication > cluster.brokers {
        let message = format!("replication {replication} is above the number of brokers, {}", cluster.brokers);
        report.error(span, Problem::with_help(message, "every replica needs a broker of its own"));
    }
    if let Some(assignment) = &topic.assignment {
        report.check(
            table.value_span(keys::ASSIGNMENT),
            check_assignment(assignment, partitions, replication, cluster.brokers),
        );
    }
    let config = &mut topic.config;
    if name == TRANSACTIONS_TOPIC && !config.gives("min.insync.replicas") {
        config.set("min.insync.replicas", cluster.config.value("transaction.state.log.min.isr"));
    }
    if name == SHARE_STATE_TOPIC && !config.gives("min.insync.replicas") {
        config.set("min.insync.replicas", cluster.config.value("share.coordinator.state.topic.min.isr"));
    }
    reader.record_config_locations(&format!("topic.{name}"), table, keys::CONFIG, config);
    Topic { partitions, replication, ..topic }
}

fn check_assignment(assignment: &[Vec<u32>], partitions: u32, replication: u32, brokers: u32) -> Result<(), Problem> {
    if assignment.len() != partitions as usize {
        let message = format!("the assignment has {} partitions, the topic {partitions}", assignment.len());
        return Err(Problem::new(message));
    }
    for (partition, replicas) in assignment.iter().enumerate() {
        let distinct: BTreeSet<u32> = replicas.iter().copied().collect();
        if replicas.len() < replication as usize || distinct.len() != replicas.len() {
            return Err(Problem::new(format!("partition {partition} needs {replication} different replicas")));
        }
        if let Some(id) = replicas.iter().find(|id| **id == 0 || **id > brokers) {
            return Err(Problem::new(format!("unknown broker {id}: ids are 1 to {brokers}")));
        }
    }
    if let Some(fewest) = assignment.iter().map(Vec::len).min().filter(|fewest| *fewest != replication as usize) {
        let message =
            format!("the assignment gives each partition at least {fewest} replicas, and replication is {replication}");
        return Err(Problem::with_help(message, format!("write replication = {fewest}")));
    }
    Ok(())
}
