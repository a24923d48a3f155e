//! Collects the items of one kind of fact: the requests of callers, printed lines, the requests to stubs, or the rows of a query.

use std::collections::BTreeSet;

use bytes::Bytes;
use trace::Name;

use super::requests;
use super::run::{FinishedRun, Side};
use crate::history::Fact;
use crate::ids::IdReader;
use crate::item::{End, Item, Location, Progress, Stamp};

/// `input_reader` reads the ids of the flow's inputs.
pub fn end(run: &FinishedRun<'_>, name: &str, side: Side, input_reader: &IdReader) -> End {
    let calls = &run.history.calls;
    let server = run.server_of(name);
    let mut end =
        End { items: requests::items(run, name), requests: requests::properties(run, name), ..End::default() };
    end.unreported = Some(calls.count_open(&end.items.iter().filter_map(|item| item.location.node()).collect()));
    if side == Side::Output {
        end.items.retain(|request| request.progress != Progress::Optional);
    }
    let mut seen = BTreeSet::new();
    for fact in run.facts.iter().filter(|fact| fact.what.as_str() == name && !calls.is_caller(fact.node)) {
        let mut item = item_of(run, fact, server);
        let is_row = item.location.is_row();
        if !is_row {
            // A write may be stored although its service failed or died before it could report the fact.
            end.unreported = None;
        }
        if let Some(status) = run.contents.refused.borrow().get(&fact.event) {
            // A refused request has had no effect.
            item.progress = Progress::Optional;
            if side == Side::Output {
                end.refused.push((item, *status));
                continue;
            }
        } else if !is_row {
            // Equal rows are separate inputs, but a program may print or send the same fact again.
            let is_new = seen.insert((&fact.id, input_reader.envelope_ids(&item)));
            if !is_new {
                item.progress = Progress::Optional;
            }
        }
        end.items.push(item);
    }
    if side == Side::Output {
        remove_recognised_repeats(run, name, &mut end.items);
    }
    end.gap = mixed_sources(run, name, side, &end.items);
    if let Some(server) = server
        && let Some(rows) = run.contents.initial_rows.borrow().get(name)
    {
        end.initial = rows.iter().map(|row| Item::row(server, row)).collect();
    }
    end
}

/// Keeps only the first request with each value of a route's `idempotency_header`.
fn remove_recognised_repeats(run: &FinishedRun<'_>, fact: &str, requests: &mut Vec<Item>) {
    let routes = run.plan.stubs.iter().flat_map(|stub| &stub.routes).filter(|route| route.fact == fact);
    for name in BTreeSet::from_iter(routes.filter_map(|route| route.idempotency_header.as_ref())) {
        let mut seen = BTreeSet::new();
        requests.retain(|request| {
            let header = request.envelope.headers.iter().find(|(header, _)| header.eq_ignore_ascii_case(name));
            header.is_none_or(|(_, key)| seen.insert(key.clone()))
        });
    }
}

/// `server` has a query with the fact's name, whose rows are the facts of the final read.
fn item_of(run: &FinishedRun<'_>, fact: &Fact, server: Option<Name>) -> Item {
    let is_of_final_read = run.history.verify.is_some_and(|verify| fact.event > verify.event);
    let location = match server {
        Some(server) if is_of_final_read => Location::Row { server, has_origin: false },
        _ => Location::Fact(fact.node),
    };
    let id = Bytes::from(fact.id.clone());
    Item {
        key: Some(id.clone()),
        value: Some(id),
        envelope: run.contents.requests.borrow().get(&fact.event).cloned().unwrap_or_default(),
        location,
        stored: Stamp { event: fact.event, at: fact.at },
        progress: Progress::Unknown,
    }
}

/// Explains that a fact has sources of which one could hide a loss at the other, if it has.
fn mixed_sources(run: &FinishedRun<'_>, name: &str, side: Side, items: &[Item]) -> Option<String> {
    let explain = |source: String, other: Name| {
        format!(
            "`{name}` names both {source} and a fact of {other}, so one could hide a loss of the other. Give each its own name"
        )
    };
    let mut reporters = items.iter().filter_map(|item| item.location.node());
    if let Some(server) = run.server_of(name) {
        return Some(explain(format!("a query of {server}"), reporters.next()?));
    }
    if side == Side::Input {
        return None;
    }
    let stubs = &run.plan.stubs;
    let stub = stubs.iter().find(|stub| stub.facts().any(|fact| fact == name))?;
    let other = reporters.find(|node| stubs.iter().all(|stub| stub.name != node.as_str()))?;
    Some(explain(format!("the requests to {}", stub.name), other))
}
