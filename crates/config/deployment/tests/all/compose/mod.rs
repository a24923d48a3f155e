//! Tests of reading compose files.

mod activemq;
mod cases;
mod commands;
mod edits;
mod evidence;
mod growth;
mod images;
mod project;
mod rabbitmq;
mod storage;

use std::collections::BTreeMap;

use odradek_deployment::kafka::Node;
use odradek_deployment::{Deployment, Edit, Message, Options};

use crate::editing::apply_if_automatic;
use crate::support::{kafka, to_inputs, try_read};

const MIN_ISR: &str = "min.insync.replicas";
const OFFSETS: &str = "offsets.topic.replication.factor";
/// Three brokers with volumes, and one ZooKeeper server without any.
const ZOOKEEPER_CLUSTER: &str = r#"services:
  zk:
    image: confluentinc/cp-zookeeper:7.6.0
    environment: { ZOOKEEPER_CLIENT_PORT: 2181 }
  k1:
    image: confluentinc/cp-kafka:7.6.0
    volumes: ["./k1:/var/lib/kafka/data"]
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zk:2181
  k2:
    image: confluentinc/cp-kafka:7.6.0
    volumes: ["./k2:/var/lib/kafka/data"]
    environment:
      KAFKA_BROKER_ID: 2
      KAFKA_ZOOKEEPER_CONNECT: zk:2181
  k3:
    image: confluentinc/cp-kafka:7.6.0
    volumes: ["./k3:/var/lib/kafka/data"]
    environment:
      KAFKA_BROKER_ID: 3
      KAFKA_ZOOKEEPER_CONNECT: zk:2181
"#;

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

/// Applies edits to `c.yml` and the files that it refers to. Returns the changed texts and what is then read, or `None`
/// if a person has to make an edit.
#[track_caller]
fn apply(
    text: &str,
    others: &[(&str, &str)],
    edits: impl Fn(&Deployment) -> Vec<Edit>,
) -> Option<(String, Deployment)> {
    let (texts, deployment) = apply_if_automatic(&[("c.yml", text)], others, edits)?;
    Some((texts.concat(), deployment))
}

/// Reads the files of a folder.
fn try_folder(files: &[(&str, &str)]) -> Result<Deployment, Message> {
    odradek_deployment::read(&to_inputs(files, true), &BTreeMap::new(), &Options::default())
}

#[track_caller]
fn assert_refused(text: &str, others: &[(&str, &str)], expected: &str) {
    let error = try_compose(text, others).unwrap_err().to_string();
    assert!(error.contains(expected), "{error}");
}
