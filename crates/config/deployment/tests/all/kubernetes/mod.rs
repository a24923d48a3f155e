//! Tests of reading plain workloads of Kubernetes.

mod changes;
mod clusters;
mod other_brokers;
mod scripts;
mod settings;

use odradek_deployment::{Deployment, Edit, Message, Options, kafka};

use crate::editing::apply_if_automatic;
use crate::support::{self, try_read};

const MIN_ISR: &str = "min.insync.replicas";
const ZOOKEEPER: &str = "{name: KAFKA_ZOOKEEPER_CONNECT, value: 'zk:2181'}";
const CLAIM: &str = "  volumeClaimTemplates: [{metadata: {name: data}}]\n";

/// A StatefulSet with one container, whose keys begin in line 10. `rest` is added below the list of containers.
fn workload(name: &str, replicas: u32, image: &str, keys: &str, rest: &str) -> String {
    let keys: String = keys.lines().flat_map(|line| ["        ", line, "\n"]).collect();
    format!(
        "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: {name}}}\nspec:\n  replicas: {replicas}\n  template:\n    \
         spec:\n      containers:\n      - image: {image}\n{keys}{rest}"
    )
}

/// Two brokers of Confluent's image, whose command is a script that begins in line 15.
fn scripted(script: &str) -> String {
    let script: String = script.lines().flat_map(|line| ["  ", line, "\n"]).collect();
    let keys = format!("env: [{ZOOKEEPER}]\ncommand:\n- sh\n- -c\n- |\n{script}");
    workload("bus", 2, "confluentinc/cp-kafka:7.5.0", &keys, "")
}

/// A ConfigMap with files, of which the first begins in line 6.
fn config_map(name: &str, files: &[(&str, &str)]) -> String {
    let mut text = format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}}}\ndata:\n");
    for (name, content) in files {
        text += &format!("  {name}: |\n");
        text.extend(content.lines().flat_map(|line| ["    ", line, "\n"]));
    }
    text + "---\n"
}

fn read(text: &str) -> Deployment {
    support::read(&[("k.yaml", text)])
}

fn nodes(text: &str) -> Vec<kafka::Node> {
    support::kafka(&read(text)).nodes.clone()
}

/// The value of a setting on the first node, with its line, which is 0 for a default.
fn setting(text: &str, name: &str) -> Option<(String, usize)> {
    let entry = nodes(text)[0].settings.get(name)?.clone();
    Some((entry.value, entry.origin.location().map_or(0, |location| location.line)))
}

#[track_caller]
fn assert_refused(text: &str, expected: &str) {
    let error = try_read(&[("k.yaml", text)], &[], &Options::default()).map(drop).unwrap_err().to_string();
    assert!(error.contains(expected), "{error}");
}

#[track_caller]
fn assert_mentions(messages: &[Message], expected: &str) {
    assert!(messages.iter().any(|message| message.text.contains(expected)), "{messages:?}");
}

/// The text after the edits of a deployment; `None` if they are made by hand.
pub fn edited(text: &str, edits: impl Fn(&Deployment) -> Vec<Edit>) -> Option<String> {
    apply_if_automatic(&[("k.yaml", text)], &[], edits)?.0.into_iter().next()
}
