//! Finds the consumers that can reach committed records and do not read them.

use sorted::Set;
use trace::{Event, EventKind, Name};

use super::control::Standing;
use super::health::Condition;
use super::{Kind, Recovery, View};
use crate::fold::PartitionFold;
use crate::records::Records;

/// The consumers that have stopped fetching after an error.
#[derive(Default)]
pub(super) struct Reads(Set<Name>);

impl Reads {
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::FetchStopped { .. } | EventKind::ClientFailed { .. } => _ = self.0.insert(event.node),
            EventKind::NodeStarted { .. } => _ = self.0.remove(&event.node),
            _ => {}
        }
    }

    pub fn check(&self, view: &View, records: &Records, out: &mut Vec<Recovery>) {
        for (reader, timeout) in view.spec.readers.iter().filter(|(reader, _)| !self.0.contains(*reader)) {
            let Some((ready, unreachable)) = sees_current_metadata(view, *reader) else { continue };
            // The fetch from the former leader times out, and then a Metadata request to each unreachable broker.
            let takes = timeout * (1 + unreachable);
            for (_, fold) in view.world.current() {
                out.extend(check_position(view, records, *reader, fold, ready).map(|it| it.taking(takes)));
            }
        }
    }
}

/// The time from which every broker that responds to the client has the current metadata, and the number of the others.
fn sees_current_metadata(view: &View, client: Name) -> Option<(u64, u64)> {
    if view.control.brokers.len() < view.spec.brokers.len() {
        return None;
    }
    let (mut ready, mut unreachable) = (0, 0);
    for (broker, standing) in view.control.brokers.iter() {
        let since = match *standing {
            Standing::Connected(ready) => ready.max(view.reaches_since(client, *broker)?),
            Standing::Absent(expired) => {
                unreachable += 1;
                match (view.health.node(view.name(*broker)), view.health.link(client, view.name(*broker))) {
                    (Condition::Failed(since), _) | (_, Condition::Failed(since)) => expired.max(since),
                    _ => return None,
                }
            }
        };
        ready = since.max(ready);
    }
    Some((ready, unreachable))
}

fn check_position(view: &View, records: &Records, reader: Name, fold: &PartitionFold, ready: u64) -> Option<Recovery> {
    let position = records.position(reader, fold.partition)?;
    let leader = view.working_leader(fold).filter(|_| view.exists(fold) && fold.recreated.is_none())?;
    let unread = leader.replica.log.range(position.next.max(fold.cleaned), leader.replica.hw);
    if position.next >= leader.replica.hw || unread.iter().all(|batch| batch.is_control()) {
        return None;
    }
    // A client whose metadata lists only brokers that have since left never finds the others (KIP-899).
    let has_stayed = |broker: &i32| view.ready_at(*broker).is_some() && view.metadata.left_at(*broker).is_none();
    if position.event < fold.newest_term()?.event && !view.control.brokers.keys().any(has_stayed) {
        return None;
    }
    let mut recovery = Recovery::new(Kind::StalledReads, ready).of_node(reader).with_evidence(position.event);
    recovery.subject.partition = Some(fold.partition);
    let round = view.world.timing.readers.get(&reader).map(|it| it.round);
    let goal = view.fetch_goal(&leader, position.next..leader.replica.hw, round);
    Some(Recovery { version: leader.decision.event.0, ..recovery.with_progress(position.next, goal) })
}
