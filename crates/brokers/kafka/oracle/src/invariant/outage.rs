//! Part of `liveness`: checks for needless outages, also before settle. A partition whose prerequisites are met has a
//! leader, a producer that reaches the leader gets acknowledgements, and KRaft's controllers do not keep a reachable
//! broker fenced.
//!
//! A leader needs a ZooKeeper or KRaft quorum, a running ISR member and, during the election, a controller that reaches
//! both. A write needs the leader, a producer that can discover it, and every member of a large enough ISR. No fault
//! may affect these nodes or the links between them. Recovery may then still take up to [`RECOVERY_TIMEOUT`], since
//! requests lost earlier must time out first. In a cluster without faults, an acknowledgement extends that time only by
//! the time that its records may take.

use judge::{Context, Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, EventRange, Name, Partition, Phase, QuorumRole, ZabRole, broker_id};

use super::overtaken_retry::OvertakenRetries;
use super::stale_sequence::is_blocked_by_stale_sequence;
use crate::fold::{PartitionFold, World};
use crate::records::Records;
use crate::sparse::HintedTable;

/// The time allowed for an election or a producer's next attempt once nothing blocks it, in nanoseconds. It is enough
/// for connections broken by a fault to time out, and for a controller to clear its queue.
const RECOVERY_TIMEOUT: u64 = 30_000_000_000;

/// The interval between checks for overdue outages, in nanoseconds.
const CHECK_INTERVAL: u64 = 1_000_000_000;

/// The start of a condition, and whether it was reported.
#[derive(Clone, Copy)]
struct ConditionStart {
    at: u64,
    event: EventId,
    reported: bool,
}

impl ConditionStart {
    /// Returns true once, when the condition has lasted for [`RECOVERY_TIMEOUT`].
    fn becomes_overdue(&mut self, now: u64) -> bool {
        let is_due = !self.reported && now >= self.at.saturating_add(RECOVERY_TIMEOUT);
        self.reported |= is_due;
        is_due
    }
}

/// A producer's pending records for a partition.
struct PendingSends {
    pending: u64,
    /// The last acknowledgement, or the first send after none was pending.
    progress: ConditionStart,
    /// The time from which the deadline counts. Earlier than `progress` if the acknowledgements are too slow.
    counted_from: u64,
    /// The time since which nothing blocks these records.
    unblocked_since: Option<u64>,
}

#[derive(Default)]
pub(super) struct Outages {
    members: Map<Name, ZabRole>,
    controller: Option<Name>,
    /// Partitions that could have a leader but have none, by partition index.
    leaderless: Map<usize, ConditionStart>,
    waiting: HintedTable<(Name, Partition), PendingSends>,
    /// Brokers that are fenced although they could be registered.
    fenced: Map<Name, ConditionStart>,
    /// The time and event of the last rejected write to each partition.
    refused: Map<Partition, (u64, EventId)>,
    /// A change whose effect has not been evaluated yet.
    pending_change: Option<Change>,
    /// Whether the last evaluation covered only some partitions.
    is_partial: bool,
    next_check: u64,
    /// The time of the last event that may have delayed the writes of all partitions.
    disturbed_at: u64,
    pub overtaken: OvertakenRetries,
}

/// The events of one instant that may have changed the prerequisites of partitions.
struct Change {
    at: u64,
    /// The last of these events.
    event: EventId,
    /// The affected partitions; `None` if all may be affected.
    affected: Option<Set<Partition>>,
}

impl Outages {
    pub fn observe(
        &mut self,
        range: EventRange<'_>,
        (world, records): (&World, &Records),
        context: &Context,
        findings: &mut Findings,
    ) {
        let event = range.first();
        // Oracles see the state before an event, so a change is evaluated at the next instant. That also evaluates all
        // changes of one instant, such as a thousand new partitions, together.
        if let Some(change) = self.pending_change.take_if(|change| change.at < event.at) {
            self.evaluate(change, world, context);
        }
        // Once a live core is healed, partitions that cannot recover need a proof, which the rest of `liveness` checks.
        let is_excusable = world.settle_at.is_some() && context.core.is_some();
        let is_checked = !matches!(world.phase, Some(Phase::Warmup | Phase::Verify)) && !is_excusable;
        if event.at >= self.next_check && is_checked {
            self.next_check = event.at.saturating_add(CHECK_INTERVAL);
            if self.is_partial {
                self.evaluate(Change { at: event.at, event: event.id, affected: None }, world, context);
            }
            self.report(event, (world, records), context, findings);
        }
        let client = event.node;
        match &event.kind {
            // The timeouts of a program's library are unknown.
            EventKind::RecordSent { .. } if context.programs.contains(&client) => {}
            EventKind::RecordSent { partition, .. } => {
                let progress = ConditionStart { at: event.at, event: event.id, reported: false };
                let known = self.waiting.len();
                let waiting = self.waiting.slot((client, *partition), || PendingSends {
                    pending: 0,
                    progress,
                    counted_from: event.at,
                    unblocked_since: None,
                });
                if waiting.pending == 0 {
                    (waiting.progress, waiting.counted_from) = (progress, event.at);
                }
                waiting.pending += 1;
                if self.waiting.len() > known {
                    self.note_change(event, Some(*partition));
                }
            }
            EventKind::RecordAcked { partition, sequence, .. } => {
                self.on_acked(range, (*partition, *sequence), (world, records), context);
            }
            EventKind::RecordFailed { partition, sequence, .. }
            | EventKind::RecordUnknown { partition, sequence, .. } => {
                self.on_failed(event, (*partition, *sequence), (world, records));
            }
            EventKind::RecordPolled { .. }
            | EventKind::RecordProcessed { .. }
            | EventKind::Appended { .. }
            | EventKind::HighWatermarkMoved { .. }
            | EventKind::ProduceAcked { .. }
            | EventKind::Served { .. } => {}
            _ => self.observe_rare(event, context),
        }
    }

    #[inline(never)]
    fn observe_rare(&mut self, event: &Event, context: &Context) {
        self.track(event, context);
        match effect(&event.kind) {
            Effect::None => {}
            Effect::On(partition) => self.note_change(event, Some(partition)),
            Effect::OnAll => {
                self.disturbed_at = event.at;
                self.note_change(event, None);
            }
        }
    }

    #[inline(never)]
    fn note_change(&mut self, event: &Event, partition: Option<Partition>) {
        let before = self.pending_change.take().map_or(Some(Set::new()), |change| change.affected);
        let affected = before.zip(partition).map(|(mut affected, partition)| {
            affected.insert(partition);
            affected
        });
        self.pending_change = Some(Change { at: event.at, event: event.id, affected });
    }

    fn track(&mut self, event: &Event, context: &Context) {
        let client = event.node;
        match &event.kind {
            EventKind::ZabRoleChanged { role, .. } => drop(self.members.insert(client, *role)),
            // Other brokers are observers of the metadata log, not voters.
            EventKind::QuorumRoleChanged { role, .. }
                if broker_id(client).is_none() || context.combined.contains(&client) =>
            {
                let role = match role {
                    QuorumRole::Leader => ZabRole::Leading,
                    QuorumRole::Follower => ZabRole::Following,
                    _ => ZabRole::Looking,
                };
                self.members.insert(client, role);
            }
            EventKind::ControllerElected { .. } => self.controller = Some(client),
            EventKind::ControllerResigned { .. } if self.controller == Some(client) => self.controller = None,
            EventKind::NodeStopped { .. } => {
                if let Some(role) = self.members.get_mut(&client) {
                    *role = ZabRole::Looking;
                }
                self.waiting.retain(|(name, _), _| *name != client);
            }
            EventKind::ProduceRefused { partition, .. } => {
                self.refused.insert(*partition, (event.at, event.id));
                self.overtaken.observe(event);
            }
            _ => {}
        }
    }

    fn on_acked(
        &mut self,
        range: EventRange<'_>,
        (partition, sequence): (Partition, u64),
        (world, records): (&World, &Records),
        context: &Context,
    ) {
        let (now, client, count) = (range.first().at, range.first().node, range.count() as u64);
        let Some(waiting) = self.waiting.get_mut(&(client, partition)) else { return };
        waiting.pending = waiting.pending.saturating_sub(count);
        waiting.progress = ConditionStart { at: now, event: range.last_id(), reported: false };
        // A request may wait behind those for other partitions, so a fault anywhere can slow it down.
        let has_rate = waiting.pending > 0
            && now > self.disturbed_at.saturating_add(RECOVERY_TIMEOUT)
            && !world.faults.is_any_active()
            && context.recovery.is_some();
        let timing = has_rate.then(|| world.timing.writers.get(&client)).flatten();
        waiting.counted_from = timing.map_or(now, |timing| {
            let turns = context.topics.get(&partition.topic).map_or(1, |it| it.partitions.max(1)) as u64;
            let extended = waiting.counted_from.saturating_add(timing.round.saturating_mul(count * turns));
            extended.max(records.record(client, sequence).map_or(now, |it| it.sent_at)).min(now)
        });
    }

    #[inline(never)]
    fn on_failed(
        &mut self,
        event: &Event,
        (partition, sequence): (Partition, u64),
        (world, records): (&World, &Records),
    ) {
        let Some(waiting) = self.waiting.get_mut(&(event.node, partition)) else { return };
        waiting.pending = waiting.pending.saturating_sub(1);
        // The records behind one that blocked them can be sent only now.
        if self.overtaken.includes(event.node, sequence)
            || records.record(event.node, sequence).is_some_and(|it| world.may_target_former_topic(partition, it.sent))
        {
            waiting.counted_from = event.at;
        }
    }

    /// Updates which partitions, brokers and producers have their prerequisites met, and since when.
    #[inline(never)]
    fn evaluate(&mut self, Change { at, event, affected }: Change, world: &World, context: &Context) {
        let view = ClusterView { world, members: &self.members, controller: self.controller };
        self.is_partial = affected.is_some();
        // A recreated partition has a new index.
        self.leaderless.retain(|index, _| world.is_current(*index));
        let folds: Vec<(usize, &PartitionFold)> = match &affected {
            Some(affected) => affected.iter().filter_map(|partition| world.find(*partition)).collect(),
            None => world.current().collect(),
        };
        for (index, fold) in folds.into_iter().filter(|(_, fold)| context.topics.contains_key(&fold.partition.topic)) {
            if !world.is_deleted(fold.partition) && view.could_have_a_leader(fold) {
                self.leaderless.entry(index).or_insert(ConditionStart { at, event, reported: false });
            } else {
                self.leaderless.remove(&index);
            }
        }
        for name in world.broker_names().filter(|_| context.kraft) {
            if view.could_be_unfenced(name) {
                self.fenced.entry(name).or_insert(ConditionStart { at, event, reported: false });
            } else {
                self.fenced.remove(&name);
            }
        }
        let is_affected = |partition| affected.as_ref().is_none_or(|affected| affected.contains(partition));
        for ((client, partition), waiting) in
            self.waiting.iter_mut().filter(|((_, partition), _)| is_affected(partition))
        {
            let fold = world.partition(*partition).filter(|_| !world.is_deleted(*partition));
            let is_unblocked = fold.is_some_and(|fold| view.could_write(*client, fold, context));
            waiting.unblocked_since = if is_unblocked { waiting.unblocked_since.or(Some(at)) } else { None };
        }
    }

    #[inline(never)]
    fn report(
        &mut self,
        event: &Event,
        (world, records): (&World, &Records),
        context: &Context,
        findings: &mut Findings,
    ) {
        for (index, since) in self.leaderless.iter_mut() {
            if !since.becomes_overdue(event.at) {
                continue;
            }
            let fold = &world.partitions[*index];
            let stored = fold.decided.map_or(String::new(), |it| format!(" (stored: {}, ISR {})", it.leader, it.isr));
            let summary = format!(
                "{} has had no working leader for {} s{stored}, though all that an election needs was there",
                fold.partition,
                seconds(event.at - since.at)
            );
            let draft = ViolationDraft::at(event, Some(fold.partition), "outage/leaderless", summary);
            findings.raise(draft.with_evidence([since.event, fold.decided.map_or(EventId::ROOT, |it| it.event)]));
        }
        for (broker, since) in self.fenced.iter_mut() {
            if !since.becomes_overdue(event.at) {
                continue;
            }
            let fenced_seconds = seconds(event.at - since.at);
            let summary =
                format!("{broker} has been fenced for {fenced_seconds} s, though it runs and reaches the controllers");
            findings.raise(
                ViolationDraft::at(event, None, "outage/fenced", summary).about(*broker).with_evidence([since.event]),
            );
        }
        let mut waiting: Vec<(&(Name, Partition), &mut PendingSends)> = self
            .waiting
            .iter_mut()
            .filter(|(_, waiting)| waiting.pending > 0 && waiting.unblocked_since.is_some())
            .collect();
        // Report findings in the order of names.
        sorted::sort_by_key(&mut waiting, |(key, _)| **key);
        for ((client, partition), waiting) in waiting {
            let PendingSends { pending, progress, counted_from, unblocked_since: Some(unblocked_since) } = waiting
            else {
                continue;
            };
            let timeout = RECOVERY_TIMEOUT + context.clients.get(client).map_or(0, |spec| spec.request_timeout_ns);
            let since = (*unblocked_since).max(*counted_from);
            if progress.reported || event.at < since.saturating_add(timeout) {
                continue;
            }
            *counted_from = event.at;
            if is_blocked_by_stale_sequence(world, records, (*client, *partition), event.at)
                || self.overtaken.report((world, records), context, event, (*client, *partition), findings)
            {
                continue;
            }
            progress.reported = true;
            let amount = if progress.at > since { "too few were" } else { "none was" };
            let summary = format!(
                "{partition}: {client} has {pending} records for it, and {amount} acknowledged for {} s, though nothing was in their way",
                seconds(event.at - since)
            );
            let draft = ViolationDraft::at(event, Some(*partition), "outage/blocked", summary)
                .about(*client)
                .with_evidence([progress.event]);
            let refused = self.refused.get(partition).filter(|(at, _)| *at > progress.at);
            // A broker's rejection explains more than the pending record does.
            findings.raise(match refused {
                Some((at, refusal)) => draft.caused_by(*refusal, *at),
                None => draft,
            });
        }
    }
}

fn seconds(nanos: u64) -> u64 {
    nanos / 1_000_000_000
}

/// The partitions whose prerequisites an event may change.
enum Effect {
    None,
    On(Partition),
    OnAll,
}

fn effect(kind: &EventKind) -> Effect {
    match kind {
        EventKind::PhaseBegan { .. }
        | EventKind::FaultBegan { .. }
        | EventKind::FaultEnded { .. }
        | EventKind::NodeStarted { .. }
        | EventKind::NodeStopped { .. }
        | EventKind::ZabRoleChanged { .. }
        | EventKind::QuorumRoleChanged { .. }
        | EventKind::BrokerFenced { .. }
        | EventKind::BrokerUnfenced { .. }
        | EventKind::SessionEnded { .. }
        | EventKind::BrokerRegistered { .. }
        | EventKind::ControllerElected { .. }
        | EventKind::ControllerResigned { .. } => Effect::OnAll,
        EventKind::LeadershipDecided { partition, .. }
        | EventKind::IsrChanged { partition, .. }
        | EventKind::BecameLeader { partition, .. }
        | EventKind::BecameFollower { partition, .. }
        | EventKind::ReplicaStopped { partition, .. } => Effect::On(*partition),
        _ => Effect::None,
    }
}

/// A view of the cluster at one instant, for checking prerequisites.
struct ClusterView<'a> {
    world: &'a World,
    members: &'a Map<Name, ZabRole>,
    controller: Option<Name>,
}

impl ClusterView<'_> {
    /// Whether the node is running and no fault affects it.
    fn is_healthy(&self, node: Name) -> bool {
        self.world.node(node).is_none_or(|it| it.alive) && !self.world.faults.affects_node(node)
    }

    fn reach_each_other(&self, a: Name, b: Name) -> bool {
        !self.world.faults.affects_link(a, b)
    }

    /// Whether a ZooKeeper or KRaft leader has a quorum.
    fn has_quorum(&self) -> bool {
        let working = |(name, _): &(&Name, &ZabRole)| self.is_healthy(**name);
        // A partitioned leader may not know yet that another was elected.
        let mut leaders = self.members.iter().filter(working).filter(|(_, role)| **role == ZabRole::Leading);
        leaders.any(|(leader, _)| {
            let followers = self.members.iter().filter(working).filter(|(_, role)| **role == ZabRole::Following);
            let reachable = followers.filter(|(name, _)| self.reach_each_other(**name, *leader)).count();
            (reachable + 1) * 2 > self.members.len()
        })
    }

    /// Whether KRaft's controllers keep a broker fenced that could be registered.
    fn could_be_unfenced(&self, broker: Name) -> bool {
        let registered = self.world.node(broker).is_none_or(|node| node.registered);
        !registered && self.reaches_quorum_members(broker) && self.has_quorum()
    }

    /// Whether the broker works, and no fault separates it from a ZooKeeper member or KRaft controller.
    fn reaches_quorum_members(&self, broker: Name) -> bool {
        self.is_healthy(broker) && self.members.keys().all(|member| self.reach_each_other(broker, *member))
    }

    /// Whether the broker works, is registered, and reaches all quorum members.
    fn is_connected(&self, broker: Name) -> bool {
        // KRaft's controllers do not register.
        let registered = self.world.node(broker).is_some_and(|node| node.registered && node.in_session);
        (registered || broker_id(broker).is_none()) && self.reaches_quorum_members(broker)
    }

    /// Whether a controller can make `broker` the leader: the current controller, or the next one if its session has
    /// ended.
    fn is_reachable_by_controller(&self, broker: Name) -> bool {
        let has_session = |name: &Name| self.world.node(*name).is_some_and(|node| node.in_session);
        let controller = self.controller.filter(has_session);
        controller.is_none_or(|controller| self.is_connected(controller) && self.reach_each_other(controller, broker))
    }

    /// Whether the partition has no working leader although one could be elected.
    fn could_have_a_leader(&self, fold: &PartitionFold) -> bool {
        let Some(decision) = &fold.decided else { return false };
        let can_lead = |broker: Name| self.is_connected(broker) && self.is_reachable_by_controller(broker);
        let stored_leader = self.world.broker_name(decision.leader);
        let stored_leader = stored_leader.filter(|name| self.world.node(*name).is_some_and(|node| node.in_session));
        let is_possible = match stored_leader {
            // No other broker can lead until the stored leader's session ends.
            Some(stored_leader) => !has_working_leader(fold) && can_lead(stored_leader),
            None => decision.isr.iter().filter_map(|id| self.world.broker_name(id)).any(can_lead),
        };
        is_possible && self.has_quorum()
    }

    /// Whether nothing keeps the partition's leader from acknowledging what `client` sends.
    fn could_write(&self, client: Name, fold: &PartitionFold, context: &Context) -> bool {
        let Some(decision) = fold.decided.filter(|_| has_working_leader(fold)) else { return false };
        let Some(leader) = self.world.broker_name(decision.leader).filter(|leader| self.is_connected(*leader)) else {
            return false;
        };
        let min_isr = context.topics.get(&fold.partition.topic).map_or(1, |spec| spec.min_insync);
        let mut members = decision.isr.iter().filter_map(|id| self.world.broker_name(id));
        let in_sync = decision.isr.len() as i32 >= min_isr
            && members.all(|member| self.is_healthy(member) && self.reach_each_other(leader, member));
        let can_discover_leader = !context.kraft || self.has_quorum() || !self.has_unregistered_broker();
        in_sync && can_discover_leader && self.is_healthy(client) && self.reach_each_other(client, leader)
    }

    /// Whether a running broker is waiting to be registered. Until then it accepts no clients, and a client that knows
    /// only such brokers never finds the leader (KIP-899).
    fn has_unregistered_broker(&self) -> bool {
        self.world.broker_names().any(|name| self.world.node(name).is_some_and(|node| node.alive && !node.registered))
    }
}

/// Whether the stored leader leads, in the stored epoch.
fn has_working_leader(fold: &PartitionFold) -> bool {
    let Some(decision) = &fold.decided else { return false };
    let leader = fold.replica(decision.leader);
    leader.is_some_and(|leader| leader.role.is_leader() && leader.role.epoch() == decision.epoch)
}

#[cfg(test)]
mod tests {
    use trace::ZabRole::{Following, Leading, Looking};

    use crate::testing::TestRun;

    /// The chaos phase, with three ZooKeeper members of which the first leads.
    fn new_run() -> TestRun {
        let mut run = TestRun::new("liveness");
        run.set_zab_role(1, Leading).set_zab_role(2, Following).set_zab_role(3, Following).chaos();
        run
    }

    /// The partition's leader has crashed, and its session has expired.
    fn without_leader() -> TestRun {
        let mut run = new_run();
        run.elect_controller(2, 2).crash(1).session_expired(1).decide(-1, &[2, 3]);
        run
    }

    /// Waits, then emits an unrelated event so that the oracle sees the time.
    fn advance(run: &mut TestRun, seconds: u64) -> &mut TestRun {
        run.wait(seconds).session_view(9, seconds)
    }

    #[test]
    fn needlessly_leaderless_partition_is_reported_during_chaos() {
        advance(&mut without_leader(), 31).assert_violations(&["outage/leaderless"]);
        // offline-not-elected-on-return: a later recovery does not excuse the outage.
        advance(&mut without_leader(), 31)
            .elect(2, &[2, 3])
            .settle()
            .wait(31)
            .verify()
            .assert_violations(&["outage/leaderless"]);
        advance(&mut without_leader(), 29).elect(2, &[2, 3]).settle().verify().assert_passes();
        advance(without_leader().elect(2, &[2, 3]), 60).settle().verify().assert_passes();
    }

    #[test]
    fn partition_may_be_leaderless_while_an_election_is_impossible() {
        for fault in
            ["broker-2, broker-3", "broker-2 <-> broker-3, zk-1", "zk-1, zk-2", "zk-1 <-> zk-2, zk-3", "broker-2"]
        {
            let mut run = without_leader();
            advance(run.fault("pause", fault), 40).elect(2, &[2, 3]).settle().verify().assert_passes();
        }
        advance(without_leader().set_zab_role(1, Looking), 40).elect(2, &[2, 3]).settle().verify().assert_passes();
        // The leader's session is still alive, so it cannot be replaced.
        advance(new_run().crash(1), 40).elect(2, &[2, 3]).settle().verify().assert_passes();
    }

    #[test]
    fn recovery_timeout_starts_when_the_last_fault_ends() {
        let healed = |seconds| {
            let mut run = without_leader();
            advance(run.fault("pause", "broker-2, broker-3"), 40).heal();
            advance(&mut run, seconds).elect(2, &[2, 3]).settle().verify();
            run
        };
        healed(29).assert_passes();
        healed(31).assert_violations(&["outage/leaderless"]);
    }

    #[test]
    fn reachable_broker_that_stays_fenced_is_reported() {
        let fenced = |seconds| {
            let mut run = TestRun::new("liveness");
            run.kraft()
                .become_quorum_leader(1, 1)
                .become_quorum_follower(2, 1)
                .become_quorum_follower(3, 1)
                .chaos()
                .fence(3);
            run.isr(1, &[1, 2]).wait(seconds).session_view(9, 1);
            run
        };
        fenced(31).assert_violations(&["outage/fenced"]);
        fenced(29).unfence(3).isr(1, &[1, 2, 3]).settle().verify().assert_passes();
        let mut partitioned = fenced(0);
        partitioned.fault("partition", "broker-3 <-> controller-1, controller-2").wait(60).session_view(9, 60);
        partitioned.heal().unfence(3).isr(1, &[1, 2, 3]).settle().verify().assert_passes();
    }

    #[test]
    fn unblocked_producer_without_acknowledgements_is_reported() {
        // keeps-former-leader.
        advance(new_run().sent(0), 31).acked(0, 0).assert_violations(&["outage/blocked"]);
        advance(new_run().sent(0), 29).acked(0, 0).settle().verify().assert_passes();
        advance(new_run().sent(0).fault("partition", "order-service-0 <-> broker-1"), 40)
            .acked(0, 0)
            .settle()
            .verify()
            .assert_passes();
        advance(new_run().sent(0).fault("pause", "broker-3"), 40).acked(0, 0).settle().verify().assert_passes();
        advance(new_run().isr(1, &[1]).sent(0), 40).acked(0, 0).isr(1, &[1, 2, 3]).settle().verify().assert_passes();
    }

    #[test]
    fn slow_acknowledgements_of_a_backlog_are_reported_unless_a_fault_lasts() {
        let acknowledge_slowly = |run: &mut TestRun| {
            (0..9).fold(&mut *run, |run, sequence| run.sent(sequence));
            (0..9).fold(run, |run, sequence| run.elapse(5).acked(sequence, sequence as i64));
        };
        let mut run = TestRun::with_deadlines(false);
        acknowledge_slowly(&mut run);
        run.assert_violations(&["outage/blocked"]);
        let mut run = TestRun::with_deadlines(false);
        acknowledge_slowly(run.fault("slow-link", "broker-2 <-> broker-3"));
        run.assert_violations(&[]);
    }

    #[test]
    fn producer_that_always_has_a_recent_record_pending_passes() {
        let mut run = TestRun::with_deadlines(false);
        (0..30).fold(run.sent(0), |run, sequence| run.elapse(5).sent(sequence + 1).acked(sequence, sequence as i64));
        run.assert_violations(&[]);
    }

    #[test]
    fn producer_may_be_blocked_while_a_broker_waits_for_a_quorum() {
        let without_quorum = |is_fenced: bool| {
            let mut run = TestRun::new("liveness");
            run.kraft().become_quorum_leader(1, 1).become_quorum_follower(2, 1).become_quorum_follower(3, 1).chaos();
            if is_fenced {
                run.fence(3).isr(1, &[1, 2]);
            }
            advance(run.fault("pause", "controller-2, controller-3").sent(0), 40).acked(0, 0);
            run
        };
        without_quorum(true).heal().unfence(3).isr(1, &[1, 2, 3]).settle().verify().assert_passes();
        without_quorum(false).assert_violations(&["outage/blocked"]);
    }
}
