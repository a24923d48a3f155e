//! Writes the steps that bring a change of settings or replicas to a running cluster.

use deployment::kafka::{Cluster, Node, Topic};
use deployment::{Edit, EditKind};

use crate::Rollout;
use crate::kafka::effective::{self, MIN_ISR, is_at_least};
use crate::kafka::text::{count, names};

pub(super) const DEPLOY: &str = "Deploy the edited files.";
pub(super) const BOOTSTRAP: &str = "--bootstrap-server HOST:9092";
/// The way to a cluster that is created from the edited files.
pub(super) const MIGRATION: &str = "To migrate, create a new cluster from the edited files, copy the topics and the \
                                    groups' offsets with MirrorMaker 2, and then move the clients.";

/// The steps that come first, and then the deployment of the edited files. In place, if no step comes first.
pub(super) fn deploy_after(steps: impl IntoIterator<Item = String>) -> Rollout {
    let mut steps: Vec<String> = steps.into_iter().collect();
    if steps.is_empty() {
        return Rollout::InPlace;
    }
    steps.push(DEPLOY.to_owned());
    Rollout::Procedure { steps }
}

/// The step that keeps the data of `nodes` when `edits` of their settings are deployed, which replaces each container.
pub(super) fn before_restart<'a>(mut nodes: impl Iterator<Item = &'a Node>, edits: &[Edit]) -> Option<String> {
    let restarts = edits.iter().any(|edit| edit.kind != EditKind::Command);
    nodes.find_map(|node| crate::storage::step_before_deployment(node.storage.value, "")).filter(|_| restarts)
}

/// The option with which the tools reach the cluster. Before Kafka 2.6, some of them need ZooKeeper.
fn connection(cluster: &Cluster) -> &'static str {
    if is_at_least(cluster, [2, 6]) { BOOTSTRAP } else { "--zookeeper HOST:2181" }
}

/// The steps that give the existing partitions of `topics` more replicas. No setting does that.
pub(super) fn add_replicas(cluster: &Cluster, topics: &str, replicas: u32) -> Vec<String> {
    let goal = format!("{}, beginning with its present ones", count(replicas, "replica"));
    reassign(cluster, topics, &goal, replicas)
}

/// The steps that give each partition of `topics` the replicas that `goal` describes.
pub(super) fn reassign(cluster: &Cluster, topics: &str, goal: &str, replicas: u32) -> Vec<String> {
    let connection = connection(cluster);
    let ids = (1..=replicas).map(|id| id.to_string()).collect::<Vec<_>>().join(",");
    let example = format!(r#"{{"version":1,"partitions":[{{"topic":"NAME","partition":0,"replicas":[{ids}]}}]}}"#);
    let tool = format!("kafka-reassign-partitions {connection} --reassignment-json-file plan.json");
    vec![
        format!("List the replicas of {topics} with `kafka-topics {connection} --describe`."),
        format!("Write a plan.json that gives each of these partitions {goal}, such as `{example}`."),
        format!("Start the reassignment with `{tool} --execute --throttle 50000000`."),
        format!("Repeat `{tool} --verify` until all partitions are complete, which also removes the throttle."),
    ]
}

/// The step that changes topics that exist, unless deploying `edits` does so. A command or a chart's job that creates a
/// topic leaves an existing one as it is.
pub(super) fn alter_topics(
    cluster: &Cluster,
    topics: &[&Topic],
    edits: &[Edit],
    name: &str,
    value: &str,
) -> Option<String> {
    let is_terraform = |edit: &Edit| [".tf", ".tfvars"].iter().any(|end| edit.location.file.ends_with(end));
    let alters = |edit: &Edit| edit.kind == EditKind::Command || is_terraform(edit) || effective::is_strimzi(cluster);
    if !edits.is_empty() && edits.iter().all(alters) {
        return None;
    }
    let (subject, topic) = match topics {
        [only] => (only.name.clone(), only.name.as_str()),
        _ => (format!("each of {}", names(topics)), "NAME"),
    };
    let command = alter_topic(cluster, topic, name, value);
    Some(format!("Unless an operator applies the files to existing topics, change {subject} with `{command}`."))
}

/// The command that changes a setting of a topic.
pub(in crate::kafka) fn alter_topic(cluster: &Cluster, topic: &str, name: &str, value: &str) -> String {
    let connection = connection(cluster);
    format!("kafka-configs {connection} --alter --entity-type topics --entity-name {topic} --add-config {name}={value}")
}

/// The step that changes the brokers' minimum ISR if `edits` do not. With eligible leader replicas (KIP-966), the
/// controller copies its first value to a cluster-wide setting, which overrides the files. Strimzi changes that setting.
pub(super) fn cluster_wide_min_isr(cluster: &Cluster, edits: &[Edit], value: &str) -> Option<String> {
    let is_dynamic = !edits.is_empty() && edits.iter().all(|edit| edit.kind == EditKind::Command);
    (effective::has_elr(cluster) && !is_dynamic && !effective::is_strimzi(cluster)).then(|| {
        format!(
            "Run `kafka-configs {BOOTSTRAP} --alter --entity-type brokers --entity-default --add-config \
             {MIN_ISR}={value}`, because with eligible leader replicas, the default since Kafka 4.1, the cluster keeps \
             its first value whatever the files say."
        )
    })
}
