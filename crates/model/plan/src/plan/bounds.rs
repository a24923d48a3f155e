//! Finds comparisons whose result is the same in every run of a plan.
//!
//! A condition compares functions of the cluster's state with constants. In `hw(orders/0) >= 100`, the function
//! `hw(orders/0)` is the high watermark of partition 0 of `orders`. This module computes the range of each function: if
//! nothing writes to `orders`, the high watermark stays 0 and that comparison is never true.

use std::fmt;

use crate::{Comparison, Condition, Duration, Function, Operator, Plan, Target, Unit};

/// Functions that have no value while their partition has no leader.
const LEADER_FUNCTIONS: [&str; 5] = ["hw", "leo", "log-start", "log-size", "cleaned"];

/// The bounds of all functions under a plan. A condition that the bounds decide does not depend on the run.
pub struct Bounds<'a> {
    /// The plan from which the bounds are derived.
    pub plan: &'a Plan,
    /// Whether records are written to a topic, or to one partition of it. Not called for queues.
    pub is_written: &'a dyn Fn(&str, Option<u32>) -> bool,
}

/// The reason for a function's maximum. The minimum of every function is 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Bound {
    /// No record is written to these topics or partitions.
    Unwritten(Vec<String>),
    /// A partition has at most this many replicas.
    Replicas(u32),
    /// The run has this duration.
    RunDuration(Duration),
    /// A KRaft cluster has no ZooKeeper sessions.
    NoZooKeeper,
    /// The value is 0 or 1.
    Truth,
    /// No maximum is known.
    None,
    /// This queue has no dead-letter exchange.
    NoDeadLetterExchange(String),
    /// The value is at most 100%.
    Percent,
}

impl Bound {
    fn max(&self) -> i64 {
        match self {
            Bound::Unwritten(_) | Bound::NoZooKeeper | Bound::NoDeadLetterExchange(_) => 0,
            Bound::Replicas(count) => i64::from(*count),
            // Topics are created after the start, so no outage lasts for the whole run.
            Bound::RunDuration(duration) => i64::try_from(duration.nanos()).map_or(i64::MAX, |nanos| nanos - 1),
            Bound::Truth => 1,
            Bound::Percent => 100,
            Bound::None => i64::MAX,
        }
    }

    /// The result of `x OPERATOR value`, if it is the same for every `x` within the bound.
    fn decide(&self, operator: Operator, value: i64) -> Option<bool> {
        // A comparison changes its result only at `value`, so three samples cover the range.
        let [first, others @ ..] = [0, value.clamp(0, self.max()), self.max()].map(|x| operator.compare(x, value));
        others.iter().all(|other| *other == first).then_some(first)
    }
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Bound::Unwritten(topics) => write!(f, "no record was sent to {}", topics.join(", ")),
            Bound::Replicas(count) => write!(f, "the ISR has 0 to {count} members"),
            Bound::RunDuration(duration) => write!(f, "durations lie between 0s and the run's {duration}"),
            Bound::NoZooKeeper => f.write_str("a KRaft cluster has no ZooKeeper sessions"),
            Bound::NoDeadLetterExchange(queue) => write!(f, "`{queue}` has no dead-letter exchange"),
            Bound::Truth => f.write_str("the value is 0 or 1"),
            Bound::Percent => f.write_str("the value lies between 0% and 100%"),
            Bound::None => f.write_str("a count is never negative"),
        }
    }
}

impl Bounds<'_> {
    /// The reason why a condition of `never` cannot become true, if there is one.
    pub fn always_false(&self, condition: &Condition) -> Option<Bound> {
        let result = condition.for_any_partition().evaluate(&|comparison| self.decide(comparison));
        (result == Some(false)).then(|| self.first_reason(condition))
    }

    /// The reason why a condition of `eventually` cannot stay false, if there is one.
    pub fn always_true(&self, condition: &Condition) -> Option<Bound> {
        let result =
            condition.evaluate(&|comparison| self.decide(comparison).filter(|_| !self.needs_leader(comparison)));
        (result == Some(true)).then(|| self.first_reason(condition))
    }

    /// The reason why a comparison has one result in every state, if there is one.
    pub fn reason(&self, comparison: &Comparison) -> Option<Bound> {
        self.decide(comparison).map(|_| self.bound(comparison.function, &comparison.target))
    }

    /// Whether the comparison is unknown while its partition has no leader. `hw(orders/0) >= 0` therefore waits for a
    /// leader.
    pub fn needs_leader(&self, comparison: &Comparison) -> bool {
        LEADER_FUNCTIONS.contains(&comparison.function.name)
            && self.system_bound(comparison.function, &comparison.target).is_none()
    }

    fn first_reason(&self, condition: &Condition) -> Bound {
        let mut reasons = condition.comparisons().into_iter().filter_map(|comparison| {
            let targets = comparison.targets(|topic| self.partitions(topic))?;
            let mut bounds = targets.iter().map(|target| self.bound(comparison.function, target));
            let partition_bound = bounds.find(|bound| bound.decide(comparison.operator, comparison.value).is_some())?;
            let overall_bound = self.bound(comparison.function, &comparison.target);
            Some(if overall_bound.decide(comparison.operator, comparison.value).is_some() {
                overall_bound
            } else {
                partition_bound
            })
        });
        reasons.next().expect("a decided condition has a decided comparison")
    }

    fn decide(&self, comparison: &Comparison) -> Option<bool> {
        let decide =
            |target: &Target| self.bound(comparison.function, target).decide(comparison.operator, comparison.value);
        comparison.for_all_targets(|topic| self.partitions(topic), decide)
    }

    fn partitions(&self, topic: &str) -> Option<u32> {
        self.plan.topics().iter().find(|it| it.name == topic).map(|it| self.plan.max_partitions(it))
    }

    fn bound(&self, function: &Function, target: &Target) -> Bound {
        self.system_bound(function, target).unwrap_or_else(|| match function.unit {
            Unit::Duration => Bound::RunDuration(self.plan.phases.end()),
            Unit::Truth => Bound::Truth,
            Unit::Percent => Bound::Percent,
            Unit::Count => Bound::None,
        })
    }

    fn system_bound(&self, function: &Function, target: &Target) -> Option<Bound> {
        (self.plan.system().catalogue().bound)(self, function, target)
    }
}

impl Plan {
    /// Whether a producer or processor of the plan names this topic as its output, or whether a message may reach this queue.
    /// A program may write anywhere.
    pub fn has_writer(&self, topic: &str) -> bool {
        self.has_programs() || self.has_declared_writer(topic)
    }

    /// As [`Plan::has_writer`], but a program writes only where the scenario says.
    pub fn has_declared_writer(&self, topic: &str) -> bool {
        (self.system().catalogue().has_writer)(self, topic)
    }

    /// Whether a producer calls this service directly.
    pub fn is_called(&self, service: &str) -> bool {
        self.producers.iter().any(|it| it.direct.as_deref() == Some(service))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comparison_is_decided_exactly_if_all_values_within_the_bound_give_one_result() {
        use Operator::*;
        for operator in [Equal, NotEqual, Less, LessOrEqual, Greater, GreaterOrEqual] {
            for (max, value) in (0..4).flat_map(|max| (-2..6).map(move |value| (max, value))) {
                let is_always = |result| (0..=max).all(|x| operator.compare(x.into(), value) == result);
                let expected = [true, false].into_iter().find(|result| is_always(*result));
                assert_eq!(Bound::Replicas(max).decide(operator, value), expected, "0..={max} {operator} {value}");
            }
        }
    }
}
