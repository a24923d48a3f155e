//! Words the steps of Kafka's records.

use figures::kafka::life::{self, LifeEvent, LifeStep, Readers, RecordId};
use figures::text::broker_ids;
use trace::{Abandonment, Event, ShareOutcome};

use super::moment::{Id, Moment, Role};

/// The record that an event is about.
pub(super) fn record_of(event: &Event) -> Option<Id> {
    RecordId::of(event).map(|id| (id.producer, id.sequence))
}

/// The steps of each of these records.
pub(super) fn follow(events: &[Event], records: &[Id]) -> Vec<Vec<Moment>> {
    let ids: Vec<RecordId> = records.iter().map(|&(producer, sequence)| RecordId { producer, sequence }).collect();
    let readers = Readers::of(events);
    let moments = |steps: &[LifeStep]| {
        let is_confirmed = steps.iter().any(|step| matches!(step.what, LifeEvent::Confirmed { .. }));
        let is_replicated = steps.iter().any(|step| step.what == LifeEvent::Replicated);
        // The leader's side of an acknowledgement says more than the producer's.
        let steps = steps.iter().filter(|step| !is_confirmed || step.what != LifeEvent::Acknowledged);
        steps.filter_map(|step| moment(step, readers.get(events[step.index].node), is_replicated)).collect()
    };
    life::follow(events, &ids).iter().map(|trail| moments(&trail.steps)).collect()
}

/// `reader` is that of the step's node. `is_replicated` says whether a follower has a copy at any time.
fn moment(step: &LifeStep, reader: Option<trace::Name>, is_replicated: bool) -> Option<Moment> {
    let new = |role, verb: &str, rest: &str| Moment::new(step.index, role, verb, rest);
    let read = |role, verb: &str, rest: &str| Moment { reader, ..new(role, verb, rest) };
    Some(match step.what {
        LifeEvent::Sent => new(Role::Sent, "sends", ""),
        LifeEvent::Appended(offset, _) => {
            Moment { offset: u64::try_from(offset).ok(), ..new(Role::Stored, "appends", "") }
        }
        LifeEvent::Confirmed { acks: -1, isr: Some(isr), .. } => {
            new(Role::Promised, "acknowledges", &format!(", with the ISR {}", broker_ids(isr)))
        }
        LifeEvent::Confirmed { acks: 1, is_only_copy: true, .. } if !is_replicated => {
            new(Role::Promised, "acknowledges", " with acks=1, before any follower has a copy")
        }
        LifeEvent::Confirmed { .. } => new(Role::Promised, "acknowledges", ""),
        LifeEvent::Acknowledged => new(Role::Promised, "counts", " as written"),
        LifeEvent::Failed(error) | LifeEvent::Unknown(error) => {
            new(Role::Retried, "gets an error for", &format!(": {error}"))
        }
        LifeEvent::LedWithout { is_unclean: true } => new(Role::CopyLost, "is elected uncleanly without", "").shared(),
        LifeEvent::LedWithout { .. } => new(Role::CopyLost, "becomes the leader without", "").shared(),
        LifeEvent::Truncated(to) => {
            new(Role::CopyLost, &format!("truncates its log to {to}, which removes"), "").shared()
        }
        LifeEvent::NotOnDisk => new(Role::CopyLost, "loads its log from disk without", "").shared(),
        LifeEvent::ReplicaDeleted => new(Role::CopyLost, "deletes its replica with", "").shared(),
        LifeEvent::Expired => new(Role::Removed, "moves the start of its log past", ""),
        LifeEvent::Polled => read(Role::Received, "polls", ""),
        LifeEvent::Processed => read(Role::Processed, "processes", ""),
        LifeEvent::ProcessingFailed => read(Role::Diverted, "fails on", ""),
        LifeEvent::Abandoned(Abandonment::Skipped, _) => read(Role::Diverted, "skips", ""),
        LifeEvent::Abandoned(_, to) => read(Role::Diverted, "copies", &format!(" to {to}")),
        LifeEvent::Skipped(reason) => read(Role::Diverted, "sets its position past", &format!(" ({reason})")).shared(),
        LifeEvent::ResumedAfter(to) => {
            read(Role::Diverted, &format!("resumes at the committed offset {to}, after"), "").shared()
        }
        LifeEvent::Rewound(to, reason) if reason.as_str() == "committed" => {
            read(Role::Diverted, &format!("resumes at the committed offset {to}, before"), "").shared()
        }
        LifeEvent::Rewound(to, reason) => {
            read(Role::Diverted, &format!("sets its position to {to} ({reason}), before"), "").shared()
        }
        LifeEvent::OffsetCommitted(group) => {
            Moment { reader: Some(group), ..new(Role::Settled, &format!("stores a commit of group {group} past"), "") }
        }
        LifeEvent::Settled(group, outcome) => {
            let role = if outcome == ShareOutcome::Accepted { Role::Settled } else { Role::Diverted };
            let rest = format!(" as {} for group {group}", life::describe_outcome(outcome));
            Moment { reader: Some(group), ..new(role, "marks", &rest) }
        }
        LifeEvent::Replicated | LifeEvent::Committed | LifeEvent::Aborted(_) => return None,
    })
}
