//! Runs the plans of a search, each once, and on all runners.

use std::collections::{BTreeMap, BTreeSet};

use plan::Plan;

/// Runs one plan at a time.
pub type RunFn<'a, T> = Box<dyn FnMut(&Plan) -> T + Send + 'a>;

/// A search has asked for as many plans as it may.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LimitReached;

/// The runs of one search. Only those that it asks for count, so its result does not depend on the number of runners.
pub struct Runs<'a, T> {
    runners: Vec<RunFn<'a, T>>,
    /// The result of each plan, by its TOML.
    results: BTreeMap<String, T>,
    requested: BTreeSet<String>,
    limit: usize,
}

impl<'a, T: Send> Runs<'a, T> {
    /// Allows `limit` different plans.
    pub fn new(runners: Vec<RunFn<'a, T>>, limit: usize) -> Runs<'a, T> {
        assert!(!runners.is_empty(), "a search needs at least one runner");
        Runs { runners, results: BTreeMap::new(), requested: BTreeSet::new(), limit }
    }

    /// The number of different plans that were asked for.
    pub fn count(&self) -> usize {
        self.requested.len()
    }

    /// Allows this many more plans from now on.
    pub fn allow(&mut self, more: usize) {
        self.limit = self.count() + more;
    }

    /// Returns the result of a plan. The other runners meanwhile run the first of `next`, which the search may ask for next.
    ///
    /// # Errors
    /// If the plan is new, and the limit has been reached.
    pub fn get(&mut self, plan: &Plan, next: impl IntoIterator<Item = Plan>) -> Result<&T, LimitReached> {
        let text = plan.to_toml();
        if !self.requested.contains(&text) && self.count() >= self.limit {
            return Err(LimitReached);
        }
        self.requested.insert(text.clone());
        if !self.results.contains_key(&text) {
            let mut batch = BTreeMap::from([(text.clone(), plan.clone())]);
            let mut next = next.into_iter();
            while batch.len() < self.runners.len()
                && let Some(other) = next.next()
            {
                let other_text = other.to_toml();
                if !self.results.contains_key(&other_text) {
                    batch.insert(other_text, other);
                }
            }
            self.run_together(batch);
        }
        Ok(&self.results[&text])
    }

    fn run_together(&mut self, batch: BTreeMap<String, Plan>) {
        std::thread::scope(|scope| {
            let start = |(run, (text, plan)): (&mut RunFn<'a, T>, (String, Plan))| (text, run(&plan));
            let pairs = self.runners.iter_mut().zip(batch);
            let threads: Vec<_> = pairs.map(|pair| scope.spawn(move || start(pair))).collect();
            self.results.extend(threads.into_iter().map(|thread| thread.join().expect("a runner does not panic")));
        });
    }
}
