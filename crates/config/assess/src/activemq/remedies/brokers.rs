//! Proposes changes of the brokers' number and disks.

use deployment::activemq::Cluster;
use deployment::kafka::Storage;
use deployment::{Edit, EditKind};

use crate::activemq::describe::storage;
use crate::subject::Remedy;
use crate::{Change, Rollout};

/// A second broker needs a machine and a shared file system, so no edit of these files is enough.
pub(super) fn standby(cluster: &Cluster) -> Option<Remedy<Cluster>> {
    let location = cluster.brokers.origin.location().cloned();
    let instruction = "run a second broker whose persistenceAdapter has the same shared directory or database";
    let edit = location.clone().map(|location| Edit::new(location, EditKind::Instruction, instruction));
    let steps = [
        "Provide a file system that both machines mount and whose locks work, such as NFSv4, or use one database.",
        "Give all clients both addresses: failover:(tcp://FIRST:61616,tcp://SECOND:61616).",
        "Stop the broker with `activemq stop`, copy its KahaDB directory to that file system, and name the copy as the \
         `directory` of both brokers.",
        "Start both brokers. The second one logs that the lock is held, and waits.",
    ];
    (cluster.brokers.value == 1).then(|| Remedy {
        id: "no-standby".into(),
        member_ids: Vec::new(),
        rule: "no-standby",
        title: "The broker has no standby".into(),
        rollout: Rollout::Procedure { steps: steps.map(Into::into).into() },
        location,
        changes: vec![Change { summary: "a standby on the same store".into(), edits: Vec::from_iter(edit) }],
        caveat: Some(
            "If a standby exists already, name its files too; an activemq.xml that is assessed alone shows one by a \
             <locker>. If a supervisor restarts the broker soon enough, accept this finding."
                .into(),
        ),
        metric: "fewer than 2 brokers report the attribute Slave".into(),
        is_optional: false,
        apply: Box::new(|cluster: &mut Cluster| cluster.brokers.value = 2),
    })
}

pub(super) fn volume(cluster: &Cluster) -> Remedy<Cluster> {
    let edit = cluster.storage.site.as_ref().map(|site| site.edit("", ""));
    let steps = [
        "Stop the producers, and wait until QueueSize is 0 for every queue, and PendingQueueSize for every durable \
         subscription: the new volume is empty.",
        "Deploy the change, which replaces the container.",
        "Start the durable subscribers before the producers, since their subscriptions were in the old store.",
    ];
    Remedy {
        id: "storage".into(),
        member_ids: Vec::new(),
        rule: "storage",
        title: format!("The store is {}, which does not outlive the container", storage(cluster)),
        rollout: Rollout::Procedure { steps: steps.map(Into::into).into() },
        location: cluster.storage.origin.location().or(edit.as_ref().map(|edit| &edit.location)).cloned(),
        changes: vec![Change { summary: "a persistent volume for the store".into(), edits: Vec::from_iter(edit) }],
        caveat: None,
        metric: "TotalMessageCount falls to 0 when UptimeMillis does".into(),
        is_optional: false,
        apply: Box::new(|cluster: &mut Cluster| cluster.storage.value = Storage::Persistent),
    }
}
