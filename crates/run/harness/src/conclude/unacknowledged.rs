//! Finds the conditions that depend on `blocked` of producers that wait for no acknowledgement.
//!
//! Such a producer counts a record as done once it is written to a connection, so `blocked` stays 0 while the topic or
//! queue behind that connection is unavailable.

use plan::{Function, Metrics, Plan, Producer, Target};

use super::Recording;

/// Metrics in which such a `blocked` is 0 and all else is unknown. A condition that they decide misses an outage.
pub struct UnacknowledgedWrites<'a> {
    pub plan: &'a Plan,
    pub recording: &'a Recording,
}

impl UnacknowledgedWrites<'_> {
    fn is_unacknowledged(&self, Producer { name, config, .. }: &Producer) -> bool {
        if self.plan.program(name).is_some() || self.recording.user_services.contains(name) {
            return self.recording.unconfirmed_publishers().any(|service| service == name);
        }
        match self.plan.producer(name).and_then(|it| it.publisher.as_ref()) {
            Some(publisher) => !publisher.confirms,
            None => config.text("acks").as_deref() == Some("0"),
        }
    }
}

impl Metrics for UnacknowledgedWrites<'_> {
    fn value(&self, function: &Function, target: &Target) -> Option<i64> {
        let ("blocked", Target::Name(name) | Target::Partition(name, _)) = (function.name, target) else { return None };
        let plan = self.plan;
        let writes =
            |it: &&Producer| [&it.name, &it.topic].contains(&name) || plan.queues_of(it).contains(name.as_str());
        let producers = plan.producers.iter().filter(writes).map(|it| self.is_unacknowledged(it));
        let outputs = plan.consumers.iter().filter_map(|it| it.output.as_ref()).filter(|it| it.to == *name);
        let outputs = outputs.map(|it| it.config.text("acks").as_deref() == Some("0"));
        producers.chain(outputs).reduce(|all, next| all && next)?.then_some(0)
    }

    fn partitions(&self, topic: &str) -> Option<u32> {
        self.plan.topics().iter().find(|it| it.name == topic).map(|it| it.partitions)
    }
}
