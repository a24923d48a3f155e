//! Folds the requests of callers.

use std::collections::BTreeMap;

use bytes::Bytes;
use sorted::{Map, Set};
use trace::{Event, EventKind, Name};

use crate::item::Stamp;

/// The requests of all callers.
#[derive(Default)]
pub struct Calls {
    /// By caller and number.
    calls: BTreeMap<(Name, u64), Call>,
    /// The number of the request whose attempt ended last at each caller. A caller reports a fact right after that end.
    last_ended: Map<Name, u64>,
}

/// A request with all its attempts.
pub struct Call {
    pub caller: Name,
    /// The request's number among those of its caller.
    pub number: u64,
    /// The first attempt.
    pub sent: Stamp,
    pub url: Box<str>,
    /// The name and the id of the fact.
    pub fact: Option<(Name, Bytes)>,
    /// Whether an attempt succeeded.
    pub is_done: bool,
    pub attempts: Vec<CallAttempt>,
}

/// One attempt of a request.
pub struct CallAttempt {
    pub sent: Stamp,
    pub method: Name,
    /// The end, with the status and the error of `CallEnded`.
    pub end: Option<(Stamp, u16, Name)>,
}

impl Call {
    /// The id of the request's fact, if the fact has this name.
    pub fn id_of(&self, fact: &str) -> Option<&Bytes> {
        let (name, id) = self.fact.as_ref()?;
        if name.as_str() == fact { Some(id) } else { None }
    }

    /// Whether the request has reported nothing, and its last attempt has no end, as when its caller was killed.
    fn is_open(&self) -> bool {
        self.fact.is_none() && self.attempts.last().is_some_and(|attempt| attempt.end.is_none())
    }
}

impl Calls {
    pub fn observe(&mut self, event: &Event) {
        let caller = event.node;
        match &event.kind {
            EventKind::CallSent { call: number, url, method, .. } => {
                let sent = Stamp::of(event);
                let call = self.calls.entry((caller, *number)).or_insert_with(|| Call {
                    caller,
                    number: *number,
                    sent,
                    url: url.clone(),
                    fact: None,
                    is_done: false,
                    attempts: Vec::new(),
                });
                call.attempts.push(CallAttempt { sent, method: *method, end: None });
            }
            EventKind::CallEnded { call: number, status, error } => {
                self.last_ended.insert(caller, *number);
                if let Some(call) = self.calls.get_mut(&(caller, *number))
                    && let Some(attempt) = call.attempts.last_mut()
                {
                    attempt.end = Some((Stamp::of(event), *status, *error));
                }
            }
            EventKind::Did { what, id } | EventKind::MayHaveDone { what, id } => {
                if let Some(number) = self.last_ended.get(&caller)
                    && let Some(call) = self.calls.get_mut(&(caller, *number))
                {
                    call.fact = Some((*what, id.to_string().into()));
                    call.is_done |= matches!(event.kind, EventKind::Did { .. });
                }
            }
            _ => {}
        }
    }

    /// The requests, ordered by caller and number.
    pub fn iter(&self) -> impl Iterator<Item = &Call> {
        self.calls.values()
    }

    /// Whether the node is a caller.
    pub fn is_caller(&self, node: Name) -> bool {
        self.last_ended.contains_key(&node)
    }

    /// The number of requests of these callers that ended without reporting their fields.
    pub fn count_open(&self, callers: &Set<Name>) -> usize {
        self.iter().filter(|call| callers.contains(&call.caller) && call.is_open()).count()
    }
}
