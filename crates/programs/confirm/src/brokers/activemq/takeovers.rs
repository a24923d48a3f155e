//! Compares the brokers that became the primary in the two runs.

use plan::Plan;
use trace::{Event, EventKind, Name, broker_id};

use crate::outage;
use crate::plan::Obstacle;
use crate::row::Row;

/// A takeover within this time of the primary's end shows that the standby tried the lock at almost the same moment, in nanoseconds.
const CLOSE_TRY: u64 = 2_000_000_000;

/// The moment at which a broker became the primary.
struct Takeover {
    broker: Name,
    /// Whether the broker's process was not its first.
    is_restarted: bool,
    /// The nanoseconds for which the lock had been free, if this process already ran when it became free.
    standby_wait: Option<u64>,
}

fn takeovers(events: &[Event]) -> Vec<Takeover> {
    let mut takeovers: Vec<Takeover> = Vec::new();
    for (index, event) in events.iter().enumerate() {
        let EventKind::PrimaryChanged { is_primary: true } = event.kind else { continue };
        let is_start = |it: &Event| it.node == event.node && matches!(it.kind, EventKind::NodeStarted { .. });
        let since_start = &events[events[..index].iter().rposition(is_start).unwrap_or(0)..index];
        let last_change = |to: bool| {
            since_start.iter().rfind(|it| matches!(it.kind, EventKind::StoreLockChanged { held, .. } if held == to))
        };
        takeovers.push(Takeover {
            broker: event.node,
            is_restarted: since_start
                .first()
                .is_some_and(|it| matches!(it.kind, EventKind::NodeStarted { incarnation: 1.. })),
            standby_wait: last_change(false).zip(last_change(true)).map(|(free, held)| held.at.saturating_sub(free.at)),
        });
    }
    takeovers
}

/// Brokers may race for the lock, so the runs must share only the first primary and the number of takeovers.
pub fn row(simulated: &[Event], real: &[Event]) -> Row {
    let ids = |events| takeovers(events).iter().filter_map(|it| broker_id(it.broker)).collect::<Vec<_>>();
    let (ours, theirs) = (ids(simulated), ids(real));
    let agrees = ours.first() == theirs.first() && ours.len() == theirs.len();
    let format_cell = |ids: Vec<i32>| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(", ");
    Row { what: "primaries".to_owned(), ours: format_cell(ours), theirs: format_cell(theirs), agrees }
}

/// A real broker that had not yet tried the lock at the next fault or at the end.
pub fn late_broker(real: &[Event]) -> Option<Name> {
    outage::late_broker(real, |kind| matches!(kind, EventKind::PrimaryChanged { .. }))
}

/// The first takeover whose broker or time depended on a race, or on the time that a JVM needed to start.
pub fn random_difference(plan: &Plan, simulated: &[Event], real: &[Event]) -> Option<Obstacle> {
    let reason = takeovers(simulated).iter().zip(takeovers(real)).skip(1).find_map(|(ours, theirs)| {
        let (our_broker, broker) = (ours.broker, theirs.broker);
        if our_broker != broker {
            let was_close = ours.standby_wait.is_some_and(|wait| wait < CLOSE_TRY);
            let was_race = ours.is_restarted || was_close || plan.machines().brokers > 2;
            return was_race
                .then(|| format!("{our_broker} got it first in the simulation, and {broker} in the real run"));
        }
        let (our_wait, wait) = ours.standby_wait.zip(theirs.standby_wait)?;
        if our_wait.abs_diff(wait) <= CLOSE_TRY {
            None
        } else if theirs.is_restarted {
            Some(format!(
                "the start of its JVM shifted the times at which {broker} tried it: lower lockAcquireSleepInterval"
            ))
        } else {
            (our_wait.min(wait) < CLOSE_TRY)
                .then(|| format!("{broker} tried it just as the primary ended: move the fault by a few seconds"))
        }
    })?;
    Some(Obstacle::new("the store's lock", reason))
}
