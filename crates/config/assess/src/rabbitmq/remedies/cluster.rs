//! Proposes changes of the whole cluster.

use deployment::Sourced;
use deployment::kafka::Storage;
use deployment::rabbitmq::Cluster;

use super::{metrics, rollout};
use crate::queues::counted;
use crate::rabbitmq::storage;
use crate::subject::Remedy;
use crate::{Change, Rollout};

pub(super) fn three_nodes(cluster: &Cluster) -> Option<Remedy<Cluster>> {
    let nodes = &cluster.nodes;
    let join = match cluster.is_at_least(&[4, 1]) {
        true => "`rabbitmqctl join_cluster rabbit@OLD_NODE`",
        false => "`rabbitmqctl stop_app`, `reset`, `join_cluster rabbit@OLD_NODE` and `start_app`",
    };
    let steps = vec![
        "Start the new nodes one at a time with empty disks, the same version and the same Erlang cookie, while the old \
         ones run."
            .into(),
        format!(
            "Check that `rabbitmqctl cluster_status` lists them. If peer discovery has not joined one, run {join} on \
             it, and never on an old node, whose data that erases."
        ),
        "Existing quorum queues keep their members: run `rabbitmq-queues grow rabbit@NEW_NODE all` for each new node.".into(),
    ];
    let site_location = || nodes.site.as_ref().map(|site| &site.location);
    (nodes.value < 3).then(|| Remedy {
        id: "node-count".into(),
        member_ids: Vec::new(),
        rollout: Rollout::Procedure { steps },
        rule: "node-count",
        title: format!("The cluster has {}, so no majority is left when one fails", counted(nodes.value, "node")),
        location: nodes.origin.location().or_else(site_location).cloned(),
        changes: vec![Change {
            summary: "3 nodes".into(),
            edits: nodes.site.iter().map(|site| site.edit("nodes", "3")).collect(),
        }],
        caveat: Some("Clients need the addresses of all nodes, or a load balancer.".into()),
        metric: "count(rabbitmq_identity_info) < 3".into(),
        is_optional: false,
        apply: Box::new(|cluster: &mut Cluster| cluster.nodes.value = 3),
    })
}

pub(super) fn pause_minority(cluster: &Cluster) -> Option<Remedy<Cluster>> {
    const SETTING: &str = "cluster_partition_handling";
    const VALUE: &str = "pause_minority";
    let applies = cluster.is_before_4() && cluster.nodes.value > 2 && cluster.settings.value(SETTING) != Some(VALUE);
    let edit = cluster.settings.edit(SETTING, VALUE);
    applies.then(|| Remedy {
        id: "partition-handling".into(),
        member_ids: Vec::new(),
        rollout: rollout::by_restart(cluster, ""),
        rule: "partition-handling",
        title: "A node that is cut off keeps its clients".into(),
        location: edit.as_ref().map(|edit| edit.location.clone()),
        changes: vec![Change { summary: format!("{SETTING} = {VALUE} in rabbitmq.conf"), edits: Vec::from_iter(edit) }],
        caveat: Some("A node in a minority then closes its connections, so clients need the other addresses.".into()),
        metric: metrics::node_down(cluster),
        is_optional: false,
        apply: Box::new(|cluster: &mut Cluster| {
            let added = || Sourced::assumed(String::new(), "a fix sets it");
            cluster.settings.entries.entry(SETTING.into()).or_insert_with(added).value = VALUE.into();
        }),
    })
}

pub(super) fn persistent_storage(cluster: &Cluster) -> Remedy<Cluster> {
    let Sourced { value, origin, site } = &cluster.storage;
    let rollout = match value {
        Storage::Pod | Storage::Memory => Rollout::NewCluster {
            reason: "A node that is replaced loses its queues and messages. Kubernetes adds no volume claim to an \
                     existing StatefulSet, and the Cluster Operator refuses the change. Create a new cluster, import \
                     the result of `rabbitmqctl export_definitions`, and move the messages with shovels."
                .into(),
        },
        _ => Rollout::Procedure {
            steps: [
                "Save the definitions: `rabbitmqctl export_definitions FILE`.",
                "Stop the publishers, and let the consumers drain the queues, because a new volume starts empty. To \
                 keep messages instead, stop the containers without removing them, and copy the data of each into its \
                 volume with `docker cp -a`. The data is only found under the same node name and host name.",
                "Deploy the edited files.",
                "If the nodes started empty, run `rabbitmqctl import_definitions FILE`. Then start the clients.",
            ]
            .map(String::from)
            .into(),
        },
    };
    Remedy {
        id: "storage".into(),
        member_ids: Vec::new(),
        rollout,
        rule: "storage",
        title: format!("The data of the nodes is {}", storage::place(*value)),
        location: origin.location().or(site.as_ref().map(|site| &site.location)).cloned(),
        changes: vec![Change {
            summary: "persistent storage for all nodes".into(),
            edits: site.iter().map(|site| site.edit("", "")).collect(),
        }],
        caveat: None,
        metric: "sum(rabbitmq_queues) falls after a restart".into(),
        is_optional: false,
        apply: Box::new(|cluster: &mut Cluster| cluster.storage.value = Storage::Persistent),
    }
}
