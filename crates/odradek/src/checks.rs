//! Checks of the facts that services report with `did`.

use std::collections::BTreeMap;

use sim::{Broken, Fact};

/// The facts that the services reported with [`did`](crate::did) during one run, in order.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a>(pub(crate) &'a [Fact]);

impl<'a> Facts<'a> {
    /// Returns all facts.
    pub fn all(&self) -> &'a [Fact] {
        self.0
    }

    /// Iterates over the facts that were reported as `did(what, ..)`.
    pub fn of(&self, what: &str) -> impl Iterator<Item = &'a Fact> {
        let what = what.to_owned();
        self.0.iter().filter(move |fact| fact.what.as_str() == what)
    }

    /// Returns the facts that were reported as `did(what, id)`, grouped by id.
    pub fn by_id(&self, what: &str) -> BTreeMap<&'a str, Vec<&'a Fact>> {
        let mut found: BTreeMap<&str, Vec<&Fact>> = BTreeMap::new();
        for fact in self.of(what) {
            found.entry(&fact.id).or_default().push(fact);
        }
        found
    }
}

/// A check for [`Cluster::expect`](crate::Cluster::expect): every id reported as `first` is also reported as `then`,
/// and no id is reported as `then` twice.
///
/// For example, `each_once("ordered", "invoiced")` finds both missing and duplicate invoices.
pub fn each_once(first: &str, then: &str) -> impl Fn(Facts<'_>) -> Result<(), Broken> + Send + Sync + use<> {
    let (first, then) = (first.to_owned(), then.to_owned());
    let check_duplicates = at_most_once(&then);
    move |facts| {
        let done = facts.by_id(&then);
        let missing = facts.of(&first).find(|fact| !done.contains_key(fact.id.as_str()));
        match missing {
            Some(fact) => {
                let summary = format!("`{}` was {first} by {} and never {then}", fact.id, fact.node);
                Err(Broken { summary, evidence: vec![fact.event] })
            }
            None => check_duplicates(facts),
        }
    }
}

/// A check for [`Cluster::expect`](crate::Cluster::expect): no id is reported as `what` more than once.
pub fn at_most_once(what: &str) -> impl Fn(Facts<'_>) -> Result<(), Broken> + Send + Sync + use<> {
    let what = what.to_owned();
    move |facts| {
        let duplicate = facts.by_id(&what).into_values().find(|done| done.len() > 1);
        duplicate.map_or(Ok(()), |done| {
            let by: Vec<&str> = done.iter().map(|fact| fact.node.as_str()).collect();
            let summary = format!("`{}` was {what} {} times, by {}", done[0].id, done.len(), by.join(" and "));
            // The duplicate comes first because it is the violation. The original is the proof.
            Err(Broken { summary, evidence: vec![done[1].event, done[0].event] })
        })
    }
}

#[cfg(test)]
mod tests {
    use trace::{EventId, Name};

    use super::*;

    fn facts(reported: &[(&str, &str)]) -> Vec<Fact> {
        let fact = |(index, (what, id)): (usize, &(&str, &str))| Fact {
            what: Name::new(what),
            id: (*id).to_owned(),
            node: Name::new("billing-0"),
            at: index as u64,
            event: EventId(index as u64 + 1),
        };
        reported.iter().enumerate().map(fact).collect()
    }

    #[test]
    fn each_once_reports_missing_and_duplicate_facts_with_evidence() {
        let check = each_once("ordered", "invoiced");
        let found = |reported: &[(&str, &str)]| check(Facts(&facts(reported))).err();
        assert_eq!(found(&[("ordered", "1"), ("invoiced", "1")]), None);
        let never = found(&[("ordered", "1"), ("ordered", "2"), ("invoiced", "1")]).expect("order 2 has no invoice");
        assert_eq!(
            (never.summary.as_str(), never.evidence),
            ("`2` was ordered by billing-0 and never invoiced", vec![EventId(2)])
        );
        let twice = found(&[("ordered", "1"), ("invoiced", "1"), ("invoiced", "1")]).expect("order 1 has two invoices");
        assert_eq!(twice.evidence, [EventId(3), EventId(2)]);
    }
}
