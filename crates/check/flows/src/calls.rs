//! Folds the requests of callers, and turns those that report a fact into items.

use std::collections::BTreeMap;

use bytes::Bytes;
use plan::Plan;
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name};

use crate::contents::Contents;
use crate::item::{Envelope, Item, Location, Progress, Request, Stamp};

/// The requests of all callers.
#[derive(Default)]
pub struct Calls {
    /// By caller and number.
    calls: BTreeMap<(Name, u64), Call>,
    /// The number of the request whose attempt ended last at each caller. A caller reports a fact right after that end.
    last_ended: Map<Name, u64>,
}

/// A request with all its attempts.
struct Call {
    /// The first attempt.
    sent: Stamp,
    url: Box<str>,
    /// The name and the id of the fact.
    fact: Option<(Name, Bytes)>,
    /// Whether an attempt succeeded.
    is_done: bool,
    attempts: Vec<Attempt>,
}

/// One attempt of a request.
pub struct Attempt {
    pub sent: Stamp,
    pub method: Name,
    /// The end, with the status and the error of `CallEnded`.
    pub end: Option<(Stamp, u16, Name)>,
}

impl Calls {
    pub fn observe(&mut self, event: &Event) {
        let node = event.node;
        match &event.kind {
            EventKind::CallSent { call, url, method, .. } => {
                let sent = Stamp::of(event);
                let new = || Call { sent, url: url.clone(), fact: None, is_done: false, attempts: Vec::new() };
                let call = self.calls.entry((node, *call)).or_insert_with(new);
                call.attempts.push(Attempt { sent, method: *method, end: None });
            }
            EventKind::CallEnded { call, status, error } => {
                self.last_ended.insert(node, *call);
                if let Some(attempt) = self.calls.get_mut(&(node, *call)).and_then(|call| call.attempts.last_mut()) {
                    attempt.end = Some((Stamp::of(event), *status, *error));
                }
            }
            EventKind::Did { what, id } | EventKind::MayHaveDone { what, id } => {
                let Some(call) = self.last_ended.get(&node).and_then(|it| self.calls.get_mut(&(node, *it))) else {
                    return;
                };
                call.fact = Some((*what, id.to_string().into()));
                call.is_done |= matches!(event.kind, EventKind::Did { .. });
            }
            _ => {}
        }
    }

    /// Whether the node is a caller.
    pub fn is_caller(&self, node: Name) -> bool {
        self.last_ended.contains_key(&node)
    }

    /// One item for each request with this fact, however many attempts it had.
    pub fn items(&self, fact: &str) -> Vec<Item> {
        let item = |(&(node, _), call): (&(Name, u64), &Call)| {
            let (_, id) = call.fact.as_ref().filter(|(what, _)| what.as_str() == fact)?;
            Some(Item {
                key: Some(id.clone()),
                value: Some(id.clone()),
                envelope: Envelope { headers: Vec::new(), url: Some(call.url.to_string()) },
                location: Location::Request(node),
                stored: call.sent,
                progress: if call.is_done { Progress::Unknown } else { Progress::Optional },
            })
        };
        self.calls.iter().filter_map(item).collect()
    }

    /// The further properties of [`Calls::items`].
    pub(crate) fn requests(&self, plan: &Plan, fact: &str, contents: &Contents) -> BTreeMap<EventId, Request> {
        let connected = contents.connected_attempts.borrow();
        let is_shared = plan.callers.iter().filter(|caller| caller.fact == fact).count() > 1;
        let is_uncertain = |attempt: &&Attempt| {
            connected.contains(&attempt.sent.event)
                && attempt.end.is_none_or(|(_, status, _)| matches!(status, 0 | 500..))
        };
        let request = |(&(node, number), call): (&(Name, u64), &Call)| {
            call.fact.as_ref().filter(|(what, _)| what.as_str() == fact)?;
            let original = contents.original_of(node, number);
            let is_repeated = contents.original_of(node, original + 1) == original;
            let identity = is_shared.then(|| callers::identity(plan, node, original)).flatten();
            let identity = identity.or_else(|| is_repeated.then(|| format!("{node}:{original}").into()));
            let uncertain_attempts = call.attempts.iter().filter(is_uncertain).count();
            Some((call.sent.event, Request { uncertain_attempts, identity }))
        };
        self.calls.iter().filter_map(request).collect()
    }

    /// The number of requests of these callers that ended without reporting their fields.
    pub fn count_open(&self, callers: &Set<Name>) -> usize {
        // The last attempt has no end if its caller was killed.
        let is_open = |call: &Call| call.fact.is_none() && call.attempts.last().is_some_and(|it| it.end.is_none());
        self.calls.iter().filter(|((node, _), call)| callers.contains(node) && is_open(call)).count()
    }

    /// The attempts of the requests whose fact `has_id`, each with its caller and URL.
    pub fn attempts(&self, has_id: impl Fn(&[u8]) -> bool) -> impl Iterator<Item = (Name, &str, &Attempt)> {
        let calls = self.calls.iter().filter(move |(_, call)| call.fact.as_ref().is_some_and(|(_, it)| has_id(it)));
        calls.flat_map(|((node, _), call)| call.attempts.iter().map(move |attempt| (*node, &*call.url, attempt)))
    }
}
