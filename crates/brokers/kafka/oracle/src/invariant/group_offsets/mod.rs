//! `group-offsets` (O15): checks the committed offsets of consumer groups.
//!
//! - A commit is accepted only from a member of the current generation, as of the request's arrival, or while the group
//!   is empty. With the consumer protocol the member epoch decides (see `member_epochs`).
//! - A commit is acknowledged only once it is replicated.
//! - A coordinator serves the last acknowledged commit, also after a failover.
//! - An offset is expired or deleted only when no member reads its topic.
//! - A member commits no more than it has polled, and does not go back.
//! - No offset is served as stable while a transaction may change it (see `stable_offsets`).
//! - A program commits no offset beyond those that brokers have sent to its group.
//!
//! Sources: KIP-211, KIP-345; KAFKA-5600 (stale after a failover), KAFKA-4682 (expiry), KAFKA-14196 and KAFKA-14024
//! (polls during the commit before a revocation), librdkafka before 1.9.0 (a stored offset committed after the
//! partition came back).
//! Legal:
//! - responses of a deposed coordinator;
//! - the loss of replicated commits by a power loss, a disk or an unclean election (`committed-durability` reports
//!   that);
//! - serving a commit that was never acknowledged;
//! - the return of a removed offset, since coordinators do not wait for tombstones;
//! - a commit that arrives after its client abandoned it;
//! - going back after a declared reset;
//! - with `offsets.commit.required.acks` other than all, the loss of a commit that only one broker had.
//!
//! Not checked: that a served offset not known to be accepted was ever sent; when an empty group's offsets may expire;
//! that a transactional commit takes effect with its marker.

mod member_epochs;
mod stable_offsets;

use std::collections::VecDeque;

use judge::{Findings, Traffic, ViolationDraft};
use trace::{EventId, EventKind, Name, Partition};

use self::member_epochs::EpochFencing;
use self::stable_offsets::StableOffsets;
use crate::fold::{BatchLookup, Replica};
use crate::judge::{EventContext, Oracle};
use crate::sparse::Table;

/// The number of commits kept per group and partition.
const MAX_COMMITS: usize = 256;

/// An accepted commit.
#[derive(Clone, Copy)]
struct Commit {
    offset: i64,
    /// The offset of the commit's record in `__consumer_offsets`. `batch` has that batch's leader epoch and CRC.
    at: i64,
    batch: (i32, u32),
    client: Name,
    generation: i32,
    coordinator: Name,
    event: EventId,
    /// Whether the commit was below the high watermark when it was accepted. Losing it then breaks other invariants
    /// too.
    replicated: bool,
}

/// A group's commits for one partition, in log order.
#[derive(Default)]
struct CommitHistory {
    commits: VecDeque<Commit>,
    removed: bool,
    /// The offsets of the commits that any coordinator accepted, newest last.
    accepted: VecDeque<i64>,
    /// Whether an offset was ever expired or deleted. A commit in flight at that time is acknowledged but has no
    /// effect.
    was_ever_removed: bool,
}

/// A consumer's progress in one partition.
#[derive(Default)]
struct ConsumerProgress {
    /// The event and generation of the last assignment of the partition.
    assigned: EventId,
    assigned_in: i32,
    /// The last and the lowest offset to which the position was reset since that assignment.
    start: Option<i64>,
    lowest: Option<i64>,
    next: i64,
    /// The highest position so far, over all assignments.
    furthest: i64,
    polled_at: u64,
    /// The last commit acknowledged after the last poll.
    acked: Option<i64>,
    /// Whether a commit failed after the last poll.
    failed: bool,
    /// The offsets of commits that the consumer abandoned without a response.
    abandoned: Vec<i64>,
}

#[derive(Default)]
pub(crate) struct GroupOffsets {
    /// The partition of `__consumer_offsets` that stores each group.
    offsets_partitions: Table<Name, Partition>,
    committed: Table<(Name, Partition), CommitHistory>,
    /// By client and partition.
    consumers: Table<(Name, Partition), ConsumerProgress>,
    epoch_fencing: EpochFencing,
    stable_offsets: StableOffsets,
}

impl Oracle for GroupOffsets {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Polled
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        self.stable_offsets.observe(ctx, findings);
        let event = ctx.event;
        self.epoch_fencing.observe(ctx, findings);
        match &event.kind {
            EventKind::OffsetCommitChecked { group, member, generation } => {
                let Some(members) = ctx.world.groups.get(group).and_then(|it| it.member_epochs(event.node)) else {
                    return check_committer(ctx, *group, *member, *generation, findings);
                };
                let log_end = self.coordinator_replica(ctx, *group).map_or(i64::MAX, |replica| replica.log.end);
                self.epoch_fencing.check_committer(ctx, (*group, *member, *generation), members, log_end, findings);
            }
            EventKind::OffsetCommitted { group, partition, offset, member, generation, at } => {
                let known = ctx.world.groups.get(group).and_then(|group| group.members.get(member));
                let client = known.map_or(*member, |member| member.client);
                let (coordinator, batch) = (event.node, (-1, 0));
                let (generation, event) = (*generation, event.id);
                let replicated = true;
                let commit =
                    Commit { offset: *offset, at: *at, batch, client, generation, coordinator, event, replicated };
                check_sent(ctx, (*group, *partition), &commit, findings);
                self.on_accepted(ctx, (*group, *partition), commit, findings);
            }
            EventKind::OffsetServed { group, partition, offset, .. } => {
                self.check_served(ctx, (*group, *partition), *offset, findings);
            }
            EventKind::OffsetForgotten { group, partition, reason, .. } => {
                let committed = self.committed.entry((*group, *partition)).or_default();
                (committed.removed, committed.was_ever_removed) = (true, true);
                check_removed(ctx, (*group, *partition), *reason, findings);
            }
            EventKind::PartitionsRevoked { group, partitions, lost: false, .. } => {
                partitions.iter().for_each(|partition| self.check_revoked(ctx, *group, *partition, findings));
            }
            EventKind::CommitAcked { group, partition, offset, .. } => {
                self.check_acked(ctx, (*group, *partition), *offset, findings);
                self.track_consumer(ctx);
            }
            _ => self.track_consumer(ctx),
        }
    }
}

/// Checks that a commit comes from a member of the current generation, or from a non-member while the group is empty.
fn check_committer(ctx: &EventContext, group: Name, member: Name, generation: i32, findings: &mut Findings) {
    let (event, known) = (ctx.event, ctx.world.groups.get(&group));
    // A group that only stores offsets reports no state.
    let Some(view) = known.and_then(|group| group.view(event.node)) else { return };
    findings.count_check();
    let mut report = |kind: &str, detail: String, proof: EventId| {
        let committer = if member.as_str().is_empty() { "someone outside" } else { member.as_str() };
        let summary =
            format!("group {group}: {} took a commit of {committer} in generation {generation}, {detail}", event.node);
        findings.raise(ViolationDraft::at(event, None, kind, summary).with_evidence([proof]));
    };
    if generation < 0 {
        if view.has_members() {
            report("from-outside", "and the group has members".to_owned(), view.event);
        }
        return;
    }
    if generation != view.generation {
        report("stale-generation", format!("and the group is in generation {}", view.generation), view.event);
    }
    match known.and_then(|group| group.members.get(&member)) {
        None => report("not-a-member", "and it never joined".to_owned(), EventId::ROOT),
        Some(member) => {
            if let Some(left) = member.left.filter(|left| left.coordinator == event.node) {
                report("not-a-member", "and it had left".to_owned(), left.event);
            }
        }
    }
}

/// Checks that no live member reads the topic of an expired or deleted offset.
fn check_removed(ctx: &EventContext, (group, partition): (Name, Partition), reason: Name, findings: &mut Findings) {
    let Some(known) = ctx.world.groups.get(&group).filter(|_| !ctx.world.was_ever_deleted(partition)) else { return };
    // A consumer group reports the removal of a member only when its record is replicated.
    let offsets = ctx.world.offsets_partition(group).and_then(|it| ctx.world.find(it));
    let replica = offsets.and_then(|(index, _)| ctx.world.replica(index, ctx.event.node));
    if known.member_epochs(ctx.event.node).is_some() && replica.is_some_and(|it| it.hw < it.log.end) {
        return;
    }
    findings.count_check();
    let is_subscribed = |client: Name| {
        let spec = ctx.context.clients.get(&client);
        spec.is_some_and(|spec| spec.group == Some(group) && spec.topics.contains(&partition.topic))
    };
    if let Some((_, member)) = known.live_members(ctx.event.node).find(|(_, member)| is_subscribed(member.client)) {
        let summary =
            format!("{partition}: group {group}: the committed offset was {reason}, and {} reads it", member.client);
        let kind = format!("{reason}-while-read");
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary).with_evidence([member.joined]));
    }
}

/// Whether a replica certainly lacks a commit.
fn lacks(replica: &Replica, commit: &Commit) -> bool {
    match replica.log.at(commit.at) {
        BatchLookup::Batch(batch) => (batch.epoch, batch.crc) != commit.batch,
        BatchLookup::Absent => true,
        BatchLookup::Unknown => false,
    }
}

/// The epoch and CRC of the replica's batch at offset `at`, if it is known.
fn batch_at(replica: &Replica, at: i64) -> Option<(i32, u32)> {
    match replica.log.at(at) {
        BatchLookup::Batch(batch) => Some((batch.epoch, batch.crc)),
        BatchLookup::Absent | BatchLookup::Unknown => None,
    }
}

impl CommitHistory {
    /// The last commit before offset `limit` that this replica's log holds.
    fn last(&self, replica: &Replica, limit: i64) -> Option<&Commit> {
        let before = self.commits.iter().rev().filter(|commit| commit.at < limit);
        before.into_iter().find(|commit| batch_at(replica, commit.at) == Some(commit.batch))
    }

    /// The newest commit, if it was acknowledged before it was replicated and this replica lacks it.
    fn lost(&self, replica: &Replica) -> Option<&Commit> {
        let newest = self.commits.iter().max_by_key(|commit| commit.event)?;
        (!newest.replicated && lacks(replica, newest)).then_some(newest)
    }

    fn insert(&mut self, commit: Commit) {
        self.removed = false;
        let index = self.commits.partition_point(|known| known.at < commit.at);
        match self.commits.get_mut(index) {
            // The end of the log was lost, and its offsets are reused.
            Some(known) if known.at == commit.at => *known = commit,
            _ => self.commits.insert(index, commit),
        }
        if self.commits.len() > MAX_COMMITS {
            self.commits.pop_front();
        }
    }
}

impl GroupOffsets {
    /// The event's broker's replica of the group's `__consumer_offsets` partition, if it leads.
    fn coordinator_replica<'a>(&mut self, ctx: &'a EventContext, group: Name) -> Option<&'a Replica> {
        let group_partition = match self.offsets_partitions.get(&group) {
            Some(group_partition) => *group_partition,
            None => {
                let group_partition = ctx.world.offsets_partition(group)?;
                self.offsets_partitions.insert(group, group_partition);
                group_partition
            }
        };
        let fold = ctx.world.partition(group_partition)?;
        let replica = fold.replica(ctx.world.node(ctx.event.node)?.broker?)?;
        replica.role.is_leader().then_some(replica)
    }

    /// Records an accepted commit, and checks that its member may commit that offset.
    fn on_accepted(&mut self, ctx: &EventContext, key: (Name, Partition), mut commit: Commit, findings: &mut Findings) {
        let accepted = &mut self.committed.entry(key).or_default().accepted;
        accepted.push_back(commit.offset);
        if accepted.len() > MAX_COMMITS {
            accepted.pop_front();
        }
        let Some(replica) = self.coordinator_replica(ctx, key.0) else { return };
        let Some(batch) = batch_at(replica, commit.at) else { return };
        commit.batch = batch;
        commit.replicated = ctx.context.lone_commits || replica.hw > commit.at;
        if !commit.replicated {
            raise_unreplicated(ctx, key, &commit, replica, findings);
        }
        let committed = self.committed.entry(key).or_default();
        if commit.generation >= 0
            && let Some(progress) = self.consumers.get(&(commit.client, key.1))
            && !ctx.world.was_ever_deleted(key.1)
        {
            check_polled(ctx, key, &commit, progress, findings);
            let before = committed.last(replica, commit.at).filter(|_| !committed.removed);
            // A commit of an earlier assignment may have waited long to be replicated.
            let is_current_assignment = commit.generation >= progress.assigned_in;
            if let Some(before) = before.filter(|before| before.offset > commit.offset && is_current_assignment) {
                check_regression(ctx, key, (&commit, before), progress, findings);
            }
        }
        committed.insert(commit);
    }

    fn check_served(&mut self, ctx: &EventContext, key: (Name, Partition), offset: i64, findings: &mut Findings) {
        let Some(replica) = self.coordinator_replica(ctx, key.0) else { return };
        let fold = self
            .offsets_partitions
            .get(&key.0)
            .and_then(|offsets_partition| ctx.world.partition(*offsets_partition))
            .expect("the coordinator's partition is folded");
        let is_deposed = fold.decided.is_some_and(|decided| decided.epoch > replica.role.epoch());
        let is_exempt = fold.unclean.is_some() || fold.rewritten.is_some() || ctx.world.was_ever_deleted(key.1);
        let Some(committed) = self.committed.get(&key).filter(|it| !it.removed && !is_deposed && !is_exempt) else {
            return;
        };
        findings.count_check();
        if let Some(lost) = committed.lost(replica).filter(|lost| lost.offset != offset) {
            return findings.raise(lost_after_failover(ctx, key, offset, lost));
        }
        let Some(last) = committed.last(replica, i64::MAX) else { return };
        let is_older = || committed.commits.iter().any(|commit| commit.at < last.at && commit.offset == offset);
        let kind = match offset {
            _ if offset == last.offset => return,
            -1 => "lost",
            _ if is_older() => "stale",
            // The offset may be from a commit that was never acknowledged.
            _ => return,
        };
        let ((group, partition), node) = (key, ctx.event.node);
        let served = format_offset(offset);
        let summary = format!(
            "{partition}: group {group}: {node} tells the committed offset {served}, and its log has a commit of {} at {}",
            last.offset, last.at
        );
        let kind = if last.coordinator == node { kind.to_owned() } else { format!("{kind}/after-failover") };
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary).with_evidence([last.event]));
    }

    /// Checks that a coordinator accepted the commit that a member saw acknowledged.
    fn check_acked(&self, ctx: &EventContext, key: (Name, Partition), offset: i64, findings: &mut Findings) {
        findings.count_check();
        let known = self.committed.get(&key);
        let is_excused = ctx.world.was_ever_deleted(key.1) || known.is_some_and(|it| it.was_ever_removed);
        if !is_excused && !known.is_some_and(|it| it.accepted.contains(&offset)) {
            let ((group, partition), client) = (key, ctx.event.node);
            let summary = format!(
                "{partition}: {client} of group {group} was told that {offset} is committed, and no coordinator has stored that"
            );
            findings.raise(ViolationDraft::at(ctx.event, Some(partition), "acked-unstored", summary));
        }
    }

    /// Checks that a consumer with auto-commit has committed its position before it revokes a partition.
    fn check_revoked(&mut self, ctx: &EventContext, group: Name, partition: Partition, findings: &mut Findings) {
        let client = ctx.event.node;
        let timeout = ctx.context.clients.get(&client).map_or(0, |spec| spec.revocation_commit_ns);
        let Some(progress) = self.consumers.get(&(client, partition)) else { return };
        let waited = ctx.event.at.saturating_sub(progress.polled_at);
        let (Some(acked), false) = (progress.acked, progress.failed || waited >= timeout) else { return };
        findings.count_check();
        let log_end = ctx.world.partition(partition).and_then(|fold| fold.leader()).map_or(0, |it| it.log.end);
        if acked < progress.next && progress.next <= log_end && !ctx.world.was_ever_deleted(partition) {
            let summary = format!(
                "{partition}: {client} of group {group} gives it up at offset {}, and its last commit, acknowledged since its last poll, \
                 is {acked}",
                progress.next
            );
            findings.raise(ViolationDraft::at(ctx.event, Some(partition), "revoked-uncommitted", summary));
        }
    }

    /// Tracks a group member's assignments, positions and commit results.
    fn track_consumer(&mut self, ctx: &EventContext) {
        let event = ctx.event;
        match &event.kind {
            EventKind::RecordPolled { partition, offset, .. } => {
                let Some(progress) = self.consumers.get_mut(&(event.node, *partition)) else { return };
                progress.next = ctx.range.end(*offset);
                progress.furthest = progress.furthest.max(progress.next);
                (progress.polled_at, progress.acked, progress.failed) = (event.at, None, false);
            }
            EventKind::PositionReset { partition, to, .. } => {
                let Some(progress) = self.consumers.get_mut(&(event.node, *partition)) else { return };
                (progress.start, progress.next, progress.acked) = (Some(*to), *to, None);
                progress.lowest = Some(progress.lowest.map_or(*to, |lowest| lowest.min(*to)));
                progress.furthest = progress.furthest.max(*to);
            }
            EventKind::PartitionsAssigned { generation, partitions, .. } => {
                for partition in partitions {
                    let progress = self.consumers.entry((event.node, *partition)).or_default();
                    (progress.assigned, progress.assigned_in) = (event.id, *generation);
                    (progress.start, progress.lowest, progress.acked) = (None, None, None);
                }
            }
            EventKind::CommitAcked { partition, offset, .. } => {
                if let Some(progress) = self.consumers.get_mut(&(event.node, *partition)) {
                    progress.acked = Some(*offset);
                }
            }
            EventKind::CommitFailed { partition, offset, error, .. } => {
                let Some(progress) = self.consumers.get_mut(&(event.node, *partition)) else { return };
                progress.failed = true;
                if matches!(error.as_str(), "NETWORK_EXCEPTION" | "REQUEST_TIMED_OUT")
                    && !progress.abandoned.contains(offset)
                {
                    progress.abandoned.push(*offset);
                }
            }
            _ => {}
        }
    }
}

fn format_offset(offset: i64) -> String {
    if offset < 0 { "none".to_owned() } else { offset.to_string() }
}

/// Reports a commit that was acknowledged before all in-sync replicas had it.
fn raise_unreplicated(
    ctx: &EventContext,
    (group, partition): (Name, Partition),
    commit: &Commit,
    coordinator_replica: &Replica,
    findings: &mut Findings,
) {
    let summary = format!(
        "{partition}: group {group}: {} acknowledged the commit of {} at {}, and only what is below {} is replicated",
        commit.coordinator, commit.offset, commit.at, coordinator_replica.hw
    );
    findings.raise(ViolationDraft::at(ctx.event, Some(partition), "unreplicated", summary));
}

fn lost_after_failover(
    ctx: &EventContext,
    (group, partition): (Name, Partition),
    offset: i64,
    lost: &Commit,
) -> ViolationDraft {
    let summary = format!(
        "{partition}: group {group}: {} acknowledged the commit of {}, and {} tells the committed offset {}: its log lacks that commit",
        lost.coordinator,
        lost.offset,
        ctx.event.node,
        format_offset(offset)
    );
    ViolationDraft::at(ctx.event, Some(partition), "lost/after-failover", summary).with_evidence([lost.event])
}

/// Checks that a program commits no offset beyond all that Fetch, ListOffsets and OffsetFetch have given to its group.
fn check_sent(ctx: &EventContext, (group, partition): (Name, Partition), commit: &Commit, findings: &mut Findings) {
    if commit.generation < 0 || !ctx.context.programs.contains(&commit.client) || ctx.records.is_verifying() {
        return;
    }
    findings.count_check();
    let furthest = ctx.records.programs.furthest(group, partition);
    if commit.offset > furthest {
        let summary = format!(
            "{partition}: {} of group {group} committed {}, and was never sent the record at offset {furthest}",
            commit.client, commit.offset
        );
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), "never-sent", summary));
    }
}

/// Checks that a member does not commit past records that it never polled.
fn check_polled(
    ctx: &EventContext,
    key: (Name, Partition),
    commit: &Commit,
    progress: &ConsumerProgress,
    findings: &mut Findings,
) {
    let (group, partition) = key;
    let compacted = ctx.context.topics.get(&partition.topic).is_some_and(|spec| spec.compacted);
    let Some(leader) = ctx.world.partition(partition).and_then(|fold| fold.leader()).filter(|_| !compacted) else {
        return;
    };
    findings.count_check();
    let from = progress.furthest.max(leader.log.start);
    let mut members = ctx.context.clients.values();
    let reader = members.find(|spec| spec.group == Some(group));
    let mut passed = leader.log.range(from, commit.offset).iter();
    if commit.offset > from && passed.any(|batch| ctx.world.is_delivered_to(partition, batch, reader)) {
        let summary = format!(
            "{partition}: {} of group {group} committed {}, and was never given what is at {from}",
            commit.client, commit.offset
        );
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), "unread", summary));
    }
}

/// Checks a commit that is lower than the previous one. That is legal only after a declared reset, or if the member
/// could not know of the previous commit.
fn check_regression(
    ctx: &EventContext,
    (group, partition): (Name, Partition),
    (commit, before): (&Commit, &Commit),
    progress: &ConsumerProgress,
    findings: &mut Findings,
) {
    // With the consumer protocol, a member's epoch rises while it keeps the partition.
    let has_epochs = ctx.world.groups.get(&group).is_some_and(|it| it.member_epochs(ctx.event.node).is_some());
    let is_same_assignment =
        before.generation == commit.generation || (has_epochs && before.generation >= progress.assigned_in);
    let is_own = before.client == commit.client && is_same_assignment && before.event > progress.assigned;
    let is_regression = if is_own {
        // The position has passed the member's own commit, and was not reset since.
        progress.start.is_none_or(|start| start <= before.offset) && before.offset <= progress.next
    } else {
        before.event < progress.assigned && progress.lowest.is_none_or(|lowest| lowest > commit.offset)
    };
    if is_regression && !progress.abandoned.contains(&commit.offset) {
        let summary = format!(
            "{partition}: {} of group {group} committed {} though {} was committed, and its position was not reset to there",
            commit.client, commit.offset, before.offset
        );
        let draft = ViolationDraft::at(ctx.event, Some(partition), "went-back", summary);
        findings.raise(draft.with_evidence([before.event, progress.assigned]));
    }
}

#[cfg(test)]
mod tests;
