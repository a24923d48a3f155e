//! Part of liveness: also before everything is healed, a partition that has what it needs has a leader, and a producer that reaches this
//! leader gets its records acknowledged. KRaft's controllers do not keep a broker fenced that reaches them.
//!
//! A leader needs a quorum of the ensemble, a member of the ISR that runs and, while one is elected, a controller that reaches both. A
//! write needs the leader, a producer that can know it, and every member of an ISR that is large enough. None of them, and no link between them, may be under a fault.
//! How long it may take after that is bounded here: requests that were lost before must time out first.

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, EventRange, Name, Partition, Phase, QuorumRole, ZabRole, broker_id};

use super::former::holds_up;
use crate::Context;
use crate::finding::{Charge, Findings};
use crate::kafka::fold::{PartitionFold, World};
use crate::kafka::records::Records;
use crate::sparse::Busy;

/// How long an election, or a producer's next attempt, may take once nothing is in its way, ns. Connections that a fault cut
/// off are given up within this time, and a controller has worked off what it had to do.
const PATIENCE: u64 = 30_000_000_000;

/// How often producers that wait are looked at, ns.
const LOOK: u64 = 1_000_000_000;

/// Since when something lasts, by which event, and whether it was reported.
#[derive(Clone, Copy)]
struct Since {
    at: u64,
    event: EventId,
    reported: bool,
}

impl Since {
    /// Whether it has lasted for too long, once.
    fn comes_due(&mut self, now: u64) -> bool {
        let is_due = !self.reported && now >= self.at.saturating_add(PATIENCE);
        self.reported |= is_due;
        is_due
    }
}

/// A producer's records for a partition.
struct Waiting {
    pending: u64,
    /// When it last had none, or one was acknowledged.
    progress: Since,
    /// Since when nothing is in their way.
    free: Option<u64>,
}

#[derive(Default)]
pub(super) struct Outages {
    members: Map<Name, ZabRole>,
    controller: Option<Name>,
    /// Partitions without a leader that could have one, by their place.
    leaderless: Map<usize, Since>,
    waiting: Busy<(Name, Partition), Waiting>,
    /// Brokers that are fenced although nothing keeps them from taking part.
    shut_out: Map<Name, Since>,
    /// When a broker last refused a write to a partition, and by which event.
    refused: Map<Partition, (u64, EventId)>,
    /// What may have changed who lacks what, if its effect was not looked at yet.
    changed: Option<Change>,
    /// Whether only some partitions were looked at since all were.
    some_only: bool,
    next_look: u64,
}

/// Events of one instant that may have changed who lacks what.
struct Change {
    at: u64,
    /// The last of them.
    event: EventId,
    /// The partitions that they are about; none if they may matter to all.
    only: Option<Set<Partition>>,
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
        // Oracles see the world as it was before an event. What one instant changed, such as a thousand new partitions, is looked at once.
        if let Some(change) = self.changed.take_if(|change| change.at < event.at) {
            self.look(change, world, context);
        }
        // Where settle heals a core alone, what cannot recover needs a proof, and the rest of liveness asks for it.
        let is_excusable = world.settle_at.is_some() && context.core.is_some();
        let is_judged = !matches!(world.phase, Some(Phase::Warmup | Phase::Verify)) && !is_excusable;
        if event.at >= self.next_look && is_judged {
            self.next_look = event.at.saturating_add(LOOK);
            if self.some_only {
                self.look(Change { at: event.at, event: event.id, only: None }, world, context);
            }
            self.report(event, (world, records), context, findings);
        }
        let client = event.node;
        match &event.kind {
            EventKind::RecordSent { partition, .. } => {
                let progress = Since { at: event.at, event: event.id, reported: false };
                let known = self.waiting.len();
                let waiting = self.waiting.slot((client, *partition), || Waiting { pending: 0, progress, free: None });
                if waiting.pending == 0 {
                    waiting.progress = progress;
                }
                waiting.pending += 1;
                if self.waiting.len() > known {
                    self.change(event, Some(*partition));
                }
            }
            EventKind::RecordAcked { partition, .. } => {
                let progress = Since { at: event.at, event: range.last_id(), reported: false };
                self.resolve(client, *partition, range.count(), Some(progress));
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
        self.follow(event, context);
        match effect(&event.kind) {
            Effect::None => {}
            Effect::On(partition) => self.change(event, Some(partition)),
            Effect::OnAll => self.change(event, None),
        }
    }

    #[inline(never)]
    fn change(&mut self, event: &Event, partition: Option<Partition>) {
        let before = self.changed.take().map_or(Some(Set::new()), |change| change.only);
        let only = before.zip(partition).map(|(mut only, partition)| {
            only.insert(partition);
            only
        });
        self.changed = Some(Change { at: event.at, event: event.id, only });
    }

    fn follow(&mut self, event: &Event, context: &Context) {
        let client = event.node;
        match &event.kind {
            EventKind::ZabRoleChanged { role, .. } => drop(self.members.insert(client, *role)),
            // Other brokers follow the metadata log without a vote.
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
            }
            EventKind::RecordFailed { partition, .. } | EventKind::RecordUnknown { partition, .. } => {
                self.resolve(client, *partition, 1, None);
            }
            _ => {}
        }
    }

    fn resolve(&mut self, client: Name, partition: Partition, count: usize, progress: Option<Since>) {
        if let Some(waiting) = self.waiting.get_mut(&(client, partition)) {
            waiting.pending = waiting.pending.saturating_sub(count as u64);
            waiting.progress = progress.unwrap_or(waiting.progress);
        }
    }

    /// Finds out who lacks what, and since when.
    #[inline(never)]
    fn look(&mut self, Change { at, event, only }: Change, world: &World, context: &Context) {
        let site = Site { world, members: &self.members, controller: self.controller };
        self.some_only = only.is_some();
        // A partition that was created again has another place.
        self.leaderless.retain(|place, _| world.is_current(*place));
        let folds: Vec<(usize, &PartitionFold)> = match &only {
            Some(only) => only.iter().filter_map(|partition| world.find(*partition)).collect(),
            None => world.current().collect(),
        };
        for (place, fold) in folds.into_iter().filter(|(_, fold)| context.topics.contains_key(&fold.partition.topic)) {
            if !world.is_deleted(fold.partition) && site.could_have_a_leader(fold) {
                self.leaderless.entry(place).or_insert(Since { at, event, reported: false });
            } else {
                self.leaderless.remove(&place);
            }
        }
        for name in world.broker_names().filter(|_| context.kraft) {
            if site.could_take_part(name) {
                self.shut_out.entry(name).or_insert(Since { at, event, reported: false });
            } else {
                self.shut_out.remove(&name);
            }
        }
        let is_meant = |partition| only.as_ref().is_none_or(|only| only.contains(partition));
        for ((client, partition), waiting) in self.waiting.iter_mut().filter(|((_, partition), _)| is_meant(partition))
        {
            let fold = world.partition(*partition).filter(|_| !world.is_deleted(*partition));
            let is_free = fold.is_some_and(|fold| site.could_write(*client, fold, context));
            waiting.free = if is_free { waiting.free.or(Some(at)) } else { None };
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
        for (place, since) in self.leaderless.iter_mut() {
            if !since.comes_due(event.at) {
                continue;
            }
            let fold = &world.partitions[*place];
            let stored = fold.decided.map_or(String::new(), |it| format!(" (stored: {}, ISR {})", it.leader, it.isr));
            let summary = format!(
                "{} has had no working leader for {} s{stored}, though all that an election needs was there",
                fold.partition,
                seconds(event.at - since.at)
            );
            let charge = Charge::at(event, Some(fold.partition), "outage/leaderless", summary);
            findings.raise(charge.proven_by([since.event, fold.decided.map_or(EventId::ROOT, |it| it.event)]));
        }
        for (broker, since) in self.shut_out.iter_mut() {
            if !since.comes_due(event.at) {
                continue;
            }
            let lasts = seconds(event.at - since.at);
            let summary = format!("{broker} has been fenced for {lasts} s, though it runs and reaches the controllers");
            findings.raise(Charge::at(event, None, "outage/fenced", summary).proven_by([since.event]));
        }
        let mut waiting: Vec<(&(Name, Partition), &mut Waiting)> =
            self.waiting.iter_mut().filter(|(_, waiting)| waiting.pending > 0 && waiting.free.is_some()).collect();
        // Findings come in the order of names.
        waiting.sort_unstable_by_key(|(key, _)| **key);
        for ((client, partition), waiting) in waiting {
            let Waiting { pending, progress, free: Some(free) } = waiting else { continue };
            let patience = PATIENCE + context.clients.get(client).map_or(0, |facts| facts.request_timeout_ns);
            let since = (*free).max(progress.at);
            if progress.reported || event.at < since.saturating_add(patience) {
                continue;
            }
            progress.reported = true;
            if holds_up(world, records, *client, *partition) {
                continue;
            }
            let summary = format!(
                "{partition}: {client} has {pending} records for it, and none was acknowledged for {} s, though nothing was in their way",
                seconds(event.at - since)
            );
            let charge = Charge::at(event, Some(*partition), "outage/blocked", summary).proven_by([progress.event]);
            let refused = self.refused.get(partition).filter(|(at, _)| *at > progress.at);
            // What a broker answers says more than the record that waits.
            findings.raise(match refused {
                Some((at, refusal)) => charge.blaming(*refusal, *at),
                None => charge,
            });
        }
    }
}

fn seconds(nanos: u64) -> u64 {
    nanos / 1_000_000_000
}

/// Whose needs an event may change.
enum Effect {
    None,
    On(Partition),
    OnAll,
}

/// Which partitions may lack something else after an event, and their producers with them.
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

/// The cluster at one moment.
struct Site<'a> {
    world: &'a World,
    members: &'a Map<Name, ZabRole>,
    controller: Option<Name>,
}

impl Site<'_> {
    /// Whether it runs, and no fault acts on it.
    fn works(&self, node: Name) -> bool {
        self.world.node(node).is_none_or(|it| it.alive) && !self.world.faults.hit(node)
    }

    fn reach_each_other(&self, a: Name, b: Name) -> bool {
        !self.world.faults.part(a, b)
    }

    /// Whether a leader of the ensemble has its quorum.
    fn has_quorum(&self) -> bool {
        let working = |(name, _): &(&Name, &ZabRole)| self.works(**name);
        // One that was cut off may not know yet that another was elected.
        let mut leaders = self.members.iter().filter(working).filter(|(_, role)| **role == ZabRole::Leading);
        leaders.any(|(leader, _)| {
            let followers = self.members.iter().filter(working).filter(|(_, role)| **role == ZabRole::Following);
            let in_touch = followers.filter(|(name, _)| self.reach_each_other(**name, *leader)).count();
            (in_touch + 1) * 2 > self.members.len()
        })
    }

    /// Whether KRaft's controllers keep a broker out that could take part.
    fn could_take_part(&self, broker: Name) -> bool {
        let registered = self.world.node(broker).is_none_or(|node| node.registered);
        !registered && self.reaches_the_members(broker) && self.has_quorum()
    }

    /// Whether the broker works, and no fault parts it from the ensemble or the controllers.
    fn reaches_the_members(&self, broker: Name) -> bool {
        self.works(broker) && self.members.keys().all(|member| self.reach_each_other(broker, *member))
    }

    /// Whether the broker works, is registered, and reaches the ensemble.
    fn is_in_touch(&self, broker: Name) -> bool {
        // KRaft's controllers register with no one.
        let registered = self.world.node(broker).is_some_and(|node| node.registered && node.in_session);
        (registered || broker_id(broker).is_none()) && self.reaches_the_members(broker)
    }

    /// Whether a controller can have `broker` lead: the one that there is, or the next one if its session is over.
    fn is_controlled(&self, broker: Name) -> bool {
        let in_office = |name: &Name| self.world.node(*name).is_some_and(|node| node.in_session);
        let controller = self.controller.filter(in_office);
        controller.is_none_or(|controller| self.is_in_touch(controller) && self.reach_each_other(controller, broker))
    }

    /// Whether no one leads the partition although someone could.
    fn could_have_a_leader(&self, fold: &PartitionFold) -> bool {
        let Some(decision) = &fold.decided else { return false };
        let can_lead = |broker: Name| self.is_in_touch(broker) && self.is_controlled(broker);
        let chosen = self.world.broker_name(decision.leader);
        let chosen = chosen.filter(|name| self.world.node(*name).is_some_and(|node| node.in_session));
        let is_possible = match chosen {
            // Before its session ends no one else can.
            Some(chosen) => !leads(fold) && can_lead(chosen),
            None => decision.isr.iter().filter_map(|id| self.world.broker_name(id)).any(can_lead),
        };
        is_possible && self.has_quorum()
    }

    /// Whether nothing keeps the partition's leader from acknowledging what `client` sends.
    fn could_write(&self, client: Name, fold: &PartitionFold, context: &Context) -> bool {
        let Some(decision) = fold.decided.filter(|_| leads(fold)) else { return false };
        let Some(leader) = self.world.broker_name(decision.leader).filter(|leader| self.is_in_touch(*leader)) else {
            return false;
        };
        let least = context.topics.get(&fold.partition.topic).map_or(1, |facts| facts.min_insync);
        let mut members = decision.isr.iter().filter_map(|id| self.world.broker_name(id));
        let in_sync = decision.isr.len() as i32 >= least
            && members.all(|member| self.works(member) && self.reach_each_other(leader, member));
        let may_know_it = !context.kraft || self.has_quorum() || !self.has_silent_broker();
        in_sync && may_know_it && self.works(client) && self.reach_each_other(client, leader)
    }

    /// Whether a broker runs and waits for the controllers to register it: until then it listens to no client, and one that knows
    /// such brokers alone never learns who leads (KIP-899).
    fn has_silent_broker(&self) -> bool {
        self.world.broker_names().any(|name| self.world.node(name).is_some_and(|node| node.alive && !node.registered))
    }
}

/// Whether the stored leader leads, in the stored epoch.
fn leads(fold: &PartitionFold) -> bool {
    let Some(decision) = &fold.decided else { return false };
    let leader = fold.replica(decision.leader);
    leader.is_some_and(|leader| leader.role.leads() && leader.role.epoch() == decision.epoch)
}

#[cfg(test)]
mod tests {
    use trace::ZabRole::{Following, Leading, Looking};

    use crate::kafka::story::Story;

    /// Three members of the ensemble, of which the first leads, and chaos.
    fn story() -> Story {
        let mut story = Story::of("liveness");
        story.zab(1, Leading).zab(2, Following).zab(3, Following).chaos();
        story
    }

    /// A broker that leads died, and its session is over.
    fn without_leader() -> Story {
        let mut story = story();
        story.controller(2, 2).crash(1).session_expired(1).decide(-1, &[2, 3]);
        story
    }

    /// Time passes, and something happens then.
    fn later(story: &mut Story, seconds: u64) -> &mut Story {
        story.wait(seconds).view(9, seconds)
    }

    #[test]
    fn a_partition_that_could_have_a_leader_has_one_in_the_middle_of_chaos_too() {
        later(&mut without_leader(), 31).fires(&["outage/leaderless"]);
        // offline-not-elected-on-return: what repairs it later is no excuse.
        later(&mut without_leader(), 31).elect(2, &[2, 3]).settle().wait(31).verify().fires(&["outage/leaderless"]);
        later(&mut without_leader(), 29).elect(2, &[2, 3]).settle().verify().quiet();
        later(without_leader().elect(2, &[2, 3]), 60).settle().verify().quiet();
    }

    #[test]
    fn what_an_election_lacks_excuses_it() {
        for fault in
            ["broker-2, broker-3", "broker-2 <-> broker-3, zk-1", "zk-1, zk-2", "zk-1 <-> zk-2, zk-3", "broker-2"]
        {
            let mut story = without_leader();
            later(story.fault("pause", fault), 40).elect(2, &[2, 3]).settle().verify().quiet();
        }
        later(without_leader().zab(1, Looking), 40).elect(2, &[2, 3]).settle().verify().quiet();
        // The leader's session lives: no one may depose it.
        later(story().crash(1), 40).elect(2, &[2, 3]).settle().verify().quiet();
    }

    #[test]
    fn the_clock_starts_when_the_last_obstacle_is_gone() {
        let healed = |seconds| {
            let mut story = without_leader();
            later(story.fault("pause", "broker-2, broker-3"), 40).healed();
            later(&mut story, seconds).elect(2, &[2, 3]).settle().verify();
            story
        };
        healed(29).quiet();
        healed(31).fires(&["outage/leaderless"]);
    }

    #[test]
    fn a_broker_that_reaches_the_controllers_is_not_fenced_for_long() {
        let fenced = |seconds| {
            let mut story = Story::of("liveness");
            story.kraft().quorum_leads(1, 1).quorum_follows(2, 1).quorum_follows(3, 1).chaos().fences(3);
            story.isr(1, &[1, 2]).wait(seconds).view(9, 1);
            story
        };
        fenced(31).fires(&["outage/fenced"]);
        fenced(29).unfences(3).isr(1, &[1, 2, 3]).settle().verify().quiet();
        let mut cut = fenced(0);
        cut.fault("partition", "broker-3 <-> controller-1, controller-2").wait(60).view(9, 60);
        cut.healed().unfences(3).isr(1, &[1, 2, 3]).settle().verify().quiet();
    }

    #[test]
    fn a_producer_that_nothing_keeps_from_its_leader_gets_its_records_acknowledged() {
        // keeps-former-leader.
        later(story().sent(0), 31).acked(0, 0).fires(&["outage/blocked"]);
        later(story().sent(0), 29).acked(0, 0).settle().verify().quiet();
        later(story().sent(0).fault("partition", "order-service-0 <-> broker-1"), 40)
            .acked(0, 0)
            .settle()
            .verify()
            .quiet();
        later(story().sent(0).fault("pause", "broker-3"), 40).acked(0, 0).settle().verify().quiet();
        later(story().isr(1, &[1]).sent(0), 40).acked(0, 0).isr(1, &[1, 2, 3]).settle().verify().quiet();
    }

    #[test]
    fn a_producer_may_know_only_brokers_that_wait_for_a_quorum() {
        let without_quorum = |is_fenced: bool| {
            let mut story = Story::of("liveness");
            story.kraft().quorum_leads(1, 1).quorum_follows(2, 1).quorum_follows(3, 1).chaos();
            if is_fenced {
                story.fences(3).isr(1, &[1, 2]);
            }
            later(story.fault("pause", "controller-2, controller-3").sent(0), 40).acked(0, 0);
            story
        };
        without_quorum(true).healed().unfences(3).isr(1, &[1, 2, 3]).settle().verify().quiet();
        without_quorum(false).fires(&["outage/blocked"]);
    }
}
