//! Folds the requests of callers, and turns those that report a fact into items.

use std::collections::BTreeMap;

use bytes::Bytes;
use sorted::{Map, Set};
use trace::{Event, EventKind, Name};

use super::item::{Envelope, Item, Location, Progress, Stamp};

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
    /// Whether the last attempt has no end, as when its caller was killed.
    is_open: bool,
    /// The name and the id of the fact.
    fact: Option<(Name, Bytes)>,
    /// Whether an attempt succeeded.
    is_done: bool,
}

impl Calls {
    pub fn observe(&mut self, event: &Event) {
        let node = event.node;
        match &event.kind {
            EventKind::CallSent { call, url, .. } => {
                let new =
                    || Call { sent: Stamp::of(event), url: url.clone(), is_open: true, fact: None, is_done: false };
                self.calls.entry((node, *call)).or_insert_with(new).is_open = true;
            }
            EventKind::CallEnded { call, .. } => {
                self.last_ended.insert(node, *call);
                self.calls.entry((node, *call)).and_modify(|call| call.is_open = false);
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

    /// The number of requests of these callers that ended without reporting their fields.
    pub fn count_open(&self, callers: &Set<Name>) -> usize {
        self.calls.iter().filter(|((node, _), it)| callers.contains(node) && it.is_open && it.fact.is_none()).count()
    }
}
