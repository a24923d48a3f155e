//! Proposes changes of an ActiveMQ cluster. The metrics are attributes of the broker's MBeans.

mod brokers;
mod settings;

use deployment::activemq::{Cluster, Setting};

use super::destination;
use super::failure_scenarios::{Cause, causes_of_erasure};
use super::shape::Shape;
use crate::subject::{Improve, Limit, Observation, Remedy, RowSpec};
use crate::{Effect, Failure};

impl Improve for Cluster {
    fn remedies(&self, row: &RowSpec, failure: Failure, observation: &Observation) -> Vec<Remedy<Self>> {
        let shape = Shape::new(self, destination(self, &row.topics[0]));
        let mut remedies = Vec::new();
        let mut propose = |applies: bool, rule: &settings::Rule| {
            remedies.extend(applies.then(|| rule.remedy(self)).flatten());
        };
        match (observation.effect, failure) {
            (Effect::Lost, _) => {
                let causes = causes_of_erasure(self, failure);
                let is_cause = |setting| causes.contains(&Cause::Setting(setting));
                propose(is_cause(Setting::NotPersistent), &settings::PERSISTENCE);
                propose(is_cause(Setting::DeletesOnStartup), &settings::DELETION);
                propose(is_cause(Setting::UnsyncedJournal), &settings::SYNC);
                let is_erased = !causes.is_empty();
                propose(
                    !is_erased && shape.loses_subscription && failure == Failure::Weekend,
                    &settings::SUBSCRIPTIONS,
                );
                propose(!is_erased && shape.discards_dead_letters, &settings::DEAD_LETTERS);
                propose(!is_erased && shape.discards_expired, &settings::EXPIRED);
                remedies.extend(causes.contains(&Cause::Storage).then(|| brokers::volume(self)));
            }
            (Effect::Stops, Failure::Weekend) => {
                propose(shape.fills_store, &settings::STORE_LIMIT);
                propose(shape.fills_memory, &settings::CURSOR);
            }
            (Effect::Stops, Failure::Crash | Failure::PowerLoss) => {
                propose(self.brokers.value > 1, &settings::TAKEOVER);
                remedies.extend(brokers::standby(self));
            }
            _ => {}
        }
        remedies
    }

    fn limit(&self, failure: Failure, observation: &Observation) -> Option<Limit> {
        let (rule, title, help, metric) = match failure {
            _ if observation.effect != Effect::Stops => return None,
            Failure::Pause => (
                "frozen-primary",
                "A frozen broker keeps the lock of its store, so no standby can take over",
                "have a health check kill a broker that does not respond",
                "the broker does not respond to a query of Health's CurrentStatus",
            ),
            Failure::Partition => (
                "unreachable-store",
                "A primary that waits for its store keeps its clients",
                "have a health check that sends a persistent message kill the broker",
                "TotalEnqueueCount stands still while TotalProducerCount is above 0",
            ),
            Failure::FullDisk => (
                "full-store",
                "A full disk of the store stops the producers of all destinations",
                "keep the limit of storeUsage below the disk's size, and alert long before it is reached",
                "StorePercentUsage > 70",
            ),
            Failure::Weekend => (
                "flow-control",
                "A backlog that reaches a limit stops the producers",
                "size the limits for the longest absence of the consumers",
                "MemoryPercentUsage > 70",
            ),
            _ => return None,
        };
        Some(Limit { rule, title, help: Some(help), metric: Some(metric) })
    }
}
