//! Tests of reading compose files.

mod cases;
mod commands;
mod images;
mod project;
mod storage;

use odradek_deployment::kafka::Node;
use odradek_deployment::{Deployment, Message, Options};

use crate::support::{kafka, try_read};

const MIN_ISR: &str = "min.insync.replicas";
const OFFSETS: &str = "offsets.topic.replication.factor";

/// A file with one combined node. `rest` begins in line 6, inside `environment`.
fn single(image: &str, rest: &str) -> String {
    format!(
        "services:\n  kafka:\n    image: {image}\n    environment:\n      KAFKA_PROCESS_ROLES: broker,controller\n{rest}\n"
    )
}

/// As [`single`], with Apache's image.
fn apache(rest: &str) -> String {
    single("apache/kafka:4.0.0", rest)
}

fn try_compose(text: &str, others: &[(&str, &str)]) -> Result<Deployment, Message> {
    try_read(&[("c.yml", text)], others, &Options::default())
}

fn compose(text: &str, others: &[(&str, &str)]) -> Deployment {
    try_compose(text, others).unwrap_or_else(|error| panic!("{error}"))
}

fn first(deployment: &Deployment) -> &Node {
    kafka(deployment).nodes.iter().find(|node| node.role.is_broker()).unwrap()
}

fn names(deployment: &Deployment) -> Vec<&str> {
    kafka(deployment).nodes.iter().map(|node| node.name.as_str()).collect()
}

/// The edit that gives a setting the value 9, as `FILE:LINE TEXT`.
fn edit(node: &Node, setting: &str) -> String {
    let edit = node.settings.edit(setting, "9").unwrap();
    format!("{} {}", edit.location, edit.text)
}

/// Each topic as `NAME PARTITIONSxREPLICAS`.
fn topics(deployment: &Deployment) -> Vec<String> {
    let topics = kafka(deployment).topics.iter();
    let mut topics: Vec<_> =
        topics.map(|it| format!("{} {}x{}", it.name, it.partitions.value, it.replication.value)).collect();
    topics.sort();
    topics
}

fn lines(messages: &[Message]) -> Vec<usize> {
    messages.iter().map(|message| message.location.line).collect()
}

#[track_caller]
fn assert_refused(text: &str, others: &[(&str, &str)], expected: &str) {
    let error = try_compose(text, others).unwrap_err().to_string();
    assert!(error.contains(expected), "{error}");
}
