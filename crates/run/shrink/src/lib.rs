//! Finds the faults that a harm needs, and shrinks a failing plan. A smaller plan is accepted if it fails with the same
//! signature under any of a few schedule seeds.
//!
//! Candidates have a fixed order, and the first that fails is taken, whichever runner finishes first.

mod faults;
mod harm;
mod minimize;
mod programs;
mod queue;
mod reductions;
mod runs;
mod subset;
mod user_services;

use std::fmt;

use outcome::RunRecord;
use plan::{Plan, SEED_LIMIT, Terms};
use state::story::Story;

pub use self::faults::FaultSearch;
pub use self::harm::Harm;
pub use self::minimize::minimize;
pub use self::runs::{LimitReached, RunFn, Runs};

/// Runs plans, one at a time.
pub trait Runner: Send {
    /// Runs the plan, and returns its result if it fails with `signature`.
    fn failure(&mut self, plan: &Plan, signature: &str) -> Option<Failure>;
}

/// The result of a run that has failed. Both parts are empty if it broke.
#[derive(Clone, Debug, Default)]
pub struct Failure {
    /// The verdict and the violations.
    pub record: RunRecord,
    /// The faults and the waits.
    pub story: Story,
}

/// The failure that a smaller plan must reproduce.
#[derive(Clone)]
pub struct ShrinkTarget {
    /// The failure's signature.
    pub wanted: String,
    /// The number of schedule seeds tried for each candidate.
    pub schedules: u64,
}

/// A candidate with the first schedule seed that reproduces the failure, if one does.
type Reproduction = Option<(Plan, Failure)>;

impl ShrinkTarget {
    fn reproduce(&self, plan: &Plan, runner: &mut impl Runner) -> Reproduction {
        for attempt in 0..self.schedules {
            let mut candidate = plan.clone();
            candidate.schedule_seed = (plan.schedule_seed + attempt * 7_919) % SEED_LIMIT;
            // A candidate may be invalid: an expectation may name something that was removed.
            scenario::parse_plan("plan.toml", &candidate.to_toml()).ok()?;
            if let Some(failure) = runner.failure(&candidate, &self.wanted) {
                return Some((candidate, failure));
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
pub struct Search<'a> {
    target: ShrinkTarget,
    runs: Runs<'a, Reproduction>,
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

impl<'a> Search<'a> {
    /// Creates a search that uses the runners in parallel and stops after `max_attempts` candidates.
    ///
    /// # Errors
    /// If the signature begins with `missing/`: any plan without faults would reproduce it.
    pub fn new(
        target: ShrinkTarget,
        runners: Vec<impl Runner + 'a>,
        max_attempts: usize,
    ) -> Result<Search<'a>, NothingToShrink> {
        if plan::Signature(&target.wanted).oracle() == "missing" {
            return Err(NothingToShrink);
        }
        let mut functions: Vec<RunFn<'a, Reproduction>> = Vec::new();
        for mut runner in runners {
            let target = target.clone();
            functions.push(Box::new(move |plan| target.reproduce(plan, &mut runner)));
        }
        Ok(Search { target, runs: Runs::new(functions, max_attempts), user_services: Vec::new() })
    }

    /// Names the producers and consumers that the runners replace with the user's code. [`Search::shrink`] then keeps
    /// them, all topics, the cluster and the settle phase.
    #[must_use]
    pub fn with_user_services(self, user_services: Vec<String>) -> Search<'a> {
        Search { user_services, ..self }
    }

    /// Returns the number of candidates tried so far.
    pub fn attempts(&self) -> usize {
        self.runs.count()
    }

    /// Returns the first of the candidates, in their order, that reproduces the failure.
    pub fn first_failing(&mut self, candidates: Vec<Plan>) -> Option<Plan> {
        for (index, candidate) in candidates.iter().enumerate() {
            if let Some((plan, _)) = self.runs.get(candidate, candidates[index + 1..].iter().cloned()).ok()? {
                return Some(plan.clone());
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
            if best == reseeded {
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

    fn fewer_faults(&mut self, plan: Plan) -> Plan {
        // The faults that were removed before the attempts ran out stay removed.
        let smallest = self.search_faults(&plan, |search| {
            search.reduce().ok();
            search.smallest().cloned()
        });
        self.first_failing(Vec::from_iter(smallest.flatten())).unwrap_or(plan)
    }

    /// Whether the failure of a shrunk plan disappears with other random numbers.
    pub fn depends_on_chance(&mut self, plan: &Plan) -> bool {
        self.search_faults(plan, |search| search.confirm() == Ok(false)).unwrap_or(false)
    }

    /// `None` if the attempts have run out.
    fn search_faults<T>(
        &mut self,
        plan: &Plan,
        work: impl FnOnce(&mut FaultSearch<'_, 'a, Reproduction>) -> T,
    ) -> Option<T> {
        let (plan, Failure { record, story }) = self.runs.get(plan, []).ok()?.clone()?;
        let violation = record.violations.iter().find(|it| it.signature == self.target.wanted && it.at_ns.is_some());
        let harm = violation.map(|violation| Harm::of_violation(&plan, &record, violation));
        let has_harm = |result: &Reproduction| {
            let Some((_, other)) = result else { return false };
            harm.as_ref().is_none_or(|harm| harm.is_in(&other.record, &other.story))
        };
        Some(work(&mut FaultSearch::new(&plan, harm.as_ref().map(|harm| (harm, &story)), &mut self.runs, &has_harm)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reports a failure for every plan that has a crash fault.
    struct NeedsCrash;

    impl Runner for NeedsCrash {
        fn failure(&mut self, plan: &Plan, _: &str) -> Option<Failure> {
            plan.faults.iter().any(|fault| fault.kind.name() == "crash").then(Failure::default)
        }
    }

    fn search(wanted: &str) -> Result<Search<'static>, NothingToShrink> {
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
