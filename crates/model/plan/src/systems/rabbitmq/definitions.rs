//! Applies the definitions and policies of a plan to its topology.

use rabbitmq_definitions::{PolicyKind, Target};

use crate::{Cluster, Plan, Queue, Queueing};

impl Plan {
    /// Derives [`Plan::queueing`] from the scenario's own tables and [`Plan::definitions`]. A repetition changes nothing.
    pub fn apply_definitions(&mut self) {
        if let Some(Cluster::RabbitMq { queueing, definitions, .. }) = &mut self.cluster
            && !definitions.is_empty()
        {
            definitions.revert(queueing);
            definitions.apply(queueing);
        }
    }

    /// [`Plan::queueing`] as the scenario's tables declare it: without the entities of the file and the policies' effect.
    pub fn declared_topology(&self) -> Queueing {
        let mut queueing = self.queueing().clone();
        self.definitions().revert(&mut queueing);
        queueing
    }

    /// The kind, such as `operator policy`, and the name of each policy that applies to a queue of the plan.
    pub fn policies_of(&self, queue: &Queue) -> Vec<(&'static str, &str)> {
        let target = Target::Queue(queue.kind(), self.queueing().rabbitmq_version());
        let selection = self.definitions().select(&queue.name, target);
        let policies = PolicyKind::ALL.into_iter().zip([selection.policy, selection.operator_policy]);
        policies.filter_map(|(kind, policy)| Some((kind.name(), policy?.name.as_str()))).collect()
    }
}
