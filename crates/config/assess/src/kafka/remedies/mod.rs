//! Proposes changes of a Kafka cluster, by the failure and its effect.

mod clients;
mod context;
mod draft;
mod durability;
mod metrics;
mod min_isr;
mod nodes;
mod racks;
mod replication;
mod rollout;
mod settings;
mod storage;

use deployment::kafka::Cluster;

use self::context::Context;
use super::effective::{REPLICAS, SAFE_MIN_ISR, has_zookeeper};
use crate::subject::{Improve, Limit, Observation, Remedy, RowSpec, Side};
use crate::{Effect, Failure};

/// Proposes a remedy if the cluster has its cause.
type Rule = fn(&Context<'_>) -> Option<Remedy<Cluster>>;

impl Improve for Cluster {
    fn remedies(&self, row: &RowSpec, failure: Failure, observation: &Observation) -> Vec<Remedy<Self>> {
        let Some(topic) = self.topics.iter().find(|topic| row.topics.first() == Some(&topic.name)) else {
            return Vec::new();
        };
        let context = Context { cluster: self, row, topic };
        let rules = match observation.effect {
            Effect::Waits if failure == Failure::RollingUpdate => vec![clients::retries as Rule],
            Effect::Fine | Effect::Waits => Vec::new(),
            Effect::Twice => against_duplicates(failure, observation.side),
            // With KRaft, a partition stops the consumers of any cluster, so it can prove no remedy against a stop. A crash
            // of the same broker shows the causes that have one.
            Effect::Stops if failure == Failure::Partition && !has_zookeeper(self) => Vec::new(),
            Effect::Stops => against_stops(failure, observation.side),
            Effect::Lost if failure == Failure::PowerLossOfAll && !durability::syncs_each_record(&context) => {
                vec![storage::volatile as Rule, durability::flush]
            }
            Effect::Lost => against_loss(failure, observation.side),
        };
        rules.into_iter().filter_map(|rule| rule(&context)).collect()
    }

    /// A broker that is cut off goes on serving its old metadata, also with ZooKeeper.
    fn limit(&self, failure: Failure, observation: &Observation) -> Option<Limit> {
        (failure == Failure::Partition && observation.effect == Effect::Stops).then_some(Limit {
            rule: "cut-off-leader",
            title: "A leader that is cut off from the other nodes keeps its clients waiting",
            help: Some(
                "lower the consumers' metadata.max.age.ms from 5 min: they leave it at a refresh of their metadata",
            ),
            metric: Some("the group's lag on the partitions of one broker rises, as measured at the other brokers"),
        })
    }
}

/// The rule for storage that the failure may erase.
fn erased_storage(failure: Failure) -> Rule {
    match failure {
        Failure::RollingUpdate | Failure::Recreate => storage::impermanent,
        Failure::None | Failure::Pause | Failure::Partition | Failure::FullDisk => |_| None,
        _ => storage::volatile,
    }
}

fn against_duplicates(failure: Failure, side: Side) -> Vec<Rule> {
    match (side, failure) {
        (Side::Write, _) => vec![clients::idempotence],
        (Side::Read, Failure::SlowConsumer) => vec![clients::poll_interval],
        (Side::Read, Failure::Weekend) => vec![durability::offsets_retention],
        (Side::Read, Failure::Recreate) => vec![storage::impermanent],
        (Side::Read, _) => Vec::new(),
    }
}

fn against_stops(failure: Failure, side: Side) -> Vec<Rule> {
    let of_topic: [Rule; 2] = [min_isr::not_below_replicas, replication::few_replicas];
    let of_internal_topics: [Rule; 2] = [replication::few_offsets_replicas, replication::few_transaction_replicas];
    let replicas = match side {
        Side::Write => [of_topic, of_internal_topics].concat(),
        Side::Read => [of_internal_topics, of_topic].concat(),
    };
    match failure {
        Failure::None => vec![
            replication::replicas_above_brokers,
            replication::offsets_replicas_above_brokers,
            replication::transaction_replicas_above_brokers,
            min_isr::not_below_replicas,
            replication::few_replicas,
            clients::poll_interval,
        ],
        Failure::SlowConsumer | Failure::ConsumerRestart | Failure::Weekend => vec![clients::poll_interval],
        Failure::Controller | Failure::Quorum => {
            [&[nodes::few_controllers as Rule, nodes::one_broker], &*replicas, &[nodes::two_brokers]].concat()
        }
        _ => {
            let first = [erased_storage(failure), nodes::one_broker];
            let last: [Rule; 3] = [nodes::two_brokers, nodes::few_controllers, clients::retries];
            let racks: &[Rule] =
                if failure == Failure::Rack { &[racks::few_racks, racks::replica_placement] } else { &[] };
            [&first, &*replicas, racks, &last].concat()
        }
    }
}

fn against_loss(failure: Failure, side: Side) -> Vec<Rule> {
    match (failure, side) {
        (Failure::None | Failure::Weekend, _) => vec![
            durability::retention,
            durability::retention_size,
            durability::offsets_retention,
            clients::offset_reset,
        ],
        (Failure::SlowConsumer | Failure::ConsumerRestart, _) => {
            vec![clients::commit_mode, clients::offset_reset, clients::poll_interval, durability::retention]
        }
        // A truncated log makes a group skip records too, so its causes come before those of lost offsets.
        (_, Side::Read) => vec![
            erased_storage(failure),
            nodes::one_broker,
            durability::unclean_election,
            replication::few_replicas,
            replication::few_offsets_replicas,
            clients::offset_reset,
            clients::commit_mode,
        ],
        (_, Side::Write) => vec![
            erased_storage(failure),
            clients::acks,
            nodes::one_broker,
            durability::unclean_election,
            replication::few_replicas,
            nodes::two_brokers,
            min_isr::low,
        ],
    }
}
