//! The part of `raft` that checks the rules from which Raft's safety follows, where a member applies them.
//!
//! - `term-regressed`: a member's term never falls, and a term that it has led survives a restart (section 5.1).
//! - `term-led-twice`: a member that has lost the leadership needs a new term.
//! - `no-majority`: a majority has entered a new leader's term, with logs that are no more up to date than its own (5.2, 5.4.1).
//! - `uncommitted-entry`: the first member to apply an entry is a leader, and its log had no other entry there (5.3).
//! - `old-term-committed`: an entry of an earlier term is committed only together with one of the leader's term (5.4.2).
//! - `applied-out-of-order`: a member applies entries in the order of the log, in which terms never fall.
//!
//! Not checked: single votes and the followers' fsyncs, which have no events.

use sorted::Map;
use trace::{Event, EventId, EventKind, Name, QuorumRole};

use crate::broker::Problem;
use crate::ledger::Ledger;

/// The term and the index of a log's last entry. A greater one is more up to date.
type LogEnd = (u64, u64);

/// A member since its last start.
#[derive(Clone, Copy, Default)]
struct Member {
    is_leader: bool,
    term: u64,
    applied: u64,
    /// The last `RaftRoleChanged`.
    event: EventId,
}

#[derive(Default)]
struct Group {
    members: Map<Name, Member>,
    /// By term and member, the shortest log with which the member could vote in that term.
    voters: Map<(u64, Name), LogEnd>,
    /// The last term that each member has led, with the last index of its log at the election, and the event.
    led: Map<Name, (u64, u64, EventId)>,
    /// The index and term of the last entry that any member has applied, and the event.
    applied: (u64, u64, EventId),
    /// A leader that has applied entries of earlier terms from this index on, and none of its own yet.
    inherited: Option<(Name, u64, EventId)>,
}

/// Needs the events of all members from the start of their groups.
#[derive(Default)]
pub(super) struct RaftRules(Map<u64, Group>);

impl RaftRules {
    pub fn observe(&mut self, event: &Event, ledger: &Ledger) -> Option<Problem> {
        if let EventKind::NodeStopped { .. } = event.kind {
            self.0.values_mut().for_each(|group| _ = group.members.remove(&event.node));
        }
        let (EventKind::RaftRoleChanged { name, group, .. } | EventKind::RaftApplied { name, group, .. }) = event.kind
        else {
            return None;
        };
        let members = member_count(ledger, name, group)?;
        let group = self.0.entry(group).or_default();
        let member = group.members.entry(event.node).or_default();
        // A node of version 3.10 can start its members again within one process. A member starts as a follower.
        if matches!(event.kind, EventKind::RaftRoleChanged { role: QuorumRole::Follower, .. })
            && ledger.context.router.topology.is_rabbitmq_3()
        {
            *member = Member::default();
        }
        let before = *member;
        let (kind, problem, evidence) = match event.kind {
            EventKind::RaftApplied { index, term, .. } => {
                member.applied = index;
                group.on_applied(event, before, (term, index))
            }
            EventKind::RaftRoleChanged { role, term, last_index, last_term, .. } => {
                *member = Member { is_leader: role == QuorumRole::Leader, term, event: event.id, ..before };
                let regression = group.check_term(event.node, before, term);
                group.on_role(event, (role, term), (last_term, last_index), members).or(regression)
            }
            _ => None,
        }?;
        Some((kind, format!("{name}: {} {problem}", event.node), evidence))
    }
}

/// The size of a group; `None` if its queue is deleted. A node that replays the metadata starts the member of such a queue
/// again, from an empty log.
pub(super) fn member_count(ledger: &Ledger, name: Name, group: u64) -> Option<usize> {
    match ledger.state.queueing.queues.get(&name) {
        _ if group == 0 => Some(ledger.context.brokers),
        Some(queue) if queue.index == group && !queue.deleted => Some(queue.members.len()),
        _ => None,
    }
}

impl Group {
    fn check_term(&self, node: Name, before: Member, term: u64) -> Option<Problem> {
        let led = self.led.get(&node).map(|(term, _, elected)| (*term, *elected));
        let (earlier, evidence) = Some((before.term, before.event)).max(led).filter(|(it, _)| term < *it)?;
        Some(("term-regressed", format!("is in term {term} after term {earlier}"), evidence))
    }

    fn on_role(
        &mut self,
        event: &Event,
        (role, term): (QuorumRole, u64),
        end: LogEnd,
        members: usize,
    ) -> Option<Problem> {
        match role {
            // A candidate has voted for itself.
            QuorumRole::Candidate => return None,
            QuorumRole::Leader => {}
            _ => {
                let shortest = self.voters.entry((term, event.node)).or_insert(end);
                *shortest = end.min(*shortest);
                return None;
            }
        }
        if let Some((_, _, elected)) = self.led.insert(event.node, (term, end.1, event.id)).filter(|it| it.0 == term) {
            return Some(("term-led-twice", format!("becomes the leader of term {term} for the second time"), elected));
        }
        let may_have_voted =
            |(key, log): &(&(u64, Name), &LogEnd)| key.0 == term && key.1 != event.node && **log <= end;
        let votes = 1 + self.voters.iter().filter(may_have_voted).count();
        let problem =
            || format!("leads term {term}, although at most {votes} of {members} members can have voted for it");
        (2 * votes <= members).then(|| ("no-majority", problem(), EventId::ROOT))
    }

    fn on_applied(&mut self, event: &Event, before: Member, (term, index): LogEnd) -> Option<Problem> {
        let (node, (last_index, last_term, last)) = (event.node, self.applied);
        if index <= before.applied {
            return Some((
                "applied-out-of-order",
                format!("applies index {index} after {}", before.applied),
                EventId::ROOT,
            ));
        }
        if index <= last_index {
            let (leader, _, applied) =
                self.inherited.take_if(|(leader, first, _)| *leader != node && index >= *first)?;
            let problem = format!(
                "applies index {index} of term {term}, which {leader} committed without an entry of its own term"
            );
            return Some(("old-term-committed", problem, applied));
        }
        self.applied = (index, term, event.id);
        if term < last_term {
            return Some((
                "applied-out-of-order",
                format!("applies an entry of term {term} after one of term {last_term}"),
                last,
            ));
        }
        let Some(&(own_term, inherited_end, elected)) = self.led.get(&node).filter(|_| before.is_leader) else {
            let problem = format!("applies index {index} of term {term}, which no leader has committed");
            return Some(("uncommitted-entry", problem, before.event));
        };
        self.inherited = if term < own_term { self.inherited.or(Some((node, index, event.id))) } else { None };
        let problem = || {
            format!("applies an entry of term {term} at index {index}, which its log of term {own_term} cannot have")
        };
        ((term < own_term) != (index <= inherited_end)).then(|| ("uncommitted-entry", problem(), elected))
    }
}
