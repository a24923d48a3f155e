//! States the guarantees of a run: what its topics, queues and clients promise, and what its scenario checks.
//!
//! A seed that loses nothing says little about a weaker setting, so snapshots and comparisons list these beside the counts.

mod aspects;
mod checks;
mod extremes;
mod kafka;
mod listing;
mod queue;
mod requests;
#[cfg(test)]
mod tests;

use std::cmp::Ordering;

use plan::Plan;
use serde::{Deserialize, Serialize};

use self::aspects::{Absence, Aspect};
pub use self::requests::Requests;

/// One property of a topic, a queue, a client or a check.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Guarantee {
    /// For example `topic orders` or `billing writes invoices`.
    subject: String,
    /// The name of an [`Aspect`], such as `acks`.
    aspect: String,
    value: String,
}

/// The guarantees of a run. Those of one subject are adjacent.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Guarantees(Vec<Guarantee>);

/// A guarantee that differs between two runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    /// The subject and the aspect, such as `billing writes invoices: acks`.
    pub name: String,
    /// The first part of the name.
    pub subject: String,
    /// The second part of the name.
    pub aspect: &'static str,
    /// The earlier and the later value.
    pub values: [String; 2],
    /// `Less` if the later value is weaker. `Equal` if neither is.
    pub strength: Ordering,
    /// The consequence of the weaker value.
    pub risk: &'static str,
}

impl Guarantees {
    /// The line above those of [`Guarantees::lines`].
    pub const HEADING: &str = "guarantees";

    /// The guarantees that a plan states, with those that the requests of its programs show.
    pub fn of(plan: &Plan, of_programs: &Guarantees) -> Guarantees {
        let mut all = Guarantees::default();
        kafka::add(plan, &mut all);
        queue::add(plan, &mut all);
        all.0.extend(of_programs.0.iter().cloned());
        checks::add(plan, &mut all);
        all
    }

    fn add(&mut self, subject: &str, aspect: &Aspect, value: impl ToString) {
        let (subject, value) = (subject.to_owned(), value.to_string());
        if aspect.absence.value() != Some(&value) {
            self.0.push(Guarantee { subject, aspect: aspect.name.to_owned(), value });
        }
    }

    /// Lists the guarantees that are different in `later`. A client or topic that only one side has is left out.
    pub fn changes(&self, later: &Guarantees) -> Vec<Change> {
        let added = later.0.iter().filter(|it| self.find(it).is_none());
        let change = |guarantee: &Guarantee| {
            let aspect = Aspect::named(&guarantee.aspect)?;
            let [old, new] = [self.value(guarantee, aspect)?, later.value(guarantee, aspect)?];
            let strength = aspect.rank(new).zip(aspect.rank(old)).map_or(Ordering::Equal, |(new, old)| new.cmp(&old));
            let name = format!("{}: {}", guarantee.subject, guarantee.aspect);
            let (subject, values) = (guarantee.subject.clone(), [old.into(), new.into()]);
            (old != new).then_some(Change { name, subject, aspect: aspect.name, values, strength, risk: aspect.risk })
        };
        self.0.iter().chain(added).filter_map(change).collect()
    }

    fn find(&self, like: &Guarantee) -> Option<&Guarantee> {
        self.0.iter().find(|it| it.subject == like.subject && it.aspect == like.aspect)
    }

    fn value(&self, like: &Guarantee, aspect: &Aspect) -> Option<&str> {
        let has_subject = || self.0.iter().any(|it| it.subject == like.subject);
        self.find(like).map(|it| it.value.as_str()).or(match aspect.absence {
            Absence::Unknown => None,
            Absence::OfSubject(value) => has_subject().then_some(value),
            Absence::Always(value) => Some(value),
        })
    }
}

/// Many sources are neither listed nor counted, so that a reader with one more is still compared with itself.
fn reader_subject(reader: &str, sources: &[String], plural: &str) -> String {
    if sources.len() > state::MAX_ALIKE {
        return format!("{reader} reads many {plural}");
    }
    format!("{reader} reads {}", sources.join(" and "))
}

fn switch(is_on: bool) -> &'static str {
    if is_on { "on" } else { "off" }
}
