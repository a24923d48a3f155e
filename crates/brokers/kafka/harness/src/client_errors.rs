//! Tracks the errors at which clients gave up, and explains each by the Kafka setting behind it.

use harness::topology::nodes_of;
use kafka_oracle::KafkaTally;
use plan::Plan;
use sorted::Map;
use state::{ClusterState, explain_error};
use trace::{Event, EventKind, Name, Partition};

/// The cause of `INVALID_RECORD` for a record without a key.
pub(crate) const MISSING_KEY: &str = "the records have no key, which a topic with cleanup.policy=compact requires";

/// An error that stopped a client, or one partition of a consumer.
#[derive(Clone, Copy, Debug)]
pub struct ClientError {
    pub node: Name,
    /// The partition that a consumer stopped fetching, and its position there or -1.
    position: Option<(Partition, i64)>,
    error: Name,
    /// The value of [`progress`] at the time of the error.
    progress: u64,
    /// The `transaction.timeout.ms` at which the coordinator aborted the last transaction of the client, if it did.
    timed_out_ms: Option<i32>,
}

/// The last error of each client, and of each partition of a consumer.
#[derive(Default)]
pub struct ClientErrors {
    errors: Map<(Name, Option<Partition>), ClientError>,
    /// The `transactional.id` of each client's last transaction, and the timeout that ended it, in milliseconds.
    transactions: Map<Name, (Name, Option<i32>)>,
}

/// Counts a client's acknowledged and polled records. For a partition, counts the records that the whole group polled
/// from it, since members take over from each other.
fn progress(state: &ClusterState, node: Name, partition: Option<Partition>) -> u64 {
    let Some(client) = state.clients.get(&node) else { return 0 };
    let Some(partition) = partition else { return client.acked + client.polled };
    let group = client.membership.group;
    let members =
        state.clients.iter().filter(|(name, it)| **name == node || (group.is_some() && it.membership.group == group));
    members.filter_map(|(_, it)| it.partitions.get(&partition)).map(|counters| counters.polled).sum()
}

impl ClientErrors {
    /// Applies an event. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        let (position, error) = match event.kind {
            EventKind::ClientFailed { error } => (None, error),
            EventKind::FetchStopped { partition, offset, error } => (Some((partition, offset)), error),
            EventKind::TransactionBegan { id } => {
                self.transactions.insert(event.node, (id, None));
                return;
            }
            EventKind::TransactionTimedOut { id, timeout_ms } => {
                return self.transactions.values_mut().filter(|it| it.0 == id).for_each(|it| it.1 = Some(timeout_ms));
            }
            _ => return,
        };
        let (node, partition) = (event.node, position.map(|(partition, _)| partition));
        if node.as_str() != super::services::AUDITOR {
            let progress = progress(before, node, partition);
            let timed_out_ms = self.transactions.get(&node).and_then(|it| it.1);
            self.errors.insert((node, partition), ClientError { node, position, error, progress, timed_out_ms });
        }
    }

    /// The errors after which their client made no progress.
    pub fn unresolved(&self, state: &ClusterState) -> Vec<ClientError> {
        let errors =
            self.errors.iter().filter(|((node, partition), it)| progress(state, *node, *partition) == it.progress);
        errors.map(|(_, error)| *error).collect()
    }
}

impl ClientError {
    /// For example `mail-0 cannot read orders/0: NO_OFFSET_FOR_PARTITION (no committed offset, and auto.offset.reset=none)`.
    pub fn describe(&self, plan: &Plan) -> String {
        let subject = match self.position {
            None => "gave up".to_owned(),
            Some((partition, ..0)) => format!("cannot read {partition}"),
            Some((partition, offset)) => format!("cannot read {partition} at offset {offset}"),
        };
        if let (Some(ms), "PRODUCER_FENCED" | "INVALID_PRODUCER_EPOCH") = (self.timed_out_ms, self.error.as_str()) {
            let timeout = plan::Duration::from_millis(ms.unsigned_abs().into());
            return format!(
                "{} {subject}: {} (its transaction exceeded transaction.timeout.ms={timeout})",
                self.node, self.error
            );
        }
        let is_own = |service: &str| nodes_of(plan, service).contains(&self.node);
        let producer = plan.producers.iter().find(|it| is_own(&it.name)).map(|it| &it.config);
        let output = plan.consumers.iter().find(|it| is_own(&it.name)).and_then(|it| it.output.as_ref());
        let producer = producer.or(output.map(|it| &it.config));
        format!("{} {subject}: {}", self.node, explain_error(self.error.as_str(), plan, producer, None))
    }
}

/// Describes the most frequent error of a topic's writes, with its setting. Prefers a broker error, which explains the
/// producer's timeouts.
pub(crate) fn write_error(plan: &Plan, tally: &dyn judge::ClusterTally, row: &judge::TopicRow) -> Option<String> {
    let most_frequent =
        |errors: &Map<Name, u64>| errors.iter().max_by_key(|(_, count)| **count).map(|(error, _)| *error);
    let topic = row.topic.as_str();
    let producers = plan.producers.iter().filter(|it| it.topic == topic).map(|it| (&it.name, &it.config));
    let outputs = plan
        .consumers
        .iter()
        .filter_map(|it| Some((&it.name, &it.output.as_ref().filter(|it| it.to == topic)?.config)));
    // A setting's value is given only if no other can have applied.
    let producer =
        only(producers.chain(outputs).map(|(name, config)| plan.program(name).is_none().then_some(config))).flatten();
    let versions = plan.topics().iter().filter(|it| it.name == topic).flat_map(|it| plan.versions(it));
    let config = only(versions.map(|it| it.effective_config(plan.machines())));
    let describe = |error: Name| match error.as_str() {
        "INVALID_RECORD"
            if tally.downcast::<KafkaTally>().is_some_and(|tally| tally.refused_without_key(row.topic) > 0) =>
        {
            format!("{error} ({MISSING_KEY})")
        }
        error => explain_error(error, plan, producer, config.as_ref()),
    };
    match (most_frequent(&row.refusals), most_frequent(&row.failures)) {
        (Some(refusal), _) => Some(format!("brokers refused writes to {topic}: {}", describe(refusal))),
        (None, Some(failure)) => Some(format!("writes to {topic} failed: {}", describe(failure))),
        (None, None) => None,
    }
}

/// The value of all items, if they are equal.
fn only<T: PartialEq>(mut items: impl Iterator<Item = T>) -> Option<T> {
    items.next().filter(|first| items.all(|other| other == *first))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_explanations_name_only_existing_settings() {
        let text = "schema = 1\nname = 'a'\nintent = 'a'\n[cluster]\nbrokers = 1\ncontrollers = 1\n[[topic]]\nname = 't'\n\
                    [[producer]]\nname = 'p'\ntopic = 't'\nrate = '1/s'\nvalue = '1B'";
        let plan = scenario::Scenario::parse("a.toml", text, &Default::default())
            .expect("the scenario parses")
            .resolve(1, None)
            .expect("the scenario resolves");
        let topic = plan.topics()[0].effective_config(plan.machines());
        let explain = |error| explain_error(error, &plan, Some(&plan.producers[0].config), Some(&topic));
        // A setting that does not exist panics.
        assert!(scenario::WRITE_ERRORS.iter().all(|error| explain(error.name).starts_with(error.name)));
        for (error, setting) in [
            ("INVALID_TRANSACTION_TIMEOUT", "transaction.max.timeout.ms=900s"),
            ("INVALID_PRODUCER_ID_MAPPING", "transactional.id.expiration.ms="),
            ("INVALID_SESSION_TIMEOUT", "group.min.session.timeout.ms=6s"),
        ] {
            assert!(explain(error).contains(setting), "{}", explain(error));
        }
    }
}
