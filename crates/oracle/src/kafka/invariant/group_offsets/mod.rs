//! O15: a commit is written only for a member of the group's generation, as it is when the request comes (for others only while the group
//! is empty); it is acknowledged when it is replicated, and only then; a coordinator tells the last commit that was acknowledged, also
//! after a failover; an offset is forgotten only when no one reads its topic; a member commits no more than it was given, and takes
//! nothing back.
//!
//! From: KIP-211, KIP-345; KAFKA-5600 (stale after a failover), KAFKA-4682 (expiry), KAFKA-14196 and KAFKA-14024 (polls during the
//! commit before a revocation), librdkafka before 1.9.0 (a stored offset committed after the partition came back).
//! Legal: answers of a coordinator that is deposed and not aware of it; commits that were replicated and that the log lost (a power loss,
//! a disk, an unclean election: committed-durability tells of that); a commit that is told without ever having been acknowledged; the
//! return of a forgotten offset, since tombstones are not waited for; a commit whose client gave it up and whose frame arrives all the
//! same; going back after a declared reset; with `offsets.commit.required.acks` other than all, the loss of what one broker had.
//! Not checked: that what is told and was never known to be accepted was ever sent; when an empty group's offsets may expire;
//! transactional commits.

use std::collections::VecDeque;

use trace::{EventId, EventKind, Name, Partition};

use crate::finding::{Charge, Findings};
use crate::judge::{Moment, Oracle};
use crate::kafka::fold::{Held, Replica};
use crate::sparse::Table;
use crate::traffic::Traffic;

/// Commits of one partition that are remembered.
const REMEMBERED: usize = 256;

/// An accepted commit.
#[derive(Clone, Copy)]
struct Commit {
    offset: i64,
    /// Where its record is in `__consumer_offsets`, and the batch's leader epoch and CRC.
    at: i64,
    batch: (i32, u32),
    client: Name,
    generation: i32,
    coordinator: Name,
    event: EventId,
    /// Whether it was below the high watermark when it was accepted: what loses it then breaks more than commits.
    replicated: bool,
}

/// What a group has committed in a partition, in the order of the log.
#[derive(Default)]
struct Committed {
    commits: VecDeque<Commit>,
    forgotten: bool,
    /// The offsets of all commits that a coordinator accepted, the last ones at the end.
    accepted: VecDeque<i64>,
    /// Whether an offset was ever forgotten: a commit on its way is then answered, and does not count.
    was_forgotten: bool,
}

/// What a consumer was given of a partition.
#[derive(Default)]
struct Reach {
    /// When it was last assigned the partition, and in which generation.
    assigned: EventId,
    assigned_in: i32,
    /// Where its position was reset to last, and at least, since then.
    start: Option<i64>,
    lowest: Option<i64>,
    next: i64,
    /// The furthest it has ever been.
    furthest: i64,
    polled_at: u64,
    /// The last commit acknowledged after the last poll.
    acked: Option<i64>,
    /// Whether a commit failed after the last poll.
    failed: bool,
    /// Offsets of commits that it gave up without an answer.
    given_up: Vec<i64>,
}

#[derive(Default)]
pub(crate) struct GroupOffsets {
    /// The partition of `__consumer_offsets` that keeps each group.
    homes: Table<Name, Partition>,
    committed: Table<(Name, Partition), Committed>,
    /// By client and partition.
    reaches: Table<(Name, Partition), Reach>,
}

impl Oracle for GroupOffsets {
    fn looks_at(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Polled
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        let event = moment.event;
        match &event.kind {
            EventKind::OffsetCommitChecked { group, member, generation } => {
                check_right(moment, *group, *member, *generation, findings);
            }
            EventKind::OffsetCommitted { group, partition, offset, member, generation, at } => {
                let known = moment.world.groups.get(group).and_then(|group| group.members.get(member));
                let client = known.map_or(*member, |member| member.client);
                let (coordinator, batch) = (event.node, (-1, 0));
                let (generation, event) = (*generation, event.id);
                let replicated = true;
                let commit =
                    Commit { offset: *offset, at: *at, batch, client, generation, coordinator, event, replicated };
                self.accept(moment, (*group, *partition), commit, findings);
            }
            EventKind::OffsetServed { group, partition, offset, .. } => {
                self.check_served(moment, (*group, *partition), *offset, findings);
            }
            EventKind::OffsetForgotten { group, partition, reason, .. } => {
                let committed = self.committed.entry((*group, *partition)).or_default();
                (committed.forgotten, committed.was_forgotten) = (true, true);
                check_forgotten(moment, (*group, *partition), *reason, findings);
            }
            EventKind::PartitionsRevoked { group, partitions, lost: false, .. } => {
                partitions.iter().for_each(|partition| self.check_revoked(moment, *group, *partition, findings));
            }
            EventKind::CommitAcked { group, partition, offset, .. } => {
                self.check_acked(moment, (*group, *partition), *offset, findings);
                self.follow(moment);
            }
            _ => self.follow(moment),
        }
    }
}

/// A commit is a current member's, or comes from outside of an empty group.
fn check_right(moment: &Moment, group: Name, member: Name, generation: i32, findings: &mut Findings) {
    let (event, known) = (moment.event, moment.world.groups.get(&group));
    // A group that only keeps offsets has no state to tell.
    let Some(view) = known.and_then(|group| group.view(event.node)) else { return };
    findings.fact();
    let mut charge = |kind: &str, what: String, proof: EventId| {
        let who = if member.as_str().is_empty() { "someone outside" } else { member.as_str() };
        let summary =
            format!("group {group}: {} took a commit of {who} in generation {generation}, {what}", event.node);
        findings.raise(Charge::at(event, None, kind, summary).proven_by([proof]));
    };
    if generation < 0 {
        if view.is_peopled() {
            charge("from-outside", "and the group has members".to_owned(), view.event);
        }
        return;
    }
    if generation != view.generation {
        charge("stale-generation", format!("and the group is in generation {}", view.generation), view.event);
    }
    match known.and_then(|group| group.members.get(&member)) {
        None => charge("not-a-member", "and it never joined".to_owned(), EventId::ROOT),
        Some(member) => {
            if let Some(left) = member.left.filter(|left| left.told_by == event.node) {
                charge("not-a-member", "and it had left".to_owned(), left.event);
            }
        }
    }
}

/// What somebody reads is not forgotten.
fn check_forgotten(moment: &Moment, (group, partition): (Name, Partition), reason: Name, findings: &mut Findings) {
    let Some(known) = moment.world.groups.get(&group).filter(|_| !moment.world.is_gone(partition)) else { return };
    findings.fact();
    let reads = |client: Name| {
        let facts = moment.context.clients.get(&client);
        facts.is_some_and(|facts| facts.group == Some(group) && facts.topics.contains(&partition.topic))
    };
    if let Some((_, member)) = known.live(moment.event.node).find(|(_, member)| reads(member.client)) {
        let summary =
            format!("{partition}: group {group}: the committed offset was {reason}, and {} reads it", member.client);
        let kind = format!("{reason}-while-read");
        findings.raise(Charge::at(moment.event, Some(partition), kind, summary).proven_by([member.joined]));
    }
}

/// Whether a replica surely lacks a commit.
fn lacks(replica: &Replica, commit: &Commit) -> bool {
    match replica.log.at(commit.at) {
        Held::Batch(batch) => (batch.epoch, batch.crc) != commit.batch,
        Held::Nothing => true,
        Held::Unknown => false,
    }
}

/// The epoch and CRC of the batch that a replica holds there, if that is known.
fn batch_at(replica: &Replica, at: i64) -> Option<(i32, u32)> {
    match replica.log.at(at) {
        Held::Batch(batch) => Some((batch.epoch, batch.crc)),
        Held::Nothing | Held::Unknown => None,
    }
}

impl Committed {
    /// The last commit that this replica's log holds, of those before `limit`.
    fn last(&self, replica: &Replica, limit: i64) -> Option<&Commit> {
        let before = self.commits.iter().rev().filter(|commit| commit.at < limit);
        before.into_iter().find(|commit| batch_at(replica, commit.at) == Some(commit.batch))
    }

    /// The last commit that was acknowledged before it was replicated, and that this replica lacks; none if it has a later one.
    fn lost(&self, replica: &Replica) -> Option<&Commit> {
        let newest = self.commits.iter().max_by_key(|commit| commit.event)?;
        (!newest.replicated && lacks(replica, newest)).then_some(newest)
    }

    fn insert(&mut self, commit: Commit) {
        self.forgotten = false;
        let place = self.commits.partition_point(|known| known.at < commit.at);
        match self.commits.get_mut(place) {
            // The log was lost, and goes on from there.
            Some(known) if known.at == commit.at => *known = commit,
            _ => self.commits.insert(place, commit),
        }
        if self.commits.len() > REMEMBERED {
            self.commits.pop_front();
        }
    }
}

impl GroupOffsets {
    /// The coordinator's replica of the group's partition, if it leads.
    fn home<'a>(&mut self, moment: &'a Moment, group: Name) -> Option<&'a Replica> {
        let home = match self.homes.get(&group) {
            Some(home) => *home,
            None => {
                let home = moment.world.offsets_partition(group)?;
                self.homes.insert(group, home);
                home
            }
        };
        let fold = moment.world.partition(home)?;
        let replica = fold.replica(moment.world.node(moment.event.node)?.broker?)?;
        replica.role.leads().then_some(replica)
    }

    /// Takes a commit over, and looks at what its member may commit.
    fn accept(&mut self, moment: &Moment, key: (Name, Partition), mut commit: Commit, findings: &mut Findings) {
        let accepted = &mut self.committed.entry(key).or_default().accepted;
        accepted.push_back(commit.offset);
        if accepted.len() > REMEMBERED {
            accepted.pop_front();
        }
        let Some(replica) = self.home(moment, key.0) else { return };
        let Some(batch) = batch_at(replica, commit.at) else { return };
        commit.batch = batch;
        commit.replicated = moment.context.lone_commits || replica.hw > commit.at;
        if !commit.replicated {
            check_replicated(moment, key, &commit, replica, findings);
        }
        let committed = self.committed.entry(key).or_default();
        if commit.generation >= 0
            && let Some(reach) = self.reaches.get(&(commit.client, key.1))
            && !moment.world.is_gone(key.1)
        {
            check_reach(moment, key, &commit, reach, findings);
            let before = committed.last(replica, commit.at).filter(|_| !committed.forgotten);
            // A commit of an earlier assignment may have waited long to be replicated.
            let is_of_now = commit.generation >= reach.assigned_in;
            if let Some(before) = before.filter(|before| before.offset > commit.offset && is_of_now) {
                check_way_back(moment, key, (&commit, before), reach, findings);
            }
        }
        committed.insert(commit);
    }

    fn check_served(&mut self, moment: &Moment, key: (Name, Partition), offset: i64, findings: &mut Findings) {
        let Some(replica) = self.home(moment, key.0) else { return };
        let fold = self.homes.get(&key.0).and_then(|home| moment.world.partition(*home)).expect("it has a replica");
        let is_deposed = fold.decided.is_some_and(|decided| decided.epoch > replica.role.epoch());
        let is_void = fold.unclean.is_some() || fold.rewritten.is_some() || moment.world.is_gone(key.1);
        let Some(committed) = self.committed.get(&key).filter(|it| !it.forgotten && !is_deposed && !is_void) else {
            return;
        };
        findings.fact();
        if let Some(lost) = committed.lost(replica).filter(|lost| lost.offset != offset) {
            return findings.raise(lost_after_failover(moment, key, offset, lost));
        }
        let Some(last) = committed.last(replica, i64::MAX) else { return };
        let is_older = || committed.commits.iter().any(|commit| commit.at < last.at && commit.offset == offset);
        let kind = match offset {
            _ if offset == last.offset => return,
            -1 => "lost",
            _ if is_older() => "stale",
            // A commit that no one was told of.
            _ => return,
        };
        let ((group, partition), node) = (key, moment.event.node);
        let told = told(offset);
        let summary = format!(
            "{partition}: group {group}: {node} tells the committed offset {told}, and its log has a commit of {} at {}",
            last.offset, last.at
        );
        let kind = if last.coordinator == node { kind.to_owned() } else { format!("{kind}/after-failover") };
        findings.raise(Charge::at(moment.event, Some(partition), kind, summary).proven_by([last.event]));
    }

    /// A member is told that its commit counts only if a coordinator accepted it.
    fn check_acked(&self, moment: &Moment, key: (Name, Partition), offset: i64, findings: &mut Findings) {
        findings.fact();
        let known = self.committed.get(&key);
        let is_excused = moment.world.is_gone(key.1) || known.is_some_and(|it| it.was_forgotten);
        if !is_excused && !known.is_some_and(|it| it.accepted.contains(&offset)) {
            let ((group, partition), client) = (key, moment.event.node);
            let summary = format!(
                "{partition}: {client} of group {group} was told that {offset} is committed, and no coordinator has stored that"
            );
            findings.raise(Charge::at(moment.event, Some(partition), "acked-unstored", summary));
        }
    }

    /// What polls returned was committed before the partition is given up, if that is automatic.
    fn check_revoked(&mut self, moment: &Moment, group: Name, partition: Partition, findings: &mut Findings) {
        let client = moment.event.node;
        let patience = moment.context.clients.get(&client).map_or(0, |facts| facts.revocation_commit_ns);
        let Some(reach) = self.reaches.get(&(client, partition)) else { return };
        let waited = moment.event.at.saturating_sub(reach.polled_at);
        let (Some(acked), false) = (reach.acked, reach.failed || waited >= patience) else { return };
        findings.fact();
        let log_end = moment.world.partition(partition).and_then(|fold| fold.leader()).map_or(0, |it| it.log.end);
        if acked < reach.next && reach.next <= log_end && !moment.world.is_gone(partition) {
            let summary = format!(
                "{partition}: {client} of group {group} gives it up at offset {}, and its last commit, acknowledged since its last poll, \
                 is {acked}",
                reach.next
            );
            findings.raise(Charge::at(moment.event, Some(partition), "revoked-uncommitted", summary));
        }
    }

    /// Follows what a member of a group is given.
    fn follow(&mut self, moment: &Moment) {
        let event = moment.event;
        match &event.kind {
            EventKind::RecordPolled { partition, offset, .. } => {
                let Some(reach) = self.reaches.get_mut(&(event.node, *partition)) else { return };
                reach.next = moment.range.end(*offset);
                reach.furthest = reach.furthest.max(reach.next);
                (reach.polled_at, reach.acked, reach.failed) = (event.at, None, false);
            }
            EventKind::PositionReset { partition, to, .. } => {
                let Some(reach) = self.reaches.get_mut(&(event.node, *partition)) else { return };
                (reach.start, reach.next, reach.acked) = (Some(*to), *to, None);
                reach.lowest = Some(reach.lowest.map_or(*to, |lowest| lowest.min(*to)));
                reach.furthest = reach.furthest.max(*to);
            }
            EventKind::PartitionsAssigned { generation, partitions, .. } => {
                for partition in partitions {
                    let reach = self.reaches.entry((event.node, *partition)).or_default();
                    (reach.assigned, reach.assigned_in) = (event.id, *generation);
                    (reach.start, reach.lowest, reach.acked) = (None, None, None);
                }
            }
            EventKind::CommitAcked { partition, offset, .. } => {
                if let Some(reach) = self.reaches.get_mut(&(event.node, *partition)) {
                    reach.acked = Some(*offset);
                }
            }
            EventKind::CommitFailed { partition, offset, error, .. } => {
                let Some(reach) = self.reaches.get_mut(&(event.node, *partition)) else { return };
                reach.failed = true;
                if matches!(error.as_str(), "NETWORK_EXCEPTION" | "REQUEST_TIMED_OUT")
                    && !reach.given_up.contains(offset)
                {
                    reach.given_up.push(*offset);
                }
            }
            _ => {}
        }
    }
}

fn told(offset: i64) -> String {
    if offset < 0 { "none".to_owned() } else { offset.to_string() }
}

/// A commit was acknowledged before all that are in sync have it.
fn check_replicated(
    moment: &Moment,
    (group, partition): (Name, Partition),
    commit: &Commit,
    home: &Replica,
    findings: &mut Findings,
) {
    let summary = format!(
        "{partition}: group {group}: {} acknowledged the commit of {} at {}, and only what is below {} is replicated",
        commit.coordinator, commit.offset, commit.at, home.hw
    );
    findings.raise(Charge::at(moment.event, Some(partition), "unreplicated", summary));
}

fn lost_after_failover(moment: &Moment, (group, partition): (Name, Partition), offset: i64, lost: &Commit) -> Charge {
    let summary = format!(
        "{partition}: group {group}: {} acknowledged the commit of {}, and {} tells the committed offset {}: its log lacks that commit",
        lost.coordinator,
        lost.offset,
        moment.event.node,
        told(offset)
    );
    Charge::at(moment.event, Some(partition), "lost/after-failover", summary).proven_by([lost.event])
}

/// No one commits what it was never given.
fn check_reach(moment: &Moment, key: (Name, Partition), commit: &Commit, reach: &Reach, findings: &mut Findings) {
    let (group, partition) = key;
    let compacted = moment.context.topics.get(&partition.topic).is_some_and(|facts| facts.compacted);
    let Some(leader) = moment.world.partition(partition).and_then(|fold| fold.leader()).filter(|_| !compacted) else {
        return;
    };
    findings.fact();
    let from = reach.furthest.max(leader.log.start);
    let mut members = moment.context.clients.values();
    let reader = members.find(|facts| facts.group == Some(group));
    let mut passed = leader.log.range(from, commit.offset).iter();
    if commit.offset > from && passed.any(|batch| moment.world.is_for(partition, batch, reader)) {
        let summary = format!(
            "{partition}: {} of group {group} committed {}, and was never given what is at {from}",
            commit.client, commit.offset
        );
        findings.raise(Charge::at(moment.event, Some(partition), "unread", summary));
    }
}

/// A commit below the one before it: only where its member had begun anew, as it declared, or could not know of that one.
fn check_way_back(
    moment: &Moment,
    (group, partition): (Name, Partition),
    (commit, before): (&Commit, &Commit),
    reach: &Reach,
    findings: &mut Findings,
) {
    let is_own =
        before.client == commit.client && before.generation == commit.generation && before.event > reach.assigned;
    let goes_back = if is_own {
        // Its position has passed what it had committed, and was not reset since.
        reach.start.is_none_or(|start| start <= before.offset) && before.offset <= reach.next
    } else {
        before.event < reach.assigned && reach.lowest.is_none_or(|lowest| lowest > commit.offset)
    };
    if goes_back && !reach.given_up.contains(&commit.offset) {
        let summary = format!(
            "{partition}: {} of group {group} committed {} though {} was committed, and its position was not reset to there",
            commit.client, commit.offset, before.offset
        );
        let charge = Charge::at(moment.event, Some(partition), "went-back", summary);
        findings.raise(charge.proven_by([before.event, reach.assigned]));
    }
}

#[cfg(test)]
mod tests;
