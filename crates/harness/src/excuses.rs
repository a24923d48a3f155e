//! Decides which `eventually` conditions depend on a partition, queue or client that provably cannot recover.

use oracle::LivenessExemption;
use scenario::{Comparison, Condition, Consumer, Plan, Producer, TRANSACTIONS_TOPIC, Target};

/// Whether the exemptions explain why `missed` did not become true.
pub(crate) fn is_excused(missed: &Condition, exemptions: &[&LivenessExemption], plan: &Plan) -> bool {
    let depends = |it: &Comparison| exemptions.iter().any(|exemption| Impact::of(exemption, plan).includes(it));
    match missed {
        Condition::All(operands) => operands.iter().all(|it| is_excused(it, exemptions, plan)),
        Condition::Any(operands) => operands.iter().any(|it| is_excused(it, exemptions, plan)),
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
    fn of_producer(producer: &'a Producer, plan: &'a Plan) -> Service<'a> {
        let writes = match plan.has_queues() {
            true => plan.queues_of(producer).into_iter().collect(),
            false => vec![producer.topic.as_str()],
        };
        let needs_transactions = producer.transactions.is_some();
        Service { name: &producer.name, group: None, reads: Vec::new(), writes, needs_transactions }
    }

    fn of_consumer(consumer: &'a Consumer, plan: &'a Plan) -> Service<'a> {
        let copies = plan.failure_policies.get(&consumer.name).into_iter().flat_map(|policy| policy.destinations());
        let reads_committed =
            !plan.has_queues() && consumer.config.text("isolation.level").as_deref() == Some("read_committed");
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
    matches!(topic, scenario::OFFSETS_TOPIC | "__share_group_state")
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
    fn of(exemption: &'a LivenessExemption, plan: &'a Plan) -> Impact<'a> {
        let producers = plan.producers.iter().map(|it| Service::of_producer(it, plan));
        let services = producers.chain(plan.consumers.iter().map(|it| Service::of_consumer(it, plan)));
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
            "acked" | "hw" | "leo" | "cleaned" => self.has_less_traffic(name),
            "delivered" | "redelivered" | "dead-letters" => has_blocked_reader || self.has_less_traffic(name),
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use scenario::Scenario;
    use trace::{Name, Partition};

    use super::*;

    const PIPELINE: &str = r#"
        schema = 1
        name = "pipeline"
        intent = "A processor between two topics, and an unrelated topic."
        cluster = { brokers = 1, zookeepers = 1 }
        topic = [{ name = "orders", partitions = 2 }, { name = "invoices" }, { name = "logs" }]
        producer = [{ name = "shop", topic = "orders", rate = "1/s" }, { name = "agent", topic = "logs", rate = "1/s" }]
        processor = [{ name = "biller", group = "billing", from = ["orders"], to = "invoices" }]
        consumer = [{ name = "archive", topics = ["orders"] }, { name = "books", topics = ["invoices"] }]
    "#;

    #[track_caller]
    fn assert_excuses(topic: &str, group: Option<&str>, excused: &[&str], required: &[&str]) {
        let plan = Scenario::parse("pipeline.toml", PIPELINE).expect("a scenario").resolve(1, None).expect("a plan");
        let exemption = LivenessExemption {
            partition: Partition::new(topic, 0),
            group: group.map(Name::new),
            proof: String::new(),
        };
        for text in excused.iter().chain(required) {
            let missed = Condition::parse(text).expect("the condition parses");
            assert_eq!(is_excused(&missed, &[&exemption], &plan), excused.contains(text), "{text}");
        }
    }

    #[test]
    fn partition_that_cannot_recover_excuses_its_users_and_the_traffic_downstream() {
        let excused = ["isr(orders/0) == 3", "lag(billing) == 0", "acked(shop) > 9", "delivered(books) > 9"];
        let required = ["isr(orders/1) == 3", "lag(books) == 0", "acked(logs) > 9", "members(billing) == 1"];
        assert_excuses("orders", None, &excused, &required);
    }

    #[test]
    fn partition_of_the_offsets_topic_excuses_only_groups() {
        assert_excuses("__consumer_offsets", None, &["members(billing) == 1"], &["lag(archive) == 0"]);
    }

    #[test]
    fn partition_unreadable_for_one_reader_excuses_only_that_reader() {
        let required = ["lag(archive) == 0", "members(billing) == 2", "isr(orders/0) == 3"];
        assert_excuses("orders", Some("billing"), &["lag(billing) == 0", "lag(biller) == 0"], &required);
        assert_excuses("orders", Some("archive-0"), &["lag(archive) == 0"], &["lag(billing) == 0"]);
    }
}
