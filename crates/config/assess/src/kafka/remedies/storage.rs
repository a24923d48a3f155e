//! Remedies for storage that does not outlive its node.

use deployment::kafka::{Cluster, Node, Storage};

use super::draft::{Draft, by_hand};
use super::rollout::{self, BOOTSTRAP, MIGRATION};
use super::{Context, REPLICAS};
use crate::Rollout;
use crate::kafka::text::list;
use crate::subject::Remedy;

/// Whether a node's data is gone once the node is stopped to get a volume.
fn is_volatile(node: &Node) -> bool {
    matches!(node.storage.value, Storage::Pod | Storage::Memory)
}

/// For a failure that erases a pod or the memory, and keeps a container.
pub(super) fn volatile(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    context.cluster.nodes.iter().any(is_volatile).then(|| impermanent(context))?
}

pub(super) fn impermanent(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let all = &context.cluster.nodes;
    let nodes: Vec<&Node> = all.iter().filter(|node| node.storage.value != Storage::Persistent).collect();
    let first = nodes.first()?;
    let owners = list(&nodes.iter().map(|node| &node.name).collect::<Vec<_>>());
    let place = match first.storage.value {
        Storage::Memory => "in memory",
        Storage::Pod => "in storage that ends with the pod",
        Storage::AnonymousVolume => "in an anonymous volume, which `docker compose down` loses",
        Storage::Container | Storage::Persistent => "in the container, without a volume",
    };
    let edits = nodes.iter().filter_map(|Node { storage, origin, .. }| match &storage.site {
        Some(site) => Some(site.edit("", "")),
        None => by_hand([&storage.origin, origin], "keep the node's data on a persistent volume".to_owned()),
    });
    Draft::new(context, "storage", &first.storage.origin)
        .change(format!("persistent storage for {owners}"), edits, |cluster| {
            cluster.nodes.iter_mut().for_each(|node| node.storage.value = Storage::Persistent);
        })
        .finish(
            replace_storage(context.cluster, &nodes),
            format!("The data of {owners} is {place}"),
            "kafka.log:type=Log,name=LogEndOffset,topic=*,partition=* falls after a restart",
        )
}

/// Deploying the change starts `nodes` with empty disks.
fn replace_storage(cluster: &Cluster, nodes: &[&Node]) -> Rollout {
    if nodes.iter().any(|node| is_volatile(node) && node.role.stores_metadata()) {
        let reason = format!(
            "The change restarts the nodes that hold the cluster's metadata with empty disks, which can erase all \
             topics. Neither Strimzi nor a StatefulSet can change the type of its storage. {MIGRATION}"
        );
        return Rollout::NewCluster { reason };
    }
    let mut steps = Vec::new();
    if nodes.iter().any(|node| is_volatile(node)) {
        steps.push(
            "Add as many brokers with persistent storage, in a new pool or StatefulSet: the present ones cannot change \
             their storage and keep their data."
                .to_owned(),
        );
        let goal = "replicas only on the new brokers";
        steps.extend(rollout::reassign(cluster, "all topics, including the internal ones,", goal, REPLICAS));
        steps.push("Remove the old brokers.".to_owned());
    }
    if !nodes.iter().all(|node| is_volatile(node)) {
        steps.extend([
            "Stop one node with `docker compose stop SERVICE`. Do not run `down` or `up` yet, which discard its data."
                .to_owned(),
            "Save each of its data directories with `docker compose cp -a SERVICE:DIRECTORY BACKUP`.".to_owned(),
            "Create its new container from the edited files with `docker compose up --no-start --no-deps SERVICE`, and \
             copy the data into the new volume with `docker compose cp -a BACKUP/. SERVICE:NEW_DIRECTORY`."
                .to_owned(),
            format!(
                "Start the node, wait until `kafka-topics {BOOTSTRAP} --describe --under-replicated-partitions` lists \
                 nothing, and go on with the next."
            ),
        ]);
    }
    Rollout::Procedure { steps }
}
