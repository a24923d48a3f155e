//! Gives the code that serves any broker the parts of a plan's cluster. A part that the plan lacks is empty.

use std::sync::LazyLock;

use crate::keys::Section;
use crate::tables::rabbitmq::definitions::PlanDefinitions;
use crate::{Cluster, Group, Machines, Plan, Queueing, Quorum, System, Topic};

impl Cluster {
    fn parts(&self) -> (System, &Machines, Option<&Queueing>) {
        match self {
            Cluster::Kafka { machines, .. } => (System::Kafka, machines, None),
            Cluster::RabbitMq { machines, queueing, .. } => (System::RabbitMq, machines, Some(queueing)),
            Cluster::ActiveMq { machines, queueing } => (System::ActiveMq, machines, Some(queueing)),
        }
    }

    fn parts_mut(&mut self) -> (&mut Machines, Option<&mut Queueing>) {
        match self {
            Cluster::Kafka { machines, .. } => (machines, None),
            Cluster::RabbitMq { machines, queueing, .. } | Cluster::ActiveMq { machines, queueing } => {
                (machines, Some(queueing))
            }
        }
    }
}

impl Plan {
    /// Whether the run has brokers. Without them it has only programs, servers, stubs and callers.
    pub fn has_cluster(&self) -> bool {
        self.cluster.is_some()
    }

    /// The kind of broker. A plan without a cluster is written in the grammar of the default one.
    pub fn system(&self) -> System {
        self.cluster.as_ref().map_or(System::default(), |cluster| cluster.parts().0)
    }

    /// The cluster's machines and their settings. Without a cluster, each count is 0.
    pub fn machines(&self) -> &Machines {
        static NONE: LazyLock<Machines> = LazyLock::new(Machines::blank);
        match &self.cluster {
            Some(cluster) => cluster.parts().1,
            None => &NONE,
        }
    }

    /// The cluster's machines, for changing them; `None` without a cluster.
    pub fn machines_mut(&mut self) -> Option<&mut Machines> {
        Some(self.cluster.as_mut()?.parts_mut().0)
    }

    /// Kafka's ZooKeeper ensemble or controllers. Without Kafka, each count is 0.
    pub fn quorum(&self) -> Quorum {
        self.cluster.as_ref().map(Cluster::quorum).unwrap_or_default()
    }

    /// The ensemble or the controllers, for changing them; `None` without Kafka.
    pub fn quorum_mut(&mut self) -> Option<&mut Quorum> {
        self.cluster.as_mut()?.quorum_mut()
    }

    /// The queues and the routes to them.
    pub fn queueing(&self) -> &Queueing {
        static NONE: LazyLock<Queueing> = LazyLock::new(Queueing::default);
        self.cluster.as_ref().and_then(|cluster| cluster.parts().2).unwrap_or_else(|| &NONE)
    }

    /// The queues and the routes to them, for changing them; `None` without a queue broker.
    pub fn queueing_mut(&mut self) -> Option<&mut Queueing> {
        self.cluster.as_mut()?.parts_mut().1
    }

    /// The declared topics of Kafka, in file order.
    pub fn topics(&self) -> &[Topic] {
        self.cluster.as_ref().map_or(&[], Cluster::topics)
    }

    /// The declared topics, for changing them; `None` without Kafka.
    pub fn topics_mut(&mut self) -> Option<&mut Vec<Topic>> {
        self.cluster.as_mut()?.topics_mut()
    }

    /// The groups of Kafka that have settings, in file order.
    pub fn groups(&self) -> &[Group] {
        self.cluster.as_ref().map_or(&[], Cluster::groups)
    }

    /// RabbitMQ's further virtual hosts, its policies and the content of its definitions file.
    pub fn definitions(&self) -> &PlanDefinitions {
        static NONE: LazyLock<PlanDefinitions> = LazyLock::new(PlanDefinitions::default);
        self.cluster.as_ref().and_then(Cluster::definitions).unwrap_or_else(|| &NONE)
    }
}
