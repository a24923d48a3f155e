//! Finds comparisons whose result is the same in every run of a plan.
//!
//! A condition compares functions of the cluster's state with constants. In `hw(orders/0) >= 100`, the function
//! `hw(orders/0)` is the high watermark of partition 0 of `orders`. This module computes the range of each function: if
//! nothing writes to `orders`, the high watermark stays 0 and that comparison is never true.

use std::fmt;

use crate::{Comparison, Condition, Duration, Function, Operator, Plan, System, Target, Unit};

/// Functions that stay 0 while no record is written to their target.
const RECORD_FUNCTIONS: [&str; 9] =
    ["hw", "leo", "cleaned", "lag", "blocked", "acked", "failed", "refused", "delivered"];
/// Functions that have no value while their partition has no leader.
const LEADER_FUNCTIONS: [&str; 3] = ["hw", "leo", "cleaned"];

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
}

impl Bound {
    fn max(&self) -> i64 {
        match self {
            Bound::Unwritten(_) | Bound::NoZooKeeper | Bound::NoDeadLetterExchange(_) => 0,
            Bound::Replicas(count) => i64::from(*count),
            // Topics are created after the start, so no outage lasts for the whole run.
            Bound::RunDuration(duration) => i64::try_from(duration.nanos()).map_or(i64::MAX, |nanos| nanos - 1),
            Bound::Truth => 1,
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
    #[doc(hidden)]
    pub fn needs_leader(&self, comparison: &Comparison) -> bool {
        LEADER_FUNCTIONS.contains(&comparison.function.name)
            && self.unwritten_topics(comparison.function, &comparison.target).is_none()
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
        self.plan.topics.iter().find(|it| it.name == topic).map(|it| self.plan.max_partitions(it))
    }

    fn bound(&self, function: &Function, target: &Target) -> Bound {
        if self.plan.system != System::Kafka
            && let Some(bound) = crate::queue::bounds::zero_bound(self.plan, function, target)
        {
            return bound;
        }
        if let Some(topics) = self.unwritten_topics(function, target) {
            let partition = if let Target::Partition(_, index) = target { format!("/{index}") } else { String::new() };
            return Bound::Unwritten(topics.iter().map(|topic| format!("{topic}{partition}")).collect());
        }
        match (function.name, function.unit, target) {
            ("isr", _, Target::Partition(topic, _) | Target::EveryPartition(topic)) => {
                Bound::Replicas(self.max_replicas(topic))
            }
            ("sessions", ..) if self.plan.cluster.zookeepers == 0 => Bound::NoZooKeeper,
            (_, Unit::Duration, _) => Bound::RunDuration(self.plan.phases.end()),
            (_, Unit::Truth, _) => Bound::Truth,
            (_, Unit::Count, _) => Bound::None,
        }
    }

    /// During a reassignment a partition has its old and its new replicas.
    fn max_replicas(&self, topic: &str) -> u32 {
        let brokers = self.plan.cluster.brokers;
        let Some(topic) = self.plan.topics.iter().find(|it| it.name == topic) else { return brokers };
        let has_admin_action = self.plan.faults.iter().any(|fault| fault.kind.operated_topic() == Some(&topic.name));
        if has_admin_action { brokers } else { topic.replication }
    }

    /// The topics that the function measures, if it counts records and none is written to them.
    fn unwritten_topics<'t>(&'t self, function: &Function, target: &'t Target) -> Option<Vec<&'t str>> {
        let (topics, partition) = match target {
            _ if self.plan.system != System::Kafka || !RECORD_FUNCTIONS.contains(&function.name) => return None,
            Target::Cluster | Target::Events(..) => return None,
            Target::Error(inner, _) => return self.unwritten_topics(function, inner),
            Target::Partition(topic, partition) => (vec![topic.as_str()], Some(*partition)),
            Target::EveryPartition(topic) => (vec![topic.as_str()], None),
            Target::Name(name) if function.name != "lag" && self.plan.topics.iter().any(|it| it.name == *name) => {
                (vec![name.as_str()], None)
            }
            Target::Name(name) => (self.topics_of_client(name), None),
        };
        // Brokers write their internal topics themselves.
        let is_written = |topic: &&str| topic.starts_with("__") || (self.is_written)(topic, partition);
        (!topics.is_empty() && !topics.iter().any(is_written)).then_some(topics)
    }

    /// The topics that a service or group writes or reads. The name of a directly called service counts as a topic.
    fn topics_of_client(&self, name: &str) -> Vec<&str> {
        let producers = self.plan.producers.iter().filter(|it| it.name == name);
        let written = producers.map(|it| it.direct.as_ref().unwrap_or(&it.topic));
        let consumers = self.plan.consumers.iter().filter(|it| it.name == name || it.group.as_deref() == Some(name));
        let read = consumers.flat_map(|it| it.topics.iter().chain(self.plan.is_called(&it.name).then_some(&it.name)));
        written.chain(read).map(String::as_str).collect()
    }
}

impl Plan {
    /// Whether a producer or processor of the plan names this topic as its output, or whether a message may reach this queue.
    /// A program may write anywhere.
    pub fn has_writer(&self, topic: &str) -> bool {
        !self.programs.is_empty() || self.has_declared_writer(topic)
    }

    /// As [`Plan::has_writer`], but a program writes only where the scenario says.
    #[doc(hidden)]
    pub fn has_declared_writer(&self, topic: &str) -> bool {
        if self.system != System::Kafka {
            return self.reachable_queues().contains(topic);
        }
        let mut outputs = self.consumers.iter().filter_map(|it| it.output.as_ref());
        let mut copies = self.failure_policies.values().flat_map(|policy| policy.destinations());
        self.producers.iter().any(|it| it.topic == topic)
            || outputs.any(|it| it.to == topic)
            || copies.any(|to| to == topic)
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
