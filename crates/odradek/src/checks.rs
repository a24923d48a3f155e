//! Checks of the facts that services report with `did`.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

use harness::services::user::{Broken, Fact};

use crate::labels::{UsedLabels, describe_reported};

/// The facts that the services reported with [`did`](crate::did) during one run, in order.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    pub(crate) all: &'a [Fact],
    pub(crate) used_labels: &'a Mutex<UsedLabels>,
}

impl<'a> Facts<'a> {
    /// Returns all facts.
    pub fn all(&self) -> &'a [Fact] {
        self.all
    }

    /// Iterates over the facts that were reported as `did(what, ..)`.
    pub fn of(&self, what: &str) -> impl Iterator<Item = &'a Fact> {
        let what = what.to_owned();
        self.used_labels().read.insert(what.clone());
        self.all.iter().filter(move |fact| fact.what.as_str() == what)
    }

    /// Returns the facts that were reported as `did(what, id)`, grouped by id.
    pub fn by_id(&self, what: &str) -> BTreeMap<&'a str, Vec<&'a Fact>> {
        let mut found: BTreeMap<&str, Vec<&Fact>> = BTreeMap::new();
        for fact in self.of(what) {
            found.entry(&fact.id).or_default().push(fact);
        }
        found
    }

    /// Makes the test fail if no run reports `what`.
    fn require(&self, what: &str) {
        self.used_labels().required.insert(what.to_owned());
    }

    fn used_labels(&self) -> MutexGuard<'a, UsedLabels> {
        self.used_labels.lock().expect("the lock is not poisoned")
    }
}

/// A check for [`Cluster::expect`](crate::Cluster::expect): every id reported as `first` is also reported as `then`,
/// and no id is reported as `then` twice.
///
/// For example, `each_once("ordered", "invoiced")` finds both missing and duplicate invoices.
pub fn each_once(first: &str, then: &str) -> impl Fn(Facts<'_>) -> Result<(), Broken> + Send + Sync + use<> {
    let (check_missing, check_duplicates) = (at_least_once(first, then), at_most_once(then));
    move |facts| check_missing(facts).and_then(|()| check_duplicates(facts))
}

/// A check for [`Cluster::expect`](crate::Cluster::expect): every id reported as `first` is also reported as `then`,
/// once or more.
pub fn at_least_once(first: &str, then: &str) -> impl Fn(Facts<'_>) -> Result<(), Broken> + Send + Sync + use<> {
    let (first, then) = (first.to_owned(), then.to_owned());
    move |facts| {
        facts.require(&first);
        let done = facts.by_id(&then);
        let Some(fact) = facts.of(&first).find(|fact| !done.contains_key(fact.id.as_str())) else { return Ok(()) };
        let mut summary = format!("`{}` was {first} by {} and never {then}", fact.id, fact.node);
        if done.is_empty() {
            let reported = describe_reported(&facts.all.iter().map(|fact| fact.what.as_str()).collect());
            summary = format!("{summary}; no service reported `{then}`; {reported}");
        }
        Err(Broken { summary, evidence: vec![fact.event] })
    }
}

/// A check for [`Cluster::expect`](crate::Cluster::expect): no id is reported as `what` more than once.
pub fn at_most_once(what: &str) -> impl Fn(Facts<'_>) -> Result<(), Broken> + Send + Sync + use<> {
    let what = what.to_owned();
    move |facts| {
        facts.require(&what);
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

    fn violation(check: impl Fn(Facts<'_>) -> Result<(), Broken>, reported: &[(&str, &str)]) -> Option<Broken> {
        check(Facts { all: &facts(reported), used_labels: &Mutex::default() }).err()
    }

    #[test]
    fn at_least_once_allows_duplicates_and_names_the_labels_if_the_second_never_occurs() {
        let reported = [("ordered", "1"), ("invoiced", "1"), ("invoiced", "1")];
        assert_eq!(violation(at_least_once("ordered", "invoiced"), &reported), None);
        let summary = violation(at_least_once("ordered", "invoced"), &reported).expect("a wrong label").summary;
        assert!(summary.ends_with("the reported labels are `invoiced`, `ordered`"), "{summary}");
    }

    #[test]
    fn each_once_reports_missing_and_duplicate_facts_with_evidence() {
        let check = each_once("ordered", "invoiced");
        let found = |reported: &[(&str, &str)]| violation(&check, reported);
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
