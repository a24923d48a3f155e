//! Turns the requests of callers that report a fact into items.

use std::collections::BTreeMap;

use bytes::Bytes;
use trace::EventId;

use super::run::FinishedRun;
use crate::history::{Call, CallAttempt};
use crate::item::{Envelope, Item, Location, Progress, Request};

/// One item for each request with this fact, however many attempts it had.
pub fn items(run: &FinishedRun<'_>, fact: &str) -> Vec<Item> {
    let mut items = Vec::new();
    for call in run.history.calls.iter() {
        let Some(id) = call.id_of(fact) else { continue };
        items.push(Item {
            key: Some(id.clone()),
            value: Some(id.clone()),
            envelope: Envelope { url: Some(call.url.to_string()), ..Envelope::default() },
            location: Location::Request(call.caller),
            stored: call.sent,
            progress: if call.is_done { Progress::Unknown } else { Progress::Optional },
        });
    }
    items
}

/// The further properties of [`items`].
pub fn properties(run: &FinishedRun<'_>, fact: &str) -> BTreeMap<EventId, Request> {
    let is_shared = run.plan.callers.iter().filter(|caller| caller.fact == fact).count() > 1;
    let mut requests = BTreeMap::new();
    for call in run.history.calls.iter().filter(|call| call.id_of(fact).is_some()) {
        let uncertain_attempts = call.attempts.iter().filter(|attempt| is_uncertain(run, attempt)).count();
        requests.insert(call.sent.event, Request { uncertain_attempts, identity: identity(run, call, is_shared) });
    }
    requests
}

/// Whether the attempt may have had an effect which no response reported.
fn is_uncertain(run: &FinishedRun<'_>, attempt: &CallAttempt) -> bool {
    let was_connected = run.contents.connected_attempts.borrow().contains(&attempt.sent.event);
    was_connected && attempt.end.is_none_or(|(_, status, _)| matches!(status, 0 | 500..))
}

/// See [`Request::identity`]. `is_shared` means that several callers report the request's fact.
fn identity(run: &FinishedRun<'_>, call: &Call, is_shared: bool) -> Option<Bytes> {
    let original = run.contents.original_of(call.caller, call.number);
    if is_shared && let Some(identity) = callers::identity(run.plan, call.caller, original) {
        return Some(identity);
    }
    let is_repeated = run.contents.original_of(call.caller, original + 1) == original;
    if is_repeated { Some(format!("{}:{original}", call.caller).into()) } else { None }
}
