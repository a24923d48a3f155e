//! A broker carries out what the metadata log says, in its order. One that is behind acts on old metadata.

use std::rc::Rc;

use sorted::{Map, Set};
use trace::{EventId, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::image::{Image, Subject};
use super::member::Member;
use super::publish::show;
use super::stopped;
use crate::Flaw;
use crate::fatal::FatalError;
use crate::metadata::store::Owner;
use crate::partitions::assignment::Assignment;
use crate::partitions::cleaner::start_cleaner;
use crate::util::TOPIC_RESOURCE;

/// Applies what is committed, for as long as the broker runs.
pub async fn run_applier(member: Rc<Member>) {
    let (mut image, mut applied, mut begun) = (Image::default(), 0, false);
    let loaded: Set<Partition> = member.applier.partitions.all().iter().map(|replica| replica.partition).collect();
    // A snapshot on the disk may be old: as in Kafka, nothing is applied before a leader has confirmed some of the log.
    while !member.journal.has_committed_since_start() {
        member.journal.changed().await;
    }
    if stopped::delete(&member.local.host.disk()).await.is_err() {
        return FatalError::MetadataLogDirFailed.exit(&member.local.host, member.journal.cause());
    }
    loop {
        let cause = member.journal.cause();
        let mut changed: Map<Partition, Uuid> = Map::new();
        while applied < member.journal.committed() {
            let (records, end) = member.journal.news(&image, applied);
            for (_, record) in records {
                let subject = image.apply(&record);
                show(&image, &subject, Some(member.local.id), &member.view);
                take(&member, &image, subject, &mut changed, cause);
            }
            applied = end.max(applied + 1);
        }
        if !begun && applied > 0 {
            begun = true;
            remove_strays(&member, &image, cause);
            if member.local.flaws.has(Flaw::StrayOfRecreatedTopic) {
                let is_there = |partition: &Partition| member.applier.partitions.get(*partition).is_some();
                changed.retain(|partition, _| !loaded.contains(partition) || is_there(partition));
            }
        }
        // Before a partition of the same name is created again.
        if member.applier.partitions.delete_stopped_logs().await.is_err() {
            member.applier.partitions.halt(cause);
        }
        for (partition, topic) in std::mem::take(&mut changed) {
            assign(&member, &image, partition, topic, cause).await;
        }
        start_cleaner(&member.applier.partitions);
        member.journal.compact(&image, applied).await;
        if applied - 1 > member.applied.replace(applied - 1) {
            member.view.announce(cause);
        }
        if applied >= member.journal.committed() {
            member.journal.changed().await;
        }
    }
}

/// What a record asks for at once; partitions are gathered, since only their last state counts.
fn take(member: &Member, image: &Image, subject: Subject, changed: &mut Map<Partition, Uuid>, cause: EventId) {
    match subject {
        Subject::Partition(topic, partition) => {
            changed.insert(partition, topic);
        }
        Subject::Gone(topic, partitions) => {
            for partition in &partitions {
                changed.remove(partition);
                // A broker that starts reads of old deletions, while its disk has the next topic of that name.
                let replica = member.applier.partitions.get(*partition);
                if let Some(replica) = replica.filter(|replica| replica.topic_id.get() == topic) {
                    // A failing disk has ended the broker already.
                    let _ = member.applier.stop_replica(&replica, true, cause);
                }
            }
            member.applier.on_partitions_deleted(partitions, cause);
        }
        Subject::Settings(TOPIC_RESOURCE, topic) => {
            let own = image.own_settings(Owner::Topic(&topic));
            let parsed = member.view.parse(&own);
            member.view.set_own_settings(&topic, own);
            member.applier.apply_topic_settings(&topic, parsed, cause);
        }
        Subject::Settings(..) => {
            for of in [Owner::Brokers, Owner::Broker(member.local.id)] {
                member.applier.apply_broker_settings(of, image.own_settings(of), cause);
            }
        }
        Subject::Quotas => member.view.set_quotas(image.quotas.clone()),
        // What the log says that this broker leads holds from its registration on.
        Subject::Broker(broker) if broker == member.local.id => {
            for (id, topic) in &image.topics {
                let led = topic.partitions.iter().filter(|(_, stored)| stored.leader == broker);
                changed.extend(led.map(|(index, _)| (Partition { topic: topic.name, index: *index }, *id)));
            }
        }
        Subject::Broker(_) | Subject::Nothing => {}
    }
}

/// Replicas on the disk of topics that were deleted while the broker was away.
fn remove_strays(member: &Member, image: &Image, cause: EventId) {
    for replica in member.applier.partitions.all() {
        let topic = replica.topic_id.get();
        let stored = image.partition(topic, replica.partition.index);
        if stored.is_none_or(|stored| !stored.placement.replicas.contains(&member.local.id)) {
            let _ = member.applier.stop_replica(&replica, true, cause);
        }
    }
}

/// Leads or follows a partition as the image says, and begins with an empty log if the partition is new here.
///
/// A broker follows before it is registered, but it leads nothing: the log may mean the process before it, whose disk may have been another.
async fn assign(member: &Member, image: &Image, partition: Partition, topic: Uuid, cause: EventId) {
    let Some(stored) = image.partition(topic, partition.index) else { return };
    let this = member.local.id;
    let is_registered = || image.brokers.get(&this).is_some_and(|it| it.incarnation == member.incarnation);
    let partitions = &member.applier.partitions;
    if !stored.placement.replicas.contains(&this) {
        // It was moved to other brokers. A failing disk has ended the broker already.
        let moved = partitions.get(partition).filter(|replica| replica.topic_id.get() == topic);
        let _ = moved.map(|replica| member.applier.stop_replica(&replica, true, cause));
        return;
    }
    if stored.leader == this && !is_registered() {
        return;
    }
    // What was there before this broker served is not new to it.
    let is_lost = partitions.detect_offline(partition, member.ready.get() && stored.partition_epoch == 0);
    if is_lost != stored.lost.contains(&this) {
        member.correct_whereabouts(topic, partition.index, is_lost);
    }
    if is_lost {
        return;
    }
    let settings = member.view.topic_settings(partition.topic.as_str());
    let Ok(replica) = partitions.get_or_create(partition, topic, settings).await else { return partitions.halt(cause) };
    let by = Assignment {
        controller_epoch: member.journal.ask(quorum::Replica::epoch),
        leader: stored.leader,
        leader_epoch: stored.leader_epoch,
        isr: stored.isr.clone(),
        partition_epoch: stored.partition_epoch,
        replicas: stored.placement.replicas.clone(),
    };
    // Without a new leader epoch only the ISR may be another.
    if member.applier.apply_assignment(&replica, topic, &by, cause) == Err(ErrorCode::StaleControllerEpoch) {
        partitions.on_metadata_isr(&replica, &by, cause);
    }
}
