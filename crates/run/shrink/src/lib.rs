//! Shrinks a failing plan by delta debugging (Zeller and Hildebrandt, TSE 2002). A smaller plan is accepted if it fails
//! with the same signature under any of a few schedule seeds.
//!
//! Candidates have a fixed order, and the first that fails is taken, whichever runner finishes first.

mod programs;
mod queue;
mod reductions;
mod user_services;

use std::collections::BTreeSet;
use std::fmt;

use plan::{Plan, SEED_LIMIT, Terms};

/// Runs plans, one at a time.
pub trait Runner: Send {
    /// Runs the plan and returns whether it fails with `signature`.
    fn fails(&mut self, plan: &Plan, signature: &str) -> bool;
}

/// The failure that a smaller plan must reproduce.
pub struct ShrinkTarget {
    /// The failure's signature.
    pub wanted: String,
    /// The number of schedule seeds tried for each candidate.
    pub schedules: u64,
}

impl ShrinkTarget {
    /// Returns the plan with the first schedule seed that reproduces the failure.
    fn fails(&self, plan: &Plan, runner: &mut impl Runner) -> Option<Plan> {
        for attempt in 0..self.schedules {
            let mut candidate = plan.clone();
            candidate.schedule_seed = (plan.schedule_seed + attempt * 7_919) % SEED_LIMIT;
            // A candidate may be invalid: an expectation may name something that was removed.
            scenario::parse_plan("plan.toml", &candidate.to_toml()).ok()?;
            if runner.fails(&candidate, &self.wanted) {
                return Some(candidate);
            }
        }
        None
    }
}

/// The dimensions of a plan that shrinking reduces, for display.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Size {
    faults: usize,
    seconds: u64,
    clients: u32,
    /// Partitions, or queues with subscriptions and without `ActiveMQ.DLQ`.
    partitions: u64,
    /// The word for one of `partitions`.
    partition_term: &'static str,
    brokers: u32,
    zookeepers: u32,
    controllers: u32,
}

impl Size {
    /// Counts a plan's faults, seconds, clients, partitions or queues, and nodes.
    pub fn of(plan: &Plan) -> Size {
        let partitions: u32 = plan.topics().iter().map(|topic| topic.partitions).sum();
        let queues = plan.queueing().declared_queues().count() + plan.queueing().subscriptions.len();
        Size {
            faults: plan.faults.len(),
            seconds: plan.phases.end().millis() / 1000,
            clients: plan.clients().map(|(_, count)| count).sum(),
            partitions: u64::from(partitions) + queues as u64,
            partition_term: Terms::of(plan.system()).partition,
            brokers: plan.machines().brokers,
            zookeepers: plan.quorum().zookeepers,
            controllers: plan.quorum().controllers,
        }
    }
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = strings::counted;
        let (faults, clients) = (count(self.faults as u64, "fault"), count(self.clients.into(), "client"));
        write!(f, "{faults}, {} s, {clients}", self.seconds)?;
        if self.brokers > 0 {
            write!(f, ", {}, {}", count(self.partitions, self.partition_term), count(self.brokers.into(), "broker"))?;
        }
        match (self.controllers, self.zookeepers) {
            (0, 0) => Ok(()),
            (0, zookeepers) => write!(f, ", {}", count(zookeepers.into(), "ZooKeeper node")),
            (controllers, _) => write!(f, ", {}", count(controllers.into(), "controller")),
        }
    }
}

/// A search for a minimal plan that reproduces a failure.
pub struct Search<R> {
    target: ShrinkTarget,
    runners: Vec<R>,
    /// The TOML of the candidates that did not reproduce the failure. They are not tried again.
    passing_candidates: BTreeSet<String>,
    attempts: usize,
    max_attempts: usize,
    user_services: Vec<String>,
}

/// The failure is a missing expected violation, which any plan without faults reproduces.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NothingToShrink;

impl fmt::Display for NothingToShrink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = "an expected violation is missing, as it is in every run without faults";
        write!(f, "there is nothing to shrink: {why}")
    }
}

impl std::error::Error for NothingToShrink {}

impl<R: Runner> Search<R> {
    /// Creates a search that uses the runners in parallel and stops after `max_attempts` candidates.
    ///
    /// # Errors
    /// If the signature begins with `missing/`: any plan without faults would reproduce it.
    pub fn new(target: ShrinkTarget, runners: Vec<R>, max_attempts: usize) -> Result<Search<R>, NothingToShrink> {
        assert!(!runners.is_empty(), "a search needs at least one runner");
        match target.wanted.starts_with("missing/") {
            true => Err(NothingToShrink),
            false => {
                let (passing_candidates, user_services) = (BTreeSet::new(), Vec::new());
                Ok(Search { target, runners, passing_candidates, attempts: 0, max_attempts, user_services })
            }
        }
    }

    /// Names the producers and consumers that the runners replace with the user's code. [`Search::shrink`] then keeps
    /// them, all topics, the cluster and the settle phase.
    #[must_use]
    pub fn with_user_services(self, user_services: Vec<String>) -> Search<R> {
        Search { user_services, ..self }
    }

    /// Returns the number of candidates tried so far.
    pub fn attempts(&self) -> usize {
        self.attempts
    }

    /// Returns the first of the candidates, in their order, that reproduces the failure.
    pub fn first_failing(&mut self, candidates: Vec<Plan>) -> Option<Plan> {
        let count = self.runners.len();
        let untried: Vec<Plan> =
            candidates.into_iter().filter(|plan| !self.passing_candidates.contains(&plan.to_toml())).collect();
        for batch in untried.chunks(count) {
            if self.attempts >= self.max_attempts {
                return None;
            }
            self.attempts += batch.len();
            let target = &self.target;
            let found: Vec<Option<Plan>> = std::thread::scope(|scope| {
                let pairs = self.runners.iter_mut().zip(batch);
                let runs: Vec<_> = pairs.map(|(runner, plan)| scope.spawn(|| target.fails(plan, runner))).collect();
                runs.into_iter().map(|run| run.join().expect("a runner does not panic")).collect()
            });
            for (plan, failed) in batch.iter().zip(found) {
                match failed {
                    Some(smaller) => return Some(smaller),
                    None => self.passing_candidates.insert(plan.to_toml()),
                };
            }
        }
        None
    }

    /// Reduces a failing plan until no candidate reproduces the failure or the attempts run out.
    pub fn shrink(&mut self, plan: Plan) -> Plan {
        let mut best = self.fewer_expectations(plan);
        if best.has_programs() || !best.expect.flows.is_empty() || best.original.is_selected() {
            // One pass only, since a run of a program takes seconds, and one of an original minutes.
            best = self.fewer_faults(best);
            return self.apply_reductions(programs::for_signature(&self.target.wanted), best);
        }
        let (shorter, reductions) = reductions::for_signature(&self.target.wanted);
        loop {
            let before = best.clone();
            // Shorten the run first, which makes all later candidates faster.
            best = self.apply_reductions(shorter, best);
            best = self.fewer_faults(best);
            best = self.apply_reductions(reductions, best);
            // A different schedule seed alone is not progress.
            let mut reseeded = before;
            reseeded.schedule_seed = best.schedule_seed;
            if best == reseeded || self.attempts >= self.max_attempts {
                return best;
            }
        }
    }

    /// Removes the faults and the idle time that the failure does not need. The cluster, the clients, their settings
    /// and the time to recover stay, so a fix of the original plan also applies to the result.
    pub fn shrink_faults(&mut self, plan: Plan) -> Plan {
        let best = self.fewer_expectations(plan);
        let best = self.fewer_faults(best);
        match self.target.wanted.split('/').next() {
            // A shorter run could itself cause these failures.
            Some("eventually" | "vacuous") => best,
            _ => self.apply_reductions(&[programs::without_idle_chaos], best),
        }
    }

    /// Removes expectations step by step, because the failure may depend on one of them.
    fn fewer_expectations(&mut self, plan: Plan) -> Plan {
        let mut best = plan;
        while let Some(simple) = self.first_failing(reductions::without_expectations(&best)) {
            best = simple;
        }
        best
    }

    /// Applies each reduction for as long as one of its candidates reproduces the failure.
    fn apply_reductions(&mut self, reductions: &[reductions::Reduction], plan: Plan) -> Plan {
        let mut best = plan;
        for reduction in reductions {
            loop {
                let mut candidates = reduction(&best);
                candidates.retain(|candidate| user_services::is_preserved(&self.user_services, &best, candidate));
                let Some(smaller) = self.first_failing(candidates) else { break };
                best = smaller;
            }
        }
        best
    }

    /// ddmin: removes ever smaller parts of the list of faults.
    fn fewer_faults(&mut self, plan: Plan) -> Plan {
        let mut best = plan;
        let mut parts = 1;
        while !best.faults.is_empty() {
            match self.first_failing(reductions::without_parts(&best, parts)) {
                Some(smaller) => {
                    best = smaller;
                    parts = parts.saturating_sub(1).max(1);
                }
                None if parts >= best.faults.len() => return best,
                None => parts = (parts * 2).min(best.faults.len()),
            }
        }
        best
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reports a failure for every plan that has a crash fault.
    struct NeedsCrash;

    impl Runner for NeedsCrash {
        fn fails(&mut self, plan: &Plan, _: &str) -> bool {
            plan.faults.iter().any(|fault| fault.kind.name() == "crash")
        }
    }

    fn search(wanted: &str) -> Result<Search<NeedsCrash>, NothingToShrink> {
        Search::new(ShrinkTarget { wanted: wanted.into(), schedules: 1 }, vec![NeedsCrash, NeedsCrash], 1_000)
    }

    #[test]
    fn shrinking_keeps_only_the_fault_that_causes_the_failure() {
        let fault =
            |at: u32, kind: &str| format!("[[fault]]\nat = \"{at}s\"\nkind = \"{kind}\"\nnode = \"broker-1\"\n");
        let faults: String = (1..6).map(|at| fault(at, if at == 4 { "crash" } else { "pause" })).collect();
        let text = format!(
            "schema = 1\nname = \"it\"\nintent = \"A crash.\"\nseed = 1\n[cluster]\nbrokers = 3\nzookeepers = 3\n[[topic]]\nname = \"t\"\n\
             [[producer]]\nname = \"p\"\ntopic = \"t\"\nrate = \"1/s\"\nvalue = \"1B\"\n{faults}"
        );
        let plan = scenario::parse_plan("plan.toml", &text).expect("a plan");
        let small = search("lost-write").expect("the signature can be shrunk").shrink(plan);
        let left: Vec<&str> = small.faults.iter().map(|fault| fault.kind.name()).collect();
        assert_eq!(left, ["crash"]);
    }

    #[test]
    fn shrinking_keeps_user_services_with_all_topics_and_brokers() {
        let text = "schema = 1\nname = \"it\"\nintent = \"A crash.\"\nseed = 1\n[cluster]\nbrokers = 3\nzookeepers = 3\n\
                    [[topic]]\nname = \"in\"\npartitions = 4\n[[topic]]\nname = \"out\"\n\
                    [[consumer]]\nname = \"mine\"\ncount = 2\ngroup = \"g\"\ntopics = [\"in\"]\n\
                    [[consumer]]\nname = \"other\"\ntopics = [\"in\"]\n\
                    [[fault]]\nat = \"1s\"\nkind = \"crash\"\nnode = \"broker-1\"\n";
        let plan = scenario::parse_plan("plan.toml", text).expect("a plan");
        let search = search("lost-write").expect("the signature can be shrunk");
        let small = search.with_user_services(vec!["mine".into()]).shrink(plan.clone());
        let topics: Vec<_> = small.topics().iter().map(|topic| (topic.name.as_str(), topic.partitions)).collect();
        assert_eq!(small.clients().collect::<Vec<_>>(), [("mine", 1)]);
        assert_eq!(topics, [("in", 1), ("out", 1)]);
        assert!(small.phases.chaos.millis() > 1_000, "the fault begins during chaos");
        assert_eq!((small.machines(), small.phases.settle), (plan.machines(), plan.phases.settle));
    }

    #[test]
    fn a_missing_expected_violation_cannot_be_shrunk() {
        assert!(search("missing/expected-violation").is_err(), "any plan without faults reproduces it");
    }
}
