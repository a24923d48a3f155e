//! States the guarantees of a run: what its topics, queues and clients promise, and what its scenario checks.
//!
//! A seed that loses nothing says little about a weaker setting, so snapshots and comparisons list these beside the counts.

mod aspects;
mod checks;
mod kafka;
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
    /// The earlier and the later value.
    pub values: [String; 2],
    /// `Less` if the later value is weaker. `Equal` if neither is.
    pub strength: Ordering,
    /// The consequence of the weaker value.
    pub risk: &'static str,
}

/// The indentation of a subject's line, and half that of a risk.
const INDENT: &str = "   ";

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

    /// A line for each subject, and below it one for each value that risks messages.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for group in self.0.chunk_by(|one, other| one.subject == other.subject) {
            let values: Vec<String> = group.iter().map(|it| format!("{}={}", it.aspect, it.value)).collect();
            lines.push(format!("{INDENT}{}: {}", group[0].subject, values.join(", ")));
            let risks = group.iter().filter_map(|it| Aspect::named(&it.aspect)?.hazard(&it.value));
            lines.extend(risks.map(|risk| format!("{INDENT}{INDENT}weak: {risk}")));
        }
        lines
    }

    /// Reads the lines that follow [`Guarantees::HEADING`] in a text. `None` without that heading.
    pub fn parse(text: &str) -> Option<Guarantees> {
        let mut lines = text.lines().skip_while(|line| *line != Self::HEADING);
        lines.next()?;
        let subjects = lines.map_while(|line| line.strip_prefix(INDENT)).filter(|line| !line.starts_with(INDENT));
        let guarantees = subjects.filter_map(|line| line.rsplit_once(": ")).flat_map(|(subject, values)| {
            let values = values.split(", ").filter_map(|pair| pair.split_once('='));
            values.map(|(aspect, value)| Guarantee {
                subject: subject.into(),
                aspect: aspect.into(),
                value: value.into(),
            })
        });
        Some(Guarantees(guarantees.collect()))
    }

    /// Lists the guarantees that are different in `later`. A client or topic that only one side has is left out.
    pub fn changes(&self, later: &Guarantees) -> Vec<Change> {
        let added = later.0.iter().filter(|it| self.find(it).is_none());
        let change = |guarantee: &Guarantee| {
            let aspect = Aspect::named(&guarantee.aspect)?;
            let [old, new] = [self.value(guarantee, aspect)?, later.value(guarantee, aspect)?];
            let strength = aspect.rank(new).zip(aspect.rank(old)).map_or(Ordering::Equal, |(new, old)| new.cmp(&old));
            let name = format!("{}: {}", guarantee.subject, guarantee.aspect);
            (old != new).then(|| Change { name, values: [old.into(), new.into()], strength, risk: aspect.risk })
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

fn switch(is_on: bool) -> &'static str {
    if is_on { "on" } else { "off" }
}
