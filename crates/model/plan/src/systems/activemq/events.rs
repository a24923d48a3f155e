//! The kinds of protocol event of ActiveMQ, and the faults that cause them.

use crate::plan::events::{Cause, EventForm, Role, event};
use crate::systems::queue::events as shared;
use crate::values::random::Stream;
use crate::{Duration, Plan, Selector};

/// The primary's process ends. A frozen or isolated primary would keep the lock for a whole lease or longer.
pub const TAKEOVER: Cause = Cause::AnyOf(&[Cause::Restart(draw_primary), Cause::Shutdown(draw_primary)]);

#[rustfmt::skip] // one row per line
pub(super) static EVENTS: &[EventForm] = &[
    shared::ENQUEUE,
    shared::CONFIRM,
    shared::ASSIGN,
    shared::SETTLE,
    shared::REMOVE,
    shared::dead_letter(|plan| shared::count_dead_letters(plan, |_| true)),
    shared::SUBSCRIBE,
    shared::UNSUBSCRIBE,
    event("store-write", Role::Store, Cause::Traffic, shared::count_published, "The store wrote to the journal, or deleted or shortened one of its files."),
    event("unlock", Role::Store, TAKEOVER, |_| 1, "The store took its lock back."),
    event("lock", Role::Store, TAKEOVER, |_| 1, "The store gave its lock to a broker."),
    event("takeover", Role::Broker, TAKEOVER, |_| 1, "A broker became the primary."),
];

fn draw_primary(plan: &Plan, _: &mut Stream) -> (Selector, Duration) {
    (Selector::Primary, super::lock_interval(plan))
}
