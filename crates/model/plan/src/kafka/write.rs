//! Serializes the topics, services and groups of a plan for Kafka as TOML.

use crate::failures::Source;
use crate::write::{Writer, quoted, string_array, text};
use crate::{ClientLibrary, Cluster, Commit, CommitOffset, Config, Consumer, Output, Plan};

pub(super) fn cluster_keys(out: &mut Writer, plan: &Plan) {
    let metadata_nodes = plan.cluster.metadata_nodes();
    match plan.cluster.combined {
        true => out.key(metadata_nodes.group, text(Cluster::COMBINED)),
        false => out.key(metadata_nodes.group, metadata_nodes.count),
    }
}

pub(super) fn deployment(out: &mut Writer, plan: &Plan) {
    topics(out, plan);
    clients(out, plan);
    groups(out, plan);
}

fn topics(out: &mut Writer, plan: &Plan) {
    for topic in &plan.topics {
        out.header("[[topic]]");
        out.key("name", text(&topic.name));
        out.key("partitions", topic.partitions);
        out.key("replication", topic.replication);
        if let Some(assignment) = &topic.assignment {
            out.key("assignment", format!("{assignment:?}"));
        }
        out.config(&topic.config);
    }
}

fn clients(out: &mut Writer, plan: &Plan) {
    for producer in &plan.producers {
        out.header("[[producer]]");
        out.key("name", text(&producer.name));
        out.key("count", producer.count);
        match &producer.direct {
            Some(consumer) => out.key("direct", text(consumer)),
            None if producer.topic.is_empty() => {}
            None => out.key("topic", text(&producer.topic)),
        }
        if let Some(program) = plan.program(&producer.name) {
            out.program(program);
            continue;
        }
        out.workload(producer, plan.inputs.get(&producer.name));
        crate::bursts::write(out, plan.bursts_of(&producer.name));
        out.optional("timestamp_age", plan.timestamp_ages.get(&producer.name).map(quoted));
        out.optional("delay", plan.producer_delays.get(&producer.name).map(quoted));
        out.optional("tombstones", plan.tombstones.get(&producer.name).map(quoted));
        if let Some(transactions) = producer.transactions {
            out.key("transaction", transactions.records);
            out.key("aborts", quoted(transactions.aborted));
        }
        if producer.resends {
            out.key("resends", true);
        }
        library(out, &producer.config);
        out.config(&producer.config);
    }
    for consumer in plan.consumers.iter().filter(|consumer| consumer.output.is_none()) {
        out.header("[[consumer]]");
        out.key("name", text(&consumer.name));
        out.key("count", consumer.count);
        let options = plan.options_of(&consumer.name);
        out.optional(if options.is_share { "share_group" } else { "group" }, consumer.group.as_deref().map(text));
        out.optional("regex", options.regex.as_deref().map(text));
        match &consumer.pattern {
            Some(pattern) => out.key("pattern", text(pattern)),
            None if consumer.topics.is_empty() || options.regex.is_some() => {}
            None => out.key("topics", string_array(&consumer.topics)),
        }
        if let Some(program) = plan.program(&consumer.name) {
            out.program(program);
            continue;
        }
        out.key("process", quoted(consumer.process));
        let commit = Commit::NAMES.iter().find(|(_, commit)| *commit == consumer.commit);
        out.key("commit", quoted(commit.expect("every mode has a name").0));
        if options.commit_offset != CommitOffset::default() {
            out.key("commit_offset", text(options.commit_offset.name()));
        }
        out.optional("renew_every", options.renew_every.map(quoted));
        if let Some(policy) = plan.failure_policies.get(&consumer.name) {
            out.failure_policy(policy, Source::Topics);
        }
        if let Some(restart) = consumer.restart {
            out.key("restart", quoted(restart));
        }
        library(out, &consumer.config);
        out.config(&consumer.config);
    }
    for consumer in &plan.consumers {
        if let Some(output) = &consumer.output {
            processor(out, plan, consumer, output);
        }
    }
}

fn groups(out: &mut Writer, plan: &Plan) {
    for group in &plan.groups {
        out.header("[[group]]");
        out.key("name", text(&group.name));
        out.config(&group.config);
    }
}

fn processor(out: &mut Writer, plan: &Plan, processor: &Consumer, output: &Output) {
    out.header("[[processor]]");
    out.key("name", text(&processor.name));
    out.key("count", processor.count);
    if let Some(group) = &processor.group {
        out.key("group", text(group));
    }
    out.key("from", string_array(&processor.topics));
    out.key("to", text(&output.to));
    if let Some(program) = plan.program(&processor.name) {
        return out.program(program);
    }
    out.key("exactly_once", output.exactly_once);
    out.key("process", quoted(processor.process));
    if let Some(policy) = plan.failure_policies.get(&processor.name) {
        out.failure_policy(policy, Source::Topics);
    }
    out.key("restart", quoted(processor.restart.unwrap_or(Consumer::RESTART)));
    library(out, &processor.config);
    out.settings("consumer", &processor.config);
    out.settings("producer", &output.config);
}

fn library(out: &mut Writer, config: &Config) {
    if config.library() != ClientLibrary::default() {
        out.key("client", text(config.library().name()));
    }
}
