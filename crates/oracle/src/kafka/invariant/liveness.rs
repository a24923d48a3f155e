//! O20: within a bound after everything is healed every partition has a leader and all its live replicas in the ISR; when the
//! clients stop, that still holds, every record got an outcome, every producer goes on (see `progress`) and no consumer lags; every
//! partition can be read; no broker ends by itself once everything is healed; and a group's rebalance ends (see `rebalance`). Before
//! that, a partition works as soon as it has what it needs (see `outage`).
//!
//! From: the liveness properties of Vanlightly/kafka-tlaplus; KAFKA-13091, KAFKA-12890, KAFKA-9839, KAFKA-10706, KAFKA-3924.
//! Legal: a replica whose broker is down for good; records that were pending when their producer's process died; partitions of a
//! topic that was deleted and not created again; records that a producer may have numbered for the former topic of that name; a
//! broker that ended while a fault had hold of it, that was asked to end, or that finds no controller to register with; where
//! only a core is healed, what provably cannot recover (see `excuse`); lag of a partition that provably has no owner (see
//! `withheld`).
//! Being unhealthy again after having recovered is only judged when the clients stop.
//! Not checked: transactions (last-stable-offset looks for those that never end), other delayed operations past their deadline.

use scenario::{FaultType, OracleId};
use sorted::{Map, Set};
use trace::{BrokerList, Event, EventId, EventKind, Name, Partition, Phase, StopReason};

use super::excuse::excuse;
use super::former::holds_up;
use super::outage::Outages;
use super::progress::Progress;
use super::rebalance::Rebalances;
use super::withheld::Withheld;
use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Moment, Oracle};
use crate::kafka::fold::{PartitionFold, World};
use crate::kafka::records::{Outcome, Record, Records};
use crate::traffic::Traffic;
use crate::{Context, Excuse};

/// A producer that has waited longer than this is no longer just at work, ns.
const AT_WORK: u64 = 1_000_000_000;

#[derive(Default)]
pub(crate) struct Liveness {
    /// Partitions that were healthy once since settle began.
    recovered: Set<Partition>,
    deadline_passed: bool,
    concluded: bool,
    controller: Option<Name>,
    /// The last `FatalError` with its message.
    fatal: Option<(EventId, Box<str>)>,
    /// Partitions that provably cannot recover.
    excused: Set<Partition>,
    /// The events that asked brokers to end: one may take until after all is healed.
    asked: Set<EventId>,
    /// Faults at whose end a broker restarts, to use its log directory again.
    directories: Set<Name>,
    outages: Outages,
    progress: Progress,
    rebalances: Rebalances,
    withheld: Withheld,
}

impl Oracle for Liveness {
    /// Its bounds are over whatever happens next.
    fn looks_at(&self, _: Traffic) -> bool {
        true
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        let event = moment.event;
        self.outages.observe(moment.range, (moment.world, moment.records), moment.context, findings);
        self.progress.observe(moment.range);
        let deadline = |settle: u64| settle.saturating_add(moment.context.bounds.liveness());
        let is_due = !self.deadline_passed && moment.world.settle_at.is_some_and(|settle| event.at >= deadline(settle));
        if is_due || Traffic::of(&event.kind).is_none() {
            self.observe_rare(moment, is_due, findings);
        }
    }

    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        self.rebalances.conclude(&ending.end.event(), ending.context, findings);
        if ending.world.settle_at.is_some() {
            self.conclude(ending.world, ending.records, ending.context, &ending.end.event(), findings);
        }
        for read in &ending.end.reads {
            findings.fact();
            if let Some(error) = &read.error
                && !self.excuses(ending.world, ending.context, read.partition, findings)
            {
                let summary = format!("{} cannot be read to its end: {error}", read.partition);
                findings.raise(Charge::late(ending.end, Some(read.partition), "unreadable", summary));
            }
        }
    }
}

impl Liveness {
    /// An event that is no traffic, or the first at the deadline for recovery.
    #[inline(never)]
    fn observe_rare(&mut self, moment: &Moment, is_due: bool, findings: &mut Findings) {
        let event = moment.event;
        self.rebalances.observe(event, moment.context, findings);
        self.withheld.observe(event);
        match event.kind {
            EventKind::ControllerElected { .. } => self.controller = Some(event.node),
            EventKind::FaultBegan { kind, .. }
                if matches!(FaultType::parse(kind.as_str()), Some(FaultType::Shutdown | FaultType::RollingRestart)) =>
            {
                self.asked.insert(event.id);
            }
            EventKind::FaultBegan { fault, kind, .. }
                if FaultType::parse(kind.as_str()) == Some(FaultType::LogDirError) =>
            {
                self.directories.insert(fault);
            }
            EventKind::FaultEnded { fault } if self.directories.contains(&fault) => {
                self.asked.insert(event.id);
            }
            EventKind::FatalError { .. } if self.asked.contains(&event.cause) => {
                self.asked.insert(event.id);
            }
            EventKind::FatalError { ref message, .. } => self.fatal = Some((event.id, message.clone())),
            EventKind::ControllerResigned { .. } if self.controller == Some(event.node) => self.controller = None,
            _ => {}
        }
        if moment.world.settle_at.is_none() {
            return;
        }
        let ended = matches!(event.kind, EventKind::NodeStopped { reason: StopReason::Exit });
        let is_broker = || moment.world.node(event.node).is_some_and(|node| node.broker.is_some());
        let healed = || moment.context.core.as_ref().is_none_or(|core| core.contains(&event.node));
        if ended && is_broker() && healed() && !self.asked.contains(&event.cause) && !self.finds_no_controller(moment) {
            let fatal = self.fatal.as_ref().filter(|(id, _)| *id == event.cause);
            let reason = fatal.map_or(String::new(), |(_, message)| format!(": {message}"));
            let summary = format!("{} ended by itself, although everything is healed{reason}", event.node);
            findings.raise(Charge::at(event, None, "halted", summary));
        }
        if !self.deadline_passed {
            // A state lasts until the event that changes it, so looking right before each change sees them all.
            if let (Some(place), true) = (moment.place, changes_health(&event.kind)) {
                let fold = &moment.world.partitions[place];
                if unhealthy(moment.world, moment.context, fold).is_none() {
                    self.recovered.insert(fold.partition);
                }
            }
            if is_due {
                self.pass_deadline(moment.world, moment.context, event, findings);
            }
        }
        if matches!(event.kind, EventKind::PhaseBegan { phase: Phase::Verify }) {
            self.conclude(moment.world, moment.records, moment.context, event, findings);
        }
    }

    /// Whether a broker may give up because a fault that stays keeps the active controller from it, or acts on that one: no one registers it.
    fn finds_no_controller(&self, moment: &Moment) -> bool {
        let (world, node) = (moment.world, moment.event.node);
        let is_registered = world.node(node).is_some_and(|node| node.registered);
        let out_of_reach = |controller| world.faults.part(node, controller) || world.faults.hit(controller);
        moment.context.kraft && !is_registered && self.controller.is_some_and(out_of_reach)
    }
}

fn changes_health(kind: &EventKind) -> bool {
    matches!(kind, EventKind::LeadershipDecided { .. } | EventKind::IsrChanged { .. } | EventKind::BecameLeader { .. })
}

/// The partitions the scenario promises, and those it added.
fn promised(world: &World, context: &Context) -> Set<Partition> {
    let declared = context.topics.iter();
    let declared = declared.flat_map(|(topic, facts)| (0..facts.partitions).map(|index| (*topic, index)));
    let mut all: Set<Partition> = declared.map(|(topic, index)| Partition { topic, index }).collect();
    all.extend(world.current().map(|(_, fold)| fold.partition).filter(|p| context.topics.contains_key(&p.topic)));
    all.retain(|partition| !world.is_deleted(*partition));
    all
}

/// What is wrong with a partition, if anything: kind and words.
fn unhealthy(world: &World, context: &Context, fold: &PartitionFold) -> Option<(&'static str, String)> {
    let Some(decision) = &fold.decided else {
        return Some(("leaderless", "has no leader: none was ever decided".to_owned()));
    };
    if decision.leader <= 0 || !world.broker(decision.leader).is_some_and(|node| node.alive) {
        return Some(("leaderless", format!("has no leader (stored: {}, ISR {})", decision.leader, decision.isr)));
    }
    let leads = fold
        .replica(decision.leader)
        .is_some_and(|leader| leader.role.leads() && leader.role.epoch() == decision.epoch);
    if !leads {
        let what = format!("is led by broker {} in epoch {}, which does not know it", decision.leader, decision.epoch);
        return Some(("leader-unaware", what));
    }
    let healed = |id: i32| {
        let Some(core) = &context.core else { return true };
        world.broker_name(id).is_some_and(|name| core.contains(&name))
    };
    let alive = |id: &i32| healed(*id) && world.broker(*id).is_some_and(|node| node.alive);
    let live = BrokerList::new(fold.assigned.iter().filter(alive));
    let full = live.iter().all(|id| decision.isr.contains(id));
    (!full).then(|| ("isr-incomplete", format!("has the ISR {}, and alive are {live}", decision.isr)))
}

impl Liveness {
    /// Whether `partition` is gone, or provably cannot recover; the proof is kept for the report.
    fn excuses(&mut self, world: &World, context: &Context, partition: Partition, findings: &mut Findings) -> bool {
        if self.excused.contains(&partition) || world.is_deleted(partition) {
            return true;
        }
        let (Some(core), Some(fold)) = (&context.core, world.partition(partition)) else { return false };
        let min_insync = min_insync(context, fold);
        let Some(proof) = excuse((world, context.kraft), core, self.controller, min_insync, fold) else { return false };
        self.excused.insert(partition);
        let proof = format!("{partition} cannot recover: {proof}");
        findings.ledger.excuses.push(Excuse { partition, group: None, proof });
        true
    }

    /// Whether `partition` provably has no owner in the consumer's group. A hazard scenario is shown it all the same.
    fn is_withheld(&self, context: &Context, consumer: Name, fold: &PartitionFold, findings: &mut Findings) -> bool {
        let partition = fold.partition;
        let group = context.clients.get(&consumer).and_then(|facts| facts.group);
        let Some(group) = group.filter(|_| !context.wants(OracleId::Liveness.slug())) else { return false };
        let Some(proof) = self.withheld.excuse(group, partition, fold.recreated) else { return false };
        findings.ledger.excuses.push(Excuse { partition, group: Some(group), proof });
        true
    }

    fn pass_deadline(&mut self, world: &World, context: &Context, event: &Event, findings: &mut Findings) {
        self.deadline_passed = true;
        for partition in promised(world, context) {
            findings.fact();
            let wrong = match world.partition(partition) {
                None => Some(("leaderless", "was never created".to_owned())),
                Some(fold) => unhealthy(world, context, fold),
            };
            let wrong = wrong.filter(|_| !self.recovered.contains(&partition));
            if wrong.is_some() && self.excuses(world, context, partition, findings) {
                continue;
            }
            if let Some((kind, what)) = wrong {
                let seconds = context.bounds.liveness() / 1_000_000_000;
                let summary = format!("{partition} {what}, {seconds} s after everything was healed");
                findings.raise(Charge::at(event, Some(partition), kind, summary));
            } else {
                self.recovered.insert(partition);
            }
        }
    }

    /// The clients have stopped: nothing may be left undone.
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
        if !self.deadline_passed {
            self.pass_deadline(world, context, event, findings);
        } else {
            for partition in promised(world, context) {
                let fold = world.partition(partition).filter(|_| self.recovered.contains(&partition));
                if let Some((kind, what)) = fold.and_then(|fold| unhealthy(world, context, fold))
                    && !self.excuses(world, context, partition, findings)
                {
                    let summary = format!("{partition} recovered, but at the end it {what}");
                    findings.raise(Charge::at(event, Some(partition), format!("relapsed/{kind}"), summary));
                }
            }
        }
        self.check_outcomes(world, records, context, event, findings);
        // Where a core alone is healed, a producer may have no partition left that works.
        let cannot_write = |core: &Set<Name>| {
            let mut folds = world.current().map(|(_, fold)| fold);
            folds.any(|fold| {
                excuse((world, context.kraft), core, self.controller, min_insync(context, fold), fold).is_some()
            })
        };
        if self.excused.is_empty() && !context.core.as_ref().is_some_and(cannot_write) {
            self.progress.conclude(world, records, context, event, findings);
        }
        for (reader, topics) in readers(context) {
            self.check_lag(world, records, context, event, (reader, topics), findings);
        }
    }

    fn check_outcomes(
        &mut self,
        world: &World,
        records: &Records,
        context: &Context,
        event: &Event,
        findings: &mut Findings,
    ) {
        records.senders.values().for_each(|sender| findings.facts(sender.sent));
        for (name, sender) in records.senders.iter().filter(|(_, sender)| sender.pending > 0) {
            let mut held_up: Map<Partition, bool> = Map::new();
            let mut left: Vec<(u64, &Record)> = Vec::new();
            let is_pending = |record: &Record| record.outcome == Outcome::Pending && record.sent > sender.died();
            for (sequence, record) in sender.records.iter().filter(|(_, record)| is_pending(record)) {
                let partition = records.partition(record.partition);
                let is_late = *held_up.entry(partition).or_insert_with(|| holds_up(world, records, *name, partition));
                if !is_late && !self.excuses(world, context, partition, findings) {
                    left.push((sequence, record));
                }
            }
            if let Some((sequence, record)) = left.first() {
                let partition = records.partition(record.partition);
                let (more, sent) = (left.len() - 1, record.sent_at as f64 / 1e9);
                let summary = match event.at.saturating_sub(record.sent_at) {
                    AT_WORK.. => format!(
                        "{name} never learned what became of its record {sequence} to {partition} and {more} more; sent at {sent:.3} s"
                    ),
                    _ => format!(
                        "{name} was still at work when the run ended, and waited for its record {sequence} to {partition} and {more} more; \
                         sent at {sent:.3} s"
                    ),
                };
                let charge = Charge::at(event, Some(partition), "unresolved-sends", summary);
                findings.raise(charge.proven_by([record.sent]).times(left.len() as u64));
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
        let alive = |name: &&Name| world.node(**name).is_none_or(|node| node.alive);
        let Some(spokesman) = members.iter().find(alive) else { return };
        for (_, fold) in world.current().filter(|(_, fold)| topics.contains(&fold.partition.topic)) {
            let Some(leader) = fold.leader() else { continue };
            findings.fact();
            let place = records.partitions.get_index_of(&fold.partition).map(|place| place as u32);
            let positions = members.iter().filter_map(|name| records.positions.get(&(*name, place?)));
            // A position in the former topic is none in one created anew.
            let positions = positions.filter(|position| fold.recreated < Some(position.event));
            let position = positions.map(|position| position.next).max().unwrap_or(leader.log.start);
            let reader = context.clients.get(spokesman);
            if leader.log.range(position, leader.hw).iter().any(|batch| world.is_for(fold.partition, batch, reader))
                && !self.excuses(world, context, fold.partition, findings)
                && !self.is_withheld(context, *spokesman, fold, findings)
            {
                let summary = format!(
                    "{}: {spokesman} stands at offset {position}, and the high watermark is {}",
                    fold.partition, leader.hw
                );
                findings.raise(Charge::at(event, Some(fold.partition), "lag", summary));
            }
        }
    }
}

fn min_insync(context: &Context, fold: &PartitionFold) -> i32 {
    context.topics.get(&fold.partition.topic).map_or(1, |facts| facts.min_insync)
}

/// Groups, and consumers without one, with their members and topics.
fn readers(context: &Context) -> Vec<(Vec<Name>, Vec<Name>)> {
    let mut readers: Vec<(Name, Vec<Name>, Vec<Name>)> = Vec::new();
    for (client, facts) in context.clients.iter().filter(|(_, facts)| !facts.topics.is_empty()) {
        let name = facts.group.unwrap_or(*client);
        match readers.iter_mut().find(|(known, ..)| *known == name) {
            Some((_, members, _)) => members.push(*client),
            None => readers.push((name, vec![*client], facts.topics.clone())),
        }
    }
    readers.into_iter().map(|(_, members, topics)| (members, topics)).collect()
}

#[cfg(test)]
mod tests {
    use trace::GroupState;

    use crate::kafka::story::Story;

    fn story() -> Story {
        Story::of("liveness")
    }

    #[test]
    fn a_cluster_that_recovers_and_catches_up_is_live() {
        let mut story = story();
        story.crash(1).elect(2, &[2, 3]).restart(1, 0).settle().wait(5).follows(1).sent(0).produce(2, 1);
        story
            .replicate(2, 1)
            .replicate(2, 3)
            .hw(2, 1)
            .acked(0, 0)
            .isr(2, &[1, 2, 3])
            .polled(0, 0)
            .wait(60)
            .verify()
            .quiet();
    }

    #[test]
    fn a_partition_without_a_leader_is_not() {
        story().decide(-1, &[1]).settle().wait(31).verify().fires(&["leaderless"]);
        story().crash(1).settle().wait(31).verify().fires(&["leaderless"]);
    }

    #[test]
    fn a_leader_that_never_learns_of_it_does_not_lead() {
        story().decide(2, &[1, 2, 3]).settle().wait(31).verify().fires(&["leader-unaware"]);
    }

    #[test]
    fn a_leader_may_obey_a_decision_whose_controller_died_before_it_could_tell() {
        story().leads_untold(2, (1, 1), &[1, 2, 3]).follows(1).settle().wait(31).verify().quiet();
        let mut late = story();
        late.decide_as(3, 2, &[1, 2, 3], 2, 1).leads_untold(2, (1, 1), &[1, 2, 3]).settle().wait(31).verify();
        late.fires(&["leader-unaware"]);
    }

    #[test]
    fn a_live_replica_that_stays_out_of_the_isr_is_stuck_but_a_dead_one_is_not_missed() {
        story().isr(1, &[1, 2]).settle().wait(31).verify().fires(&["isr-incomplete"]);
        story().crash(3).isr(1, &[1, 2]).settle().wait(31).verify().quiet();
    }

    #[test]
    fn a_broker_that_ends_by_itself_after_healing_is_not_live_and_before_it_excused() {
        story().settle().exit(3).wait(31).verify().fires(&["halted"]);
        story().exit(3).isr(1, &[1, 2]).settle().wait(31).verify().quiet();
    }

    #[test]
    fn a_broker_that_was_asked_to_end_may_take_until_after_all_is_healed() {
        let mut story = story();
        story.fault("shutdown", "broker-3").settle().ends_as_asked(3).isr(1, &[1, 2]).wait(31).verify().quiet();
    }

    #[test]
    fn recovering_after_the_bound_is_too_late_and_before_it_in_time() {
        story().isr(1, &[1, 2]).settle().wait(31).isr(1, &[1, 2, 3]).verify().fires(&["isr-incomplete"]);
        story().isr(1, &[1, 2]).settle().wait(29).isr(1, &[1, 2, 3]).wait(9).verify().quiet();
    }

    #[test]
    fn being_in_trouble_again_at_the_very_bound_is_not_being_late() {
        let mut story = story();
        story.settle().wait(29).isr(1, &[1, 2]).wait(2).isr(1, &[1, 2, 3]).verify().quiet();
    }

    #[test]
    fn a_group_does_not_wait_for_ever_for_who_does_not_ask_for_its_assignment() {
        let waits = |seconds| {
            let mut story = Story::grouped("liveness");
            story.group_is(GroupState::CompletingRebalance, 2).wait(seconds);
            story
        };
        waits(20).group_is(GroupState::Stable, 2).fires(&["rebalance-stuck"]);
        waits(20).fires(&["rebalance-stuck"]);
        waits(12).group_is(GroupState::Stable, 2).quiet();
        let mut dead = waits(2);
        dead.crash(1).wait(20).coordinator(2).group_is(GroupState::Stable, 2).quiet();
    }

    #[test]
    fn a_member_that_does_not_ask_for_its_assignment_does_not_keep_its_partitions() {
        let waits = |member: &str, seconds| {
            let mut story = Story::grouped("liveness");
            story.joins("a", "").joins("b", "").group_is(GroupState::CompletingRebalance, 2).syncs("a");
            story.group_is(GroupState::Stable, 2).wait(seconds).leaves(member, "session-timeout");
            story
        };
        waits("b", 20).fires(&["member-unsynced"]);
        waits("b", 12).quiet();
        waits("a", 20).quiet();
        let mut late = waits("a", 20);
        late.syncs("b").fires(&["member-unsynced"]);
        let mut replaced = waits("a", 20);
        replaced.leaves("b", "replaced").joins("c", "").leaves("c", "session-timeout").quiet();
    }

    #[test]
    fn a_partition_that_a_restarted_static_member_should_have_given_up_has_no_owner() {
        let restarts = |replaced: &str| {
            let mut story = Story::grouped("liveness");
            story.commit(1).joins("a", "a").joins("b", "b").generation(1, &[("a", &[0])]).takes("a", 1, &[0]);
            story.generation(2, &[("a", &[]), ("b", &[])]).leaves(replaced, "replaced").joins("c", "c").settle();
            story
        };
        restarts("a").verify().quiet();
        restarts("b").verify().fires(&["lag"]);
        restarts("a").generation(3, &[("b", &[0])]).verify().fires(&["lag"]);
        restarts("a").wants("liveness").verify().fires(&["lag"]);
    }

    #[test]
    fn who_cannot_reach_an_active_controller_outside_the_live_core_is_not_missed() {
        let mut story = story();
        story.kraft().core(&["broker-1", "broker-3"]).controller_returns(3).fault("isolate", "broker-3");
        story.isr(1, &[1, 2]).settle().wait(31).verify().quiet();
        let mut reachable = self::story();
        reachable.kraft().core(&["broker-1", "broker-3"]).controller_returns(3);
        reachable.isr(1, &[1, 2]).settle().wait(31).verify().fires(&["isr-incomplete"]);
    }

    #[test]
    fn only_the_live_core_must_recover() {
        let mut story = story();
        story.core(&["broker-1", "broker-2"]).isr(1, &[1, 2]).settle().wait(31).verify().quiet();
        story = self::story();
        story.core(&["broker-1", "broker-3"]).isr(1, &[1, 2]).settle().wait(31).verify().fires(&["isr-incomplete"]);
    }

    #[test]
    fn a_core_is_excused_by_proof_alone() {
        // Broker 1 is outside, in touch with ZooKeeper, and leads or controls: nobody deposes it.
        let mut story = story();
        story.core(&["broker-2", "broker-3"]).isr(1, &[1]).settle().wait(31).verify().quiet();
        // Without a session it would be deposed, so nothing holds the core up.
        story = self::story();
        story.core(&["broker-2", "broker-3"]).isr(2, &[2, 3]).controller(2, 2).elect(2, &[2]).crash(1);
        story.settle().wait(31).verify().fires(&["isr-incomplete"]);
    }

    #[test]
    fn a_relapse_counts_when_the_clients_stop() {
        story().settle().wait(31).isr(1, &[1, 2]).verify().fires(&["relapsed/isr-incomplete"]);
        story().settle().wait(31).isr(1, &[1, 2]).isr(1, &[1, 2, 3]).verify().quiet();
    }

    #[test]
    fn a_send_that_was_numbered_for_the_former_topic_may_stay_open() {
        story().recreate_at_once().sent(0).stopped(1).follows(1).settle().verify().quiet();
        story().sent(0).recreate_at_once().stopped(1).follows(1).settle().verify().quiet();
        story().recreate_at_once().stopped(1).follows(1).sent(0).settle().verify().fires(&["unresolved-sends"]);
        // What the producer has for the partition after it waits as well.
        story().sent(0).recreate_at_once().stopped(1).follows(1).sent(1).settle().verify().quiet();
    }

    #[test]
    fn every_send_gets_an_outcome_unless_its_producer_died() {
        story().sent(0).settle().verify().fires(&["unresolved-sends"]);
        story().sent(0).kill_client("order-service-0").settle().verify().quiet();
        story().sent(0).unknown(0).settle().verify().quiet();
    }

    #[test]
    fn a_producer_that_is_still_at_work_when_the_run_ends_is_told_from_one_that_waits_for_ever() {
        let said = |seconds| {
            let findings = story().sent(0).settle().wait(seconds).verify().findings();
            let open = findings.into_iter().find(|finding| finding.signature == "liveness/unresolved-sends");
            open.expect("a send without an outcome").summary
        };
        assert!(said(0).contains("still at work"), "{}", said(0));
        assert!(said(5).contains("never learned"), "{}", said(5));
    }

    #[test]
    fn a_consumer_catches_up() {
        story().commit(2).settle().polled(0, 0).verify().fires(&["lag"]);
        story().commit(2).settle().polled(0, 0).polled(1, 1).verify().quiet();
    }

    #[test]
    fn a_topic_that_was_created_anew_must_be_healthy_and_read_and_one_that_is_gone_need_not() {
        let gone = || {
            let mut story = story();
            story.commit(4).initial("mail-service-0", 0).polled(0, 0).polled(1, 1).polled(2, 2).polled(3, 3);
            story.delete_topic();
            story
        };
        gone().stopped(1).stopped(2).stopped(3).sent(4).settle().wait(31).verify().unreadable("no leader").quiet();
        gone().recreate().settle().wait(31).verify().quiet();
        gone().recreate().isr(1, &[1, 2]).settle().wait(31).verify().fires(&["isr-incomplete"]);
        // Its position is beyond the new end, which is nowhere in the new topic.
        gone().recreate().commit(1).settle().wait(31).verify().fires(&["lag"]);
    }

    #[test]
    fn a_topic_that_was_created_anew_is_judged_though_nobody_told_of_it() {
        let anew = || {
            let mut story = story();
            story.commit(1).polled(0, 0).recreate_untold(2).settle().wait(31).verify();
            story
        };
        anew().quiet();
        anew().unreadable("no leader").fires(&["unreadable"]);
    }

    #[test]
    fn a_topic_that_an_operator_failed_to_delete_must_be_healthy() {
        let mut story = story();
        story.fault("delete-topic", "email").isr(1, &[1, 2]).settle().wait(31).verify().fires(&["isr-incomplete"]);
    }

    #[test]
    fn every_partition_can_be_read() {
        story().settle().verify().unreadable("no leader").fires(&["unreadable"]);
    }
}
