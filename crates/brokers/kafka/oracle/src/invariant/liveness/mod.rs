//! `liveness` (O20): checks that the cluster recovers and makes progress.
//!
//! - Within a bound after healing, every partition has a leader and all its live replicas in the ISR.
//! - When the clients stop, that still holds, every send has an outcome, every producer has made progress (see
//!   `progress`), and no consumer lags.
//! - The group of a program has committed its records (see `programs`).
//! - No reader is stuck on a record on which it fails (see `stuck`).
//! - A share group has finished its records (see `shares`).
//! - Every partition can be read to its end.
//! - No broker exits by itself after healing.
//! - Every rebalance completes (see `rebalance` and `convergence`).
//! - Before healing, a partition works as soon as its prerequisites are met (see `outage`).
//! - While a fault lasts, the cluster routes around it within the time that its settings allow (see `deadlines`).
//!
//! Sources: the liveness properties of Vanlightly/kafka-tlaplus; KAFKA-13091, KAFKA-12890, KAFKA-9839, KAFKA-10706,
//! KAFKA-3924.
//! Legal:
//! - a replica whose broker stays down;
//! - records that were pending when their producer's process died;
//! - partitions of a topic that was deleted and not recreated, and records with sequence numbers for a deleted topic;
//! - a broker that exits during a fault, on request, or because it cannot reach a controller to register with;
//! - with a live core, partitions that provably cannot recover (see `exemption`), or only too late (see `obstacles`);
//! - with a live core, clients that get metadata from no broker of the core (see `stale_metadata`);
//! - lag on a partition that provably has no owner (see `unassigned`).
//!
//! A partition that recovers and becomes unhealthy again is checked only when the clients stop.
//! Not checked: hanging transactions (see `last-stable-offset`); other delayed operations past their deadline; on
//! Apache Kafka's own processes, `outage`, `deadlines`, `rebalance` and `shares`, which need decisions in their memory.

pub(super) mod obstacles;
mod programs;
mod shares;
pub(super) mod stale_metadata;
pub(crate) mod stuck;

use judge::{Context, Findings, LivenessExemption, Traffic, ViolationDraft};
use plan::{FaultType, OracleId};
use sorted::{Map, Set};
use trace::{BrokerList, Event, EventId, EventKind, Name, Partition, Phase, StopReason};

use self::obstacles::Obstacles;
use self::stale_metadata::MetadataSources;
use super::convergence::Convergence;
use super::deadlines::Deadlines;
use super::exemption::prove_unrecoverable;
use super::outage::Outages;
use super::progress::Progress;
use super::rebalance::Rebalances;
use super::stale_sequence::is_blocked_by_stale_sequence;
use super::unassigned::UnassignedPartitions;
use crate::fold::{PartitionFold, World};
use crate::judge::{EventContext, FinalContext, Oracle};
use crate::records::{Outcome, Record, Records};

/// A send that is pending for less than this at the end is reported as still in progress, in nanoseconds.
const IN_PROGRESS_THRESHOLD: u64 = 1_000_000_000;
/// A lagging reader that polled or processed a new record this shortly before the end is slow rather than stuck, in nanoseconds.
const STILL_READING_THRESHOLD: u64 = 2_000_000_000;

/// The signature of lag on a partition that a restarted static leader never assigns.
const MISSED_BY_STATIC_LEADER: &str = "lag/static-leader-restarted";

#[derive(Default)]
pub(crate) struct Liveness {
    /// Partitions that were healthy once since settle began.
    recovered: Set<Partition>,
    deadline_passed: bool,
    concluded: bool,
    controller: Option<Name>,
    /// The last `FatalError` with its name and message.
    fatal: Option<(EventId, Name, Box<str>)>,
    /// Partitions that provably cannot recover.
    excused: Set<Partition>,
    /// The events that requested a broker's shutdown, which may finish after healing.
    shutdown_requests: Set<EventId>,
    /// `log-dir-error` faults. When one ends, the broker restarts to use its log directory again.
    log_dir_faults: Set<Name>,
    /// The brokers that `remove-broker` has stopped for ever.
    removed: Set<Name>,
    outages: Outages,
    deadlines: Deadlines,
    progress: Progress,
    rebalances: Rebalances,
    convergence: Convergence,
    unassigned: UnassignedPartitions,
    metadata_sources: MetadataSources,
    obstacles: Obstacles,
}

impl Oracle for Liveness {
    /// Any event can be the first after a deadline.
    fn subscribes_to(&self, _: Traffic) -> bool {
        true
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        if !ctx.world.is_original {
            self.outages.observe(ctx.range, (ctx.world, ctx.records), ctx.context, findings);
        } else if let EventKind::ProduceRefused { .. } = event.kind {
            self.outages.overtaken.observe(event);
        }
        self.deadlines.check_if_due(ctx, findings);
        self.progress.observe(ctx.range);
        if ctx.context.core.is_some() && ctx.world.settle_at.is_some() && event.at >= self.obstacles.next_check {
            self.obstacles.check(ctx.world, ctx.context, self.controller, event.at);
        }
        let deadline = |settle: u64| settle.saturating_add(ctx.context.bounds.liveness());
        let is_due = !self.deadline_passed && ctx.world.settle_at.is_some_and(|settle| event.at >= deadline(settle));
        if is_due || Traffic::of(&event.kind).is_none() {
            self.observe_rare(ctx, is_due, findings);
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        self.rebalances.conclude(&ctx.end.event(), ctx.context, findings);
        if ctx.world.settle_at.is_some() {
            self.conclude(ctx.world, ctx.records, ctx.context, &ctx.end.event(), findings);
        }
        for read in &ctx.end.reads {
            findings.count_check();
            if let Some(error) = &read.error
                && !self.try_excuse(ctx.world, ctx.context, read.partition, findings)
            {
                let summary = format!("{} cannot be read to its end: {error}", read.partition);
                let draft = ViolationDraft::at_end(ctx.end, Some(read.partition), "unreadable", summary);
                findings.raise(draft);
            }
        }
    }
}

impl Liveness {
    /// Handles an event that is not traffic, or the first event after the recovery deadline.
    #[inline(never)]
    fn observe_rare(&mut self, ctx: &EventContext, is_due: bool, findings: &mut Findings) {
        let event = ctx.event;
        if !ctx.world.is_original {
            self.rebalances.observe(event, ctx.context, findings);
        }
        self.deadlines.observe(ctx);
        self.unassigned.observe(event);
        self.metadata_sources.observe(ctx);
        self.convergence.observe(event);
        if let EventKind::FaultBegan { kind, target, .. } = event.kind
            && FaultType::parse(kind.as_str()) == Some(FaultType::RemoveBroker)
        {
            self.removed.extend(target.nodes());
        }
        match event.kind {
            EventKind::ControllerElected { .. } => self.controller = Some(event.node),
            EventKind::FaultBegan { kind, .. }
                if matches!(
                    FaultType::parse(kind.as_str()),
                    Some(FaultType::Shutdown | FaultType::RollingRestart | FaultType::RemoveBroker)
                ) =>
            {
                self.shutdown_requests.insert(event.id);
            }
            EventKind::FaultBegan { fault, kind, .. }
                if matches!(
                    FaultType::parse(kind.as_str()),
                    Some(FaultType::LogDirError | FaultType::DiskError | FaultType::FullDisk)
                ) =>
            {
                self.log_dir_faults.insert(fault);
            }
            EventKind::FaultEnded { fault } if self.log_dir_faults.contains(&fault) => {
                self.shutdown_requests.insert(event.id);
            }
            EventKind::FatalError { .. } if self.shutdown_requests.contains(&event.cause) => {
                self.shutdown_requests.insert(event.id);
            }
            EventKind::FatalError { error, ref message } => self.fatal = Some((event.id, error, message.clone())),
            EventKind::ControllerResigned { .. } if self.controller == Some(event.node) => self.controller = None,
            _ => {}
        }
        if ctx.world.settle_at.is_none() {
            return;
        }
        let has_exited = matches!(event.kind, EventKind::NodeStopped { reason: StopReason::Exit });
        let is_broker = || ctx.world.node(event.node).is_some_and(|node| node.broker.is_some());
        let is_healed = || ctx.context.core.as_ref().is_none_or(|core| core.contains(&event.node));
        if has_exited
            && !ctx.world.is_original
            && is_broker()
            && is_healed()
            && !self.shutdown_requests.contains(&event.cause)
            && !self.cannot_reach_controller(ctx)
        {
            let fatal = self.fatal.as_ref().filter(|(id, ..)| *id == event.cause);
            let reason = fatal.map_or(String::new(), |(.., message)| format!(": {message}"));
            let summary =
                format!("{} ended by itself, although {} is healed{reason}", event.node, ctx.context.healed_label());
            let is_duplicate = fatal.is_some_and(|(_, error, _)| error.as_str() == "duplicate-log-dirs");
            let mut partitions = ctx.world.current().map(|(_, fold)| fold.partition);
            let stray = partitions.find(|partition| is_duplicate && ctx.world.has_stray_log(event.node, *partition));
            findings.raise(ViolationDraft::at(event, stray, "halted", summary));
        }
        if !self.deadline_passed {
            // A state lasts until the event that changes it, so checking just before each change covers every state.
            if let (Some(index), true) = (ctx.partition_index, changes_health(&event.kind)) {
                let fold = &ctx.world.partitions[index];
                if health_problem(ctx.world, ctx.context, fold).is_none() {
                    self.recovered.insert(fold.partition);
                }
            }
            if is_due {
                self.check_deadline(ctx.world, ctx.context, event, findings);
            }
        }
        if matches!(event.kind, EventKind::PhaseBegan { phase: Phase::Verify }) {
            self.conclude(ctx.world, ctx.records, ctx.context, event, findings);
        }
    }

    /// Whether a broker may exit because it cannot register: a remaining fault affects the active controller or the
    /// link to it.
    fn cannot_reach_controller(&self, ctx: &EventContext) -> bool {
        let (world, node) = (ctx.world, ctx.event.node);
        let is_registered = world.node(node).is_some_and(|node| node.registered);
        let out_of_reach =
            |controller| world.faults.affects_link(node, controller) || world.faults.affects_node(controller);
        ctx.context.kraft && !is_registered && self.controller.is_some_and(out_of_reach)
    }
}

/// Reports the original's brokers that are down at the end after an exit. An original does not say why it exits, so an
/// exit from which it recovers is not reported.
fn check_exits(world: &World, context: &Context, removed: &Set<Name>, event: &Event, findings: &mut Findings) {
    for name in world.broker_names().filter(|name| context.core.as_ref().is_none_or(|core| core.contains(name))) {
        if removed.contains(&name) {
            continue;
        }
        if world.node(name).is_some_and(|node| !node.alive && node.last_stop == Some(StopReason::Exit)) {
            let summary = format!("{name} ended by itself and is down, although {} is healed", context.healed_label());
            findings.raise(ViolationDraft::at(event, None, "halted", summary).about(name));
        }
    }
}

fn changes_health(kind: &EventKind) -> bool {
    matches!(kind, EventKind::LeadershipDecided { .. } | EventKind::IsrChanged { .. } | EventKind::BecameLeader { .. })
}

/// The existing partitions of the scenario's topics, including those added during the run.
fn expected_partitions(world: &World, context: &Context) -> Set<Partition> {
    let declared = context.topics.iter();
    let declared = declared.flat_map(|(topic, spec)| (0..spec.partitions).map(|index| (*topic, index)));
    let mut all: Set<Partition> = declared.map(|(topic, index)| Partition { topic, index }).collect();
    all.extend(world.current().map(|(_, fold)| fold.partition).filter(|p| context.topics.contains_key(&p.topic)));
    all.retain(|partition| !world.is_deleted(*partition));
    all
}

/// The signature and description of a partition's problem; `None` if it is healthy.
fn health_problem(world: &World, context: &Context, fold: &PartitionFold) -> Option<(&'static str, String)> {
    let Some(decision) = &fold.decided else {
        return Some(("leaderless", "has no leader: none was ever decided".to_owned()));
    };
    if decision.leader <= 0 || !world.broker(decision.leader).is_some_and(|node| node.alive) {
        return Some(("leaderless", format!("has no leader (stored: {}, ISR {})", decision.leader, decision.isr)));
    }
    let is_leading = fold
        .replica(decision.leader)
        .is_some_and(|leader| leader.role.is_leader() && leader.role.epoch() == decision.epoch);
    if !is_leading {
        let detail =
            format!("is led by broker {} in epoch {}, which does not know it", decision.leader, decision.epoch);
        return Some(("leader-unaware", detail));
    }
    let is_healed = |id: i32| {
        let Some(core) = &context.core else { return true };
        world.broker_name(id).is_some_and(|name| core.contains(&name))
    };
    let alive = |id: &i32| is_healed(*id) && world.broker(*id).is_some_and(|node| node.alive);
    let live = BrokerList::new(fold.assigned.iter().filter(alive));
    let is_isr_complete = live.iter().all(|id| decision.isr.contains(id));
    (!is_isr_complete).then(|| ("isr-incomplete", format!("has the ISR {}, and alive are {live}", decision.isr)))
}

impl Liveness {
    /// Whether `partition` is deleted, or provably cannot recover. Records the proof for the report.
    fn try_excuse(&mut self, world: &World, context: &Context, partition: Partition, findings: &mut Findings) -> bool {
        if self.excused.contains(&partition) || world.is_deleted(partition) {
            return true;
        }
        let (Some(core), Some(fold)) = (&context.core, world.partition(partition)) else { return false };
        let min_insync = min_insync(context, fold);
        let Some(proof) = prove_unrecoverable((world, context.kraft), core, self.controller, min_insync, fold) else {
            return false;
        };
        self.excused.insert(partition);
        let proof = format!("{partition} cannot recover: {proof}");
        findings.stats.exemptions.push(LivenessExemption { partition, group: None, proof });
        true
    }

    /// Whether the partition provably has no owner in the consumer's group, or the consumer cannot learn its leader.
    /// Always false if the scenario names `liveness`.
    fn try_excuse_lag(
        &self,
        world: &World,
        context: &Context,
        consumer: Name,
        fold: &PartitionFold,
        findings: &mut Findings,
    ) -> bool {
        let partition = fold.partition;
        let group = context.clients.get(&consumer).and_then(|spec| spec.group);
        let proof = group.and_then(|group| self.unassigned.prove_unassigned(group, partition, fold.recreated));
        let proof = proof.or_else(|| self.metadata_sources.prove_stale(world, context, consumer));
        let end = world.settle_at.unwrap_or(0).saturating_add(context.bounds.settle_ns);
        let client = (consumer, world.timing.readers.get(&consumer));
        let proof = proof.or_else(|| Some(self.obstacles.prove_unusable(client, end, |it| it == partition)?.1));
        let Some(proof) = proof.filter(|_| !context.is_requested(OracleId::Liveness.slug())) else { return false };
        findings.stats.exemptions.push(LivenessExemption { partition, group: Some(group.unwrap_or(consumer)), proof });
        true
    }

    fn check_deadline(&mut self, world: &World, context: &Context, event: &Event, findings: &mut Findings) {
        self.deadline_passed = true;
        for partition in expected_partitions(world, context) {
            findings.count_check();
            let problem = match world.partition(partition) {
                None => Some(("leaderless", "was never created".to_owned())),
                Some(fold) => health_problem(world, context, fold),
            };
            let problem = problem.filter(|_| !self.recovered.contains(&partition));
            if problem.is_some() && self.try_excuse(world, context, partition, findings) {
                continue;
            }
            if let Some((kind, detail)) = problem {
                // A run with `ends_early` may end before the deadline.
                let elapsed = event.at.saturating_sub(world.settle_at.unwrap_or(0));
                let seconds = context.bounds.liveness().min(elapsed) / 1_000_000_000;
                let summary = format!("{partition} {detail}, {seconds} s after {} was healed", context.healed_label());
                findings.raise(ViolationDraft::at(event, Some(partition), kind, summary));
            } else {
                self.recovered.insert(partition);
            }
        }
    }

    /// Runs the checks that apply once the clients have stopped.
    fn conclude(
        &mut self,
        world: &World,
        records: &Records,
        context: &Context,
        event: &Event,
        findings: &mut Findings,
    ) {
        if std::mem::replace(&mut self.concluded, true) {
            return;
        }
        self.convergence.conclude(world, context, event, findings);
        if world.is_original {
            check_exits(world, context, &self.removed, event, findings);
        }
        if !self.deadline_passed {
            self.check_deadline(world, context, event, findings);
        } else {
            for partition in expected_partitions(world, context) {
                let fold = world.partition(partition).filter(|_| self.recovered.contains(&partition));
                if let Some((kind, detail)) = fold.and_then(|fold| health_problem(world, context, fold))
                    && !self.try_excuse(world, context, partition, findings)
                {
                    let summary = format!("{partition} recovered, but at the end it {detail}");
                    let draft = ViolationDraft::at(event, Some(partition), format!("relapsed/{kind}"), summary);
                    findings.raise(draft);
                }
            }
        }
        self.check_outcomes(world, records, context, event, findings);
        let excuses = (&self.metadata_sources, &self.obstacles, &self.outages.overtaken);
        self.progress.conclude((world, records), context, event, excuses, findings);
        let stuck = stuck::check(world, records, context, event, findings);
        // The record on which a reader is stuck explains its lag.
        let is_stuck = |member: &Name| stuck.contains(&records.group_of(*member).unwrap_or(*member));
        for (reader, topics) in readers(context).into_iter().filter(|(members, _)| !members.iter().any(is_stuck)) {
            self.check_lag(world, records, context, event, (reader, topics), findings);
        }
        if !world.is_original {
            self.check_share_groups((world, records), context, event, findings);
        }
        for reading in records.programs.readings(context) {
            self.check_commits((world, records), context, event, &reading, findings);
        }
    }

    /// Whether a producer's pending records for a partition are excused, or are reported under their cause.
    fn explain_pending(
        &mut self,
        (world, records): (&World, &Records),
        context: &Context,
        event: &Event,
        (producer, partition): (Name, Partition),
        findings: &mut Findings,
    ) -> bool {
        if is_blocked_by_stale_sequence(world, records, (producer, partition), event.at)
            || self.try_excuse(world, context, partition, findings)
        {
            return true;
        }
        let client = (producer, world.timing.writers.get(&producer));
        if let Some((_, proof)) = self.obstacles.prove_unusable(client, event.at, |it| it == partition) {
            findings.stats.exemptions.push(LivenessExemption { partition, group: Some(producer), proof });
            return true;
        }
        self.outages.overtaken.report((world, records), context, event, (producer, partition), findings)
    }

    fn check_outcomes(
        &mut self,
        world: &World,
        records: &Records,
        context: &Context,
        event: &Event,
        findings: &mut Findings,
    ) {
        records.senders.values().for_each(|sender| findings.count_checks(sender.sent));
        // A program may write until the very end.
        let waiting = records.senders.iter().filter(|(name, it)| it.pending > 0 && !context.programs.contains(name));
        for (name, sender) in waiting {
            let mut blocked: Map<Partition, bool> = Map::new();
            let mut unresolved: Vec<(u64, &Record)> = Vec::new();
            let is_pending = |record: &Record| record.outcome == Outcome::Pending && record.sent > sender.last_stop();
            for (sequence, record) in sender.records.iter().filter(|(_, record)| is_pending(record)) {
                let partition = records.partition(record.partition);
                let is_blocked = *blocked.entry(partition).or_insert_with(|| {
                    self.explain_pending((world, records), context, event, (*name, partition), findings)
                });
                if !is_blocked {
                    unresolved.push((sequence, record));
                }
            }
            if let Some((sequence, record)) = unresolved.first() {
                let partition = records.partition(record.partition);
                let (more, sent) = (unresolved.len() - 1, record.sent_at as f64 / 1e9);
                let summary = match event.at.saturating_sub(record.sent_at) {
                    IN_PROGRESS_THRESHOLD.. => format!(
                        "{name} never learned what became of its record {sequence} to {partition} and {more} more; sent at {sent:.3} s"
                    ),
                    _ => format!(
                        "{name} was still at work when the run ended, and waited for its record {sequence} to {partition} and {more} more; \
                         sent at {sent:.3} s"
                    ),
                };
                let is_recent = event.at.saturating_sub(record.sent_at) < IN_PROGRESS_THRESHOLD;
                let kind = if is_recent { "unresolved-sends/still-sending" } else { "unresolved-sends" };
                let draft = ViolationDraft::at(event, Some(partition), kind, summary);
                findings.raise(draft.about(*name).with_evidence([record.sent]).with_count(unresolved.len() as u64));
            }
        }
    }

    fn check_lag(
        &mut self,
        world: &World,
        records: &Records,
        context: &Context,
        event: &Event,
        (members, topics): (Vec<Name>, Vec<Name>),
        findings: &mut Findings,
    ) {
        let running = members.iter().find(|name| world.node(**name).is_some_and(|node| node.alive));
        let Some(live_member) = running.or_else(|| members.iter().find(|name| world.node(**name).is_none())) else {
            return;
        };
        let reader_name = context.clients.get(live_member).and_then(|spec| spec.group).unwrap_or(*live_member);
        let is_recent = |at: u64| event.at.saturating_sub(at) < STILL_READING_THRESHOLD;
        // One poll can bring many seconds of work.
        let is_processing =
            records.readers.iter().any(|it| it.name == reader_name && it.processed_at.is_some_and(is_recent));
        for (_, fold) in world.current().filter(|(_, fold)| topics.contains(&fold.partition.topic)) {
            let Some(leader) = fold.leader() else { continue };
            findings.count_check();
            // `unseen` reports the records that wait for a retry.
            if records.group_of(*live_member).is_some_and(|group| records.awaits_retry(group, fold.partition)) {
                continue;
            }
            let index = records.partitions.get_index_of(&fold.partition).map(|index| index as u32);
            let positions = members.iter().filter_map(|name| records.positions.get(&(*name, index?)));
            // A reader that keeps its position in a deleted topic has nothing to fetch at the end of the new log. `unseen`
            // reports the records that it passes over.
            if fold.recreated.is_some() && positions.clone().any(|position| position.next == leader.hw) {
                continue;
            }
            // Any other position in a deleted topic does not apply to the recreated one.
            let positions = positions.filter(|position| fold.recreated < Some(position.event));
            let advanced_at = positions.clone().filter_map(|position| position.advanced_at).max();
            let is_reading = advanced_at.is_some_and(is_recent) || is_processing;
            let position = positions.map(|position| position.next).max().unwrap_or(leader.log.start);
            let reader = context.clients.get(live_member);
            if leader
                .log
                .range(position, leader.hw)
                .iter()
                .any(|batch| world.is_delivered_to(fold.partition, batch, reader))
                && !self.try_excuse(world, context, fold.partition, findings)
                && !self.try_excuse_lag(world, context, *live_member, fold, findings)
            {
                let named = running.map_or_else(|| format!("{reader_name}, of which no member runs,"), Name::to_string);
                let summary = format!(
                    "{}: {named} stands at offset {position}, and the high watermark is {}",
                    fold.partition, leader.hw
                );
                let group = reader.and_then(|spec| spec.group);
                let is_missed = group.is_some_and(|it| self.unassigned.is_missed_by_static_leader(it, fold.partition));
                let (kind, summary) = match is_reading {
                    _ if is_missed => (
                        MISSED_BY_STATIC_LEADER,
                        summary
                            + "; the group's leader, a static member, was restarted and never noticed this new partition",
                    ),
                    true => (
                        "lag/still-reading",
                        summary + ": it is still reading, so it is too slow for its input or needs a longer `settle`",
                    ),
                    false => ("lag", summary),
                };
                if is_missed && findings.allows(kind) {
                    // `unseen` would report the same records.
                    let (partition, proof) = (fold.partition, summary.clone());
                    findings.stats.exemptions.push(LivenessExemption { partition, group, proof });
                }
                findings.raise(ViolationDraft::at(event, Some(fold.partition), kind, summary).about(*live_member));
            }
        }
    }
}

fn min_insync(context: &Context, fold: &PartitionFold) -> i32 {
    context.topics.get(&fold.partition.topic).map_or(1, |spec| spec.min_insync)
}

/// The members and topics of each group, and of each consumer without one. Programs are left out.
fn readers(context: &Context) -> Vec<(Vec<Name>, Vec<Name>)> {
    let mut readers: Vec<(Name, Vec<Name>, Vec<Name>)> = Vec::new();
    for (client, spec) in context.clients.iter().filter(|(_, spec)| !spec.topics.is_empty()) {
        let name = spec.group.unwrap_or(*client);
        match readers.iter_mut().find(|(known, ..)| *known == name) {
            Some((_, members, _)) => members.push(*client),
            None => readers.push((name, vec![*client], spec.topics.clone())),
        }
    }
    readers.retain(|(name, ..)| !context.is_program_reader(*name));
    readers.into_iter().map(|(_, members, topics)| (members, topics)).collect()
}

#[cfg(test)]
mod tests;
