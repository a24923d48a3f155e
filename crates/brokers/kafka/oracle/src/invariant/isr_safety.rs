//! `isr-safety` (O6): checks the stored ISR of every partition.
//!
//! - Every running ISR member holds everything below the high watermark of any broker that believes it leads.
//! - The state is written conditionally: versions never repeat, and leader epochs never decrease.
//! - The leader is in the ISR, and the ISR is a subset of the replicas.
//! - A leader proposes to add only a follower that has reached its high watermark and the start of its epoch.
//! - The high watermark does not advance while the ISR is smaller than `min.insync.replicas`.
//!
//! Sources: `WeakIsr`, `StrongIsr`, `LeaderInIsr` in hachikuji/kafka-specification; `ReplicationQuorumSuperset` in
//! Vanlightly/kafka-tlaplus; KAFKA-7128, KAFKA-8836, KAFKA-15583, KIP-320, KIP-497, KIP-841.
//! Legal: a member that is down, unregistered, or has restarted since the state was stored; a member that lost data in
//! a power loss, until it catches up (`committed-durability` reports any resulting loss); an unclean leader.
//! Not checked: eligible leader replicas and reassignments (see `quorum`, for KRaft).

use std::borrow::Cow;

use judge::{Findings, Traffic, ViolationDraft};
use trace::{BrokerList, EventId, EventKind};

use crate::fold::{Decision, PartitionFold, Replica, Role};
use crate::judge::{EventContext, Oracle};
use crate::sparse::Slots;

/// One version of a partition's stored state.
#[derive(Clone, Copy)]
struct LeaderAndIsr {
    version: i32,
    epoch: i32,
    isr: BrokerList,
    event: EventId,
}

#[derive(Default)]
pub(crate) struct IsrSafety {
    stored: Slots<Vec<LeaderAndIsr>>,
}

impl Oracle for IsrSafety {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::HighWatermarkMoved
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let Some(index) = ctx.partition_index else { return };
        let fold = &ctx.world.partitions[index];
        match &ctx.event.kind {
            EventKind::HighWatermarkMoved { to, leading: true, .. } => {
                check_min_isr(ctx, fold, *to, findings);
                if let Some(decision) = &fold.decided {
                    let members = running_members(ctx, fold, decision);
                    let leader = PresumedLeader { broker: ctx.event.node.as_str().into(), hw: *to };
                    members.for_each(|member| check_member(ctx, fold, member, &leader, findings));
                }
            }
            EventKind::LeadershipDecided { leader, leader_epoch, isr, partition_epoch, .. } => {
                let state =
                    LeaderAndIsr { version: *partition_epoch, epoch: *leader_epoch, isr: *isr, event: ctx.event.id };
                self.on_stored(ctx, fold, state, *leader, findings);
            }
            EventKind::IsrChanged { isr, leader_epoch, partition_epoch, .. } => {
                let state =
                    LeaderAndIsr { version: *partition_epoch, epoch: *leader_epoch, isr: *isr, event: ctx.event.id };
                let leader = ctx.world.node(ctx.event.node).and_then(|node| node.broker).unwrap_or(-1);
                self.on_stored(ctx, fold, state, leader, findings);
            }
            EventKind::BecameLeader { isr, partition_epoch, .. } => {
                self.check_leader_isr(ctx, fold, *partition_epoch, *isr, findings);
            }
            EventKind::IsrProposed { isr, .. } => check_expansion(ctx, fold, *isr, findings),
            EventKind::Truncated { to, .. } => check_truncation(ctx, fold, *to, findings),
            _ => {}
        }
    }
}

/// A broker that believes it leads, and its high watermark.
struct PresumedLeader {
    broker: Cow<'static, str>,
    hw: i64,
}

/// The ISR members of `decision` that are running and have not restarted since.
fn running_members<'a>(
    ctx: &'a EventContext,
    fold: &'a PartitionFold,
    decision: &'a Decision,
) -> impl Iterator<Item = &'a Replica> {
    let members = decision.isr.iter().filter(|member| ctx.world.runs_as_member(*member, decision));
    members.filter_map(|member| fold.replica(member)).filter(|replica| replica.loaded)
}

/// Checks that the high watermark does not move while the ISR is smaller than `min.insync.replicas`.
fn check_min_isr(ctx: &EventContext, fold: &PartitionFold, to: i64, findings: &mut Findings) {
    let replica = ctx.world.replica(ctx.partition_index.expect("the event has a partition"), ctx.event.node);
    let (Some(Role::Leader { isr, .. }), Some(spec)) =
        (replica.map(|replica| replica.role), ctx.context.topics.get(&fold.partition.topic))
    else {
        return;
    };
    // A request for a deleted topic may auto-create it with the broker's settings instead of the scenario's.
    if fold.recreated.is_some() || ctx.world.is_deleted(fold.partition) {
        return;
    }
    findings.count_check();
    let min_isr = spec.min_insync.min(spec.replication).max(1);
    if (isr.len() as i32) < min_isr {
        let summary = format!(
            "{}: {} moved its high watermark to {to} with the ISR {isr}, and min.insync.replicas is {min_isr}",
            fold.partition, ctx.event.node
        );
        findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), "under-min-isr", summary));
    }
}

fn check_member(
    ctx: &EventContext,
    fold: &PartitionFold,
    member: &Replica,
    leader: &PresumedLeader,
    findings: &mut Findings,
) {
    if fold.unclean.is_some() || member.lost_data || ctx.world.is_deleted(fold.partition) {
        return;
    }
    findings.count_check();
    if member.log.end < leader.hw {
        let summary = format!(
            "{}: {} counts all below {} as committed, and the log of broker {}, in the ISR, ends at {}",
            fold.partition, leader.broker, leader.hw, member.broker, member.log.end
        );
        let decided = fold.decided.map_or(EventId::ROOT, |decision| decision.event);
        let draft = ViolationDraft::at(ctx.event, Some(fold.partition), "member-lacks-committed", summary);
        findings.raise(draft.with_evidence([decided]));
    }
}

/// Checks that each follower that a leader proposes to add to the ISR has caught up.
fn check_expansion(ctx: &EventContext, fold: &PartitionFold, proposed: BrokerList, findings: &mut Findings) {
    let replica = ctx.world.replica(ctx.partition_index.expect("the event has a partition"), ctx.event.node);
    let Some(leader @ Replica { role: Role::Leader { epoch, isr, .. }, .. }) = replica else { return };
    let Some(term) = fold.terms.iter().rfind(|term| (term.epoch, term.broker) == (*epoch, leader.broker)) else {
        return;
    };
    let required = leader.hw.max(term.start);
    for follower in proposed.iter().filter(|id| !isr.contains(*id)).filter_map(|id| fold.replica(id)) {
        // The follower may have lost records since it sent the fetch.
        let has_lost_since = follower.losses.iter().any(|loss| loss.event > term.event && loss.from >= required);
        let end = follower.log.end.max(follower.log.start);
        if end < required && !has_lost_since && !follower.lost_data && !ctx.world.was_ever_deleted(fold.partition) {
            let summary = format!(
                "{}: {} proposes broker {} for the ISR, whose log ends at {end}; the high watermark is {}, and leader \
                 epoch {epoch} began at {}",
                fold.partition, ctx.event.node, follower.broker, leader.hw, term.start
            );
            let draft = ViolationDraft::at(ctx.event, Some(fold.partition), "expanded-early", summary);
            findings.raise(draft.with_evidence([term.event]));
        }
    }
}

/// The brokers that currently believe they lead.
fn presumed_leaders(fold: &PartitionFold) -> impl Iterator<Item = PresumedLeader> {
    let leading = fold.replicas.iter().filter(|replica| replica.role.is_leader());
    leading.map(|replica| PresumedLeader { broker: format!("broker {}", replica.broker).into(), hw: replica.hw })
}

fn check_truncation(ctx: &EventContext, fold: &PartitionFold, to: i64, findings: &mut Findings) {
    let replica = ctx.world.replica(ctx.partition_index.expect("the event has a partition"), ctx.event.node);
    let (Some(replica), Some(decision)) = (replica, &fold.decided) else { return };
    let is_running_member = decision.isr.contains(replica.broker) && ctx.world.runs_as_member(replica.broker, decision);
    if !is_running_member || fold.unclean.is_some() || replica.lost_data {
        return;
    }
    for leader in presumed_leaders(fold) {
        findings.count_check();
        if to < leader.hw.min(replica.log.end) {
            let summary = format!(
                "{}: broker {}, in the ISR, cut its log to {to}, and {} counts all below {} as committed",
                fold.partition, replica.broker, leader.broker, leader.hw
            );
            let draft = ViolationDraft::at(ctx.event, Some(fold.partition), "member-cut-committed", summary);
            findings.raise(draft.with_evidence([decision.event]));
        }
    }
}

impl IsrSafety {
    fn on_stored(
        &mut self,
        ctx: &EventContext,
        fold: &PartitionFold,
        state: LeaderAndIsr,
        leader: i32,
        findings: &mut Findings,
    ) {
        findings.count_check();
        self.check_versions(ctx, fold, state, findings);
        let partition = fold.partition;
        let isr = state.isr;
        let mut report = |kind: &str, detail: String| {
            let summary = format!("{partition}: the ISR {isr} was stored, {detail}");
            findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary));
        };
        if isr.is_empty() && !ctx.context.kraft {
            report("empty-isr", "without any member".to_owned());
        }
        if leader > 0 && !isr.contains(leader) {
            report("leader-outside", format!("and its leader, broker {leader}, is not in it"));
        }
        let newest = fold.decided.is_none_or(|decision| decision.partition_epoch < state.version);
        let non_replica = isr.iter().find(|member| !fold.assigned.contains(*member));
        if let Some(non_replica) = non_replica.filter(|_| !fold.assigned.is_empty() && newest) {
            report("outside-replicas", format!("with broker {non_replica}, which is no replica"));
        }
        let unclean = matches!(ctx.event.kind, EventKind::LeadershipDecided { unclean: true, .. });
        if unclean && !ctx.context.unclean {
            report("unclean-election", "from outside the ISR, though unclean elections are off".to_owned());
        }
        if !newest || unclean {
            return;
        }
        // Only running members can be checked. The others load their logs when they restart.
        for leader in presumed_leaders(fold) {
            let members =
                isr.iter().filter(|member| ctx.world.broker(*member).is_some_and(|node| node.alive && node.registered));
            for member in members.filter_map(|member| fold.replica(member)).filter(|replica| replica.loaded) {
                check_member(ctx, fold, member, &leader, findings);
            }
        }
    }

    /// Checks that each version is written once, and that leader epochs do not decrease as versions increase.
    fn check_versions(
        &mut self,
        ctx: &EventContext,
        fold: &PartitionFold,
        state: LeaderAndIsr,
        findings: &mut Findings,
    ) {
        let stored = self.stored.at(ctx.partition_index.expect("the event has a partition"));
        let mut report = |kind: &str, other: &LeaderAndIsr| {
            let summary = format!(
                "{}: version {} of its state was written in leader epoch {} (ISR {}), version {} in epoch {} (ISR {})",
                fold.partition, other.version, other.epoch, other.isr, state.version, state.epoch, state.isr
            );
            findings
                .raise(ViolationDraft::at(ctx.event, Some(fold.partition), kind, summary).with_evidence([other.event]));
        };
        match stored.binary_search_by_key(&state.version, |known| known.version) {
            Ok(index) => {
                let known = stored[index];
                if (known.epoch, known.isr.sorted()) != (state.epoch, state.isr.sorted()) {
                    report("version-written-twice", &known);
                }
            }
            Err(index) => {
                let before = index.checked_sub(1).map(|index| stored[index]).filter(|b| b.epoch > state.epoch);
                let after = stored.get(index).copied().filter(|after| after.epoch < state.epoch);
                if let Some(other) = before.or(after) {
                    report("stale-write", &other);
                }
                stored.insert(index, state);
            }
        }
    }

    /// Checks that the ISR sent to a new leader is the stored one.
    fn check_leader_isr(
        &mut self,
        ctx: &EventContext,
        fold: &PartitionFold,
        version: i32,
        isr: BrokerList,
        findings: &mut Findings,
    ) {
        let stored = self.stored.at(ctx.partition_index.expect("the event has a partition"));
        let Ok(index) = stored.binary_search_by_key(&version, |known| known.version) else { return };
        findings.count_check();
        let known = stored[index];
        if known.isr.sorted() != isr.sorted() {
            let summary = format!(
                "{}: {} was told the ISR {isr} of version {version}, which was stored as {}",
                fold.partition, ctx.event.node, known.isr
            );
            let draft = ViolationDraft::at(ctx.event, Some(fold.partition), "leader-told-another", summary);
            findings.raise(draft.with_evidence([known.event]));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("isr-safety")
    }

    #[test]
    fn isr_that_shrinks_and_grows_with_replication_passes() {
        let mut run = new_run();
        run.commit(2).isr(1, &[1, 2]).produce(1, 1).replicate(1, 2).hw(1, 3);
        run.replicate(1, 3).isr(1, &[1, 2, 3]).crash(1).elect(2, &[2, 3]).assert_passes();
    }

    #[test]
    fn follower_that_joins_without_committed_records_is_reported() {
        // isr-join-before-epoch-start, KAFKA-7128.
        let mut run = new_run();
        run.isr(1, &[1, 2]).produce(1, 1).replicate(1, 2).hw(1, 1).isr(1, &[1, 2, 3]);
        run.assert_violations(&["expanded-early", "member-lacks-committed"]);
    }

    #[test]
    fn high_watermark_that_advances_under_min_isr_is_reported() {
        // hw-advances-under-min-isr, KAFKA-15583: `min.insync.replicas` is 2.
        new_run().isr(1, &[1]).produce(1, 1).hw(1, 1).assert_violations(&["under-min-isr"]);
        // A producer may have auto-created the topic again, without that setting.
        new_run().recreate().isr(1, &[1]).produce(1, 1).hw(1, 1).assert_passes();
        new_run().isr(1, &[1, 2]).produce(1, 1).replicate(1, 2).hw(1, 1).assert_passes();
    }

    #[test]
    fn member_that_is_down_or_not_yet_readmitted_is_not_checked() {
        let mut run = new_run();
        run.produce(1, 1).replicate(1, 2).replicate(1, 3).power_loss(3).hw(1, 1);
        run.restart(3, 0).produce(1, 1).replicate(1, 2).hw(1, 2).assert_passes();
    }

    #[test]
    fn restarted_member_is_checked_once_it_is_readmitted() {
        let mut run = new_run();
        run.crash(3).boot(3, 0).produce(1, 1).replicate(1, 2).hw(1, 1).assert_passes();
        run.register(3).produce(1, 1).replicate(1, 2).hw(1, 2).assert_passes();
        run.isr(1, &[1, 2, 3]).assert_violations(&["member-lacks-committed"]);
    }

    #[test]
    fn a_member_that_lost_data_in_a_power_loss_is_excused_until_it_has_caught_up() {
        let mut run = new_run();
        run.commit(1)
            .power_loss(1)
            .power_loss(3)
            .restart(1, 1)
            .restart(3, 0)
            .elect(1, &[1, 3])
            .hw(1, 1)
            .assert_passes();
        run.replicate(1, 3).hw(3, 1).truncate(3, 0).assert_violations(&["member-cut-committed"]);
    }

    #[test]
    fn member_whose_session_expired_is_not_checked() {
        new_run().session_expired(3).produce(1, 1).replicate(1, 2).hw(1, 1).commit(0).isr(1, &[1, 2]).assert_passes();
    }

    #[test]
    fn member_that_truncates_committed_records_is_reported() {
        new_run().commit(2).truncate(3, 1).assert_violations(&["member-cut-committed"]);
        new_run().commit(2).isr(1, &[1, 2]).truncate(3, 1).assert_passes();
    }

    #[test]
    fn isr_write_by_a_deposed_leader_is_reported() {
        // isr-blind-write, KAFKA-8836.
        new_run().decide(2, &[2, 3]).become_leader(2).isr_as(1, 0, &[1], 2).assert_violations(&["stale-write"]);
        new_run().decide(2, &[2, 3]).isr_as(1, 0, &[1], 1).assert_violations(&["version-written-twice"]);
    }

    #[test]
    fn writes_may_be_reported_in_any_order() {
        new_run().decide_as(2, 1, &[2, 3], 2, 1).isr_as(1, 0, &[1, 2], 1).assert_passes();
        let mut late = new_run();
        late.decide_as(2, 1, &[2, 3], 2, 1).isr_as(1, 0, &[1, 2, 3], 1).become_leader(2).become_follower(3);
        late.produce(2, 1).replicate(2, 3).hw(2, 1).assert_passes();
    }

    #[test]
    fn leader_outside_the_isr_or_isr_outside_the_replicas_is_reported() {
        new_run().decide(2, &[1, 3]).assert_violations(&["leader-outside"]);
        new_run().decide(2, &[2, 4]).assert_violations(&["outside-replicas"]);
    }

    #[test]
    fn unclean_election_is_reported_only_if_it_is_disabled() {
        let mut forbidden = new_run();
        forbidden.isr(1, &[1, 2]).produce(1, 1).replicate(1, 2).hw(1, 1).forbid_unclean().elect_unclean(3);
        forbidden.assert_violations(&["unclean-election"]);
        let mut allowed = new_run();
        allowed.isr(1, &[1, 2]).produce(1, 1).replicate(1, 2).hw(1, 1).elect_unclean(3).produce(3, 1);
        allowed.assert_passes();
    }

    #[test]
    fn proposal_of_a_follower_below_the_high_watermark_or_the_epoch_start_is_reported() {
        let shrunk_run = || {
            let mut run = TestRun::new("isr-safety");
            run.isr(1, &[1, 2]).produce(1, 2).replicate(1, 2);
            run
        };
        shrunk_run().propose(1, &[1, 2, 3]).assert_passes();
        shrunk_run().hw(1, 2).replicate(1, 3).propose(1, &[1, 2, 3]).assert_passes();
        shrunk_run().hw(1, 2).propose(1, &[1, 2, 3]).assert_violations(&["expanded-early"]);
        shrunk_run().elect(2, &[1, 2]).propose(2, &[1, 2, 3]).assert_violations(&["expanded-early"]);
    }
}
