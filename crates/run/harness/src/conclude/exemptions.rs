//! Decides which `eventually` conditions depend on a partition, queue or client that provably cannot recover.

use judge::LivenessExemption;
use plan::{Comparison, Condition, Consumer, Plan, Producer, TRANSACTIONS_TOPIC, Target};

use crate::topology::Topology;

/// Whether the exemptions explain why `missed` did not become true.
pub fn is_excused(missed: &Condition, exemptions: &[&LivenessExemption], plan: &Plan, cluster: &dyn Topology) -> bool {
    let depends =
        |it: &Comparison| exemptions.iter().any(|exemption| Impact::of(exemption, plan, cluster).includes(it));
    match missed {
        Condition::All(operands) => operands.iter().all(|it| is_excused(it, exemptions, plan, cluster)),
        Condition::Any(operands) => operands.iter().any(|it| is_excused(it, exemptions, plan, cluster)),
        Condition::Compare(_) | Condition::Not(_) => missed.comparisons().into_iter().any(depends),
    }
}

/// A producer or consumer, with the topics or queues that it uses.
struct Service<'a> {
    name: &'a str,
    group: Option<&'a str>,
    reads: Vec<&'a str>,
    writes: Vec<&'a str>,
    /// Whether the service writes transactions, or waits for their ends.
    needs_transactions: bool,
}

impl<'a> Service<'a> {
    fn of_producer(producer: &'a Producer, plan: &'a Plan, cluster: &dyn Topology) -> Service<'a> {
        let writes = cluster.destinations(plan, producer);
        let needs_transactions = producer.transactions.is_some();
        Service { name: &producer.name, group: None, reads: Vec::new(), writes, needs_transactions }
    }

    fn of_consumer(consumer: &'a Consumer, cluster: &dyn Topology) -> Service<'a> {
        let copies = consumer.failures.destinations();
        let reads_committed = cluster.reads_committed(consumer);
        Service {
            name: &consumer.name,
            group: consumer.group.as_deref(),
            reads: consumer.topics.iter().map(String::as_str).collect(),
            writes: consumer.output.iter().map(|output| output.to.as_str()).chain(copies).collect(),
            needs_transactions: reads_committed || consumer.output.as_ref().is_some_and(|it| it.exactly_once),
        }
    }

    fn has_name(&self, name: &str) -> bool {
        self.name == name || self.group == Some(name)
    }

    fn is_blocked_by(&self, exemption: &LivenessExemption, plan: &Plan) -> bool {
        match (exemption.group.map(|it| it.as_str()), exemption.partition.topic.as_str()) {
            (Some(client), _) => {
                self.group == Some(client) || plan.group(self.name).unwrap_or_default().iter().any(|it| it == client)
            }
            // A program may use topics that the scenario does not declare for it.
            _ if plan.program(self.name).is_some() => true,
            (None, TRANSACTIONS_TOPIC) => self.needs_transactions,
            (None, topic) if stores_groups(topic) => self.group.is_some(),
            (None, topic) => self.reads.contains(&topic) || self.writes.contains(&topic),
        }
    }
}

fn stores_groups(topic: &str) -> bool {
    matches!(topic, plan::OFFSETS_TOPIC | "__share_group_state")
}

/// The services on which one exemption has an effect.
struct Impact<'a> {
    exemption: &'a LivenessExemption,
    /// The services that cannot do their work.
    blocked: Vec<Service<'a>>,
    /// The services downstream of those, which work but get fewer records.
    downstream: Vec<Service<'a>>,
}

impl<'a> Impact<'a> {
    fn of(exemption: &'a LivenessExemption, plan: &'a Plan, cluster: &dyn Topology) -> Impact<'a> {
        let producers = plan.producers.iter().map(|it| Service::of_producer(it, plan, cluster));
        let services = producers.chain(plan.consumers.iter().map(|it| Service::of_consumer(it, cluster)));
        let (blocked, mut others): (Vec<_>, Vec<_>) = services.partition(|it| it.is_blocked_by(exemption, plan));
        let mut impact = Impact { exemption, blocked, downstream: Vec::new() };
        while let Some(index) = others.iter().position(|it| it.reads.iter().any(|topic| impact.has_less_traffic(topic)))
        {
            impact.downstream.push(others.swap_remove(index));
        }
        impact
    }

    /// Whether the service, group, topic or queue of this name gets fewer records.
    fn has_less_traffic(&self, name: &str) -> bool {
        self.blocked.iter().chain(&self.downstream).any(|it| it.has_name(name) || it.writes.contains(&name))
    }

    fn includes(&self, comparison: &Comparison) -> bool {
        let (function, LivenessExemption { partition, group, .. }) = (comparison.function.name, self.exemption);
        let target = if let Target::Error(of, _) = &comparison.target { of } else { &comparison.target };
        let (name, index) = match target {
            Target::Partition(topic, index) => (topic.as_str(), Some(*index as i32)),
            Target::EveryPartition(name) | Target::Name(name) => (name.as_str(), None),
            Target::Cluster => return function == "in-sync" && group.is_none(),
            Target::Error(..) | Target::Events(..) => return false,
        };
        let is_exempt =
            group.is_none() && partition.topic.as_str() == name && index.is_none_or(|it| it == partition.index);
        let is_blocked = self.blocked.iter().any(|it| it.has_name(name));
        let has_blocked_reader = self.blocked.iter().any(|it| it.reads.contains(&name));
        match function {
            "reached" | "done" => false,
            "members" | "generations" => is_blocked && stores_groups(partition.topic.as_str()),
            "lag" => is_blocked,
            _ if is_exempt => true,
            "depth" | "ready" | "unacked" | "consumers" => is_blocked || has_blocked_reader,
            "blocked" | "failed" => is_blocked || self.blocked.iter().any(|it| it.writes.contains(&name)),
            "acked" | "hw" | "leo" | "log-start" | "log-size" | "cleaned" => self.has_less_traffic(name),
            "delivered" | "redelivered" | "dead-letters" => has_blocked_reader || self.has_less_traffic(name),
            _ => false,
        }
    }
}
