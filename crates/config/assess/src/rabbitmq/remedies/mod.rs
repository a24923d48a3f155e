//! Proposes changes of a RabbitMQ cluster. The metrics are those of the plugin `rabbitmq_prometheus`.

mod clients;
mod cluster;
mod metrics;
mod queue_limits;
mod replication;
mod rollout;

use std::collections::BTreeSet;

use deployment::Location;
use deployment::rabbitmq::{Changed, Cluster, Queue};

use super::{queues, storage};
use crate::queues::subject;
use crate::subject::{Improve, Limit, Observation, Remedy, RowSpec};
use crate::{Change, Effect, Failure, Rollout};

impl Improve for Cluster {
    fn remedies(&self, row: &RowSpec, failure: Failure, observation: &Observation) -> Vec<Remedy<Self>> {
        let target = Target { cluster: self, row, queues: queues(self, &row.topics) };
        // In edited files, a new namesake changes a queue's label.
        if target.queues.is_empty() {
            return Vec::new();
        }
        let is_lost = observation.effect == Effect::Lost;
        let confirms = || clients::confirms(&target).filter(|_| is_lost);
        let manual_ack = || clients::manual_ack(&target).filter(|_| is_lost);
        let mut remedies = Vec::new();
        if failure == Failure::SlowConsumer && observation.effect >= Effect::Twice {
            remedies.extend(clients::prefetch(&target));
        }
        match failure {
            _ if observation.effect < Effect::Stops => return remedies,
            Failure::PoisonMessage => {
                remedies.extend(manual_ack());
                // A queue for dead letters is the better remedy, if a file has a place for it.
                remedies.extend(clients::requeue(&target).filter(|_| target.first().origin.location().is_none()));
                remedies.extend(queue_limits::dead_letters(&target));
                return remedies;
            }
            Failure::None | Failure::ConsumerRestart | Failure::SlowConsumer | Failure::Weekend => {
                remedies.extend(manual_ack());
                if target.first().auto_delete.value {
                    remedies.extend(replication::quorum_queue(&target));
                }
            }
            // A disk alarm blocks publishers whatever the queue's type.
            Failure::FullDisk if !is_lost => {}
            _ => {
                if is_lost && storage::erases_nodes(self.storage.value, failure) {
                    remedies.push(cluster::persistent_storage(self));
                }
                remedies.extend(clients::persistent(&target).filter(|_| is_lost));
                remedies.extend(confirms());
                remedies.extend(manual_ack());
                remedies.extend(cluster::three_nodes(self));
                remedies.extend(cluster::pause_minority(self).filter(|_| failure == Failure::Partition));
                remedies.extend(replication::quorum_queue(&target));
                remedies.extend(replication::three_members(&target));
            }
        }
        if is_lost {
            remedies.extend(queue_limits::against_loss(&target));
            // Without confirms, a publisher does not notice that a full queue refuses its messages.
            remedies.extend(confirms().filter(|new| remedies.iter().all(|old| old.id != new.id)));
        } else {
            remedies.extend(queue_limits::against_rejection(&target));
        }
        remedies
    }

    fn limit(&self, failure: Failure, observation: &Observation) -> Option<Limit> {
        (failure == Failure::FullDisk && observation.effect == Effect::Stops).then_some(Limit {
            rule: "disk-alarm",
            title: "A full disk on one node blocks the publishers of all nodes",
            help: Some("alert long before the free space reaches disk_free_limit"),
            metric: Some("rabbitmq_disk_space_available_bytes < 10 * rabbitmq_disk_space_available_limit_bytes"),
        })
    }
}

/// The queues of a row, which a remedy changes together.
struct Target<'a> {
    cluster: &'a Cluster,
    row: &'a RowSpec,
    queues: Vec<&'a Queue>,
}

/// The texts of a [`Remedy`] for a row.
struct Proposal {
    rule: &'static str,
    /// The title after the names of the queues.
    predicate: String,
    location: Option<Location>,
    /// The sentences that begin the caveat.
    caveats: Vec<String>,
    metric: String,
    /// Gives the rollout of the changes.
    rollout: fn(&Target<'_>, &[Changed]) -> Rollout,
}

impl Target<'_> {
    /// The queue that is simulated for all.
    fn first(&self) -> &Queue {
        self.queues[0]
    }

    /// A remedy from a function that changes the queues with some labels, and returns each change with its summary.
    /// The edits come from the same function, so the edited files describe the cluster that is simulated.
    fn remedy(
        &self,
        proposal: Proposal,
        change: impl Fn(&mut Cluster, &[String]) -> Vec<(String, Changed)> + 'static,
    ) -> Remedy<Cluster> {
        let Proposal { rule, predicate, location, mut caveats, metric, rollout } = proposal;
        let labels = self.row.topics.clone();
        let (summaries, changed): (Vec<_>, Vec<_>) = change(&mut self.cluster.clone(), &labels).into_iter().unzip();
        caveats.extend(changed.iter().flat_map(side_effects).collect::<BTreeSet<_>>());
        let rollout = rollout(self, &changed);
        let to_change = |(summary, changed): (String, Changed)| Change {
            summary: format!("{summary} for {}", subject(&labels)),
            edits: BTreeSet::from_iter(changed.edits).into_iter().collect(),
        };
        Remedy {
            id: id(rule, &labels[0]),
            member_ids: labels.iter().map(|label| id(rule, label)).collect(),
            rollout,
            rule,
            title: format!("The queue {} {predicate}", subject(&labels)),
            location: location.or_else(|| self.first().origin.location().cloned()),
            changes: summaries.into_iter().zip(changed).map(to_change).collect(),
            caveat: (!caveats.is_empty()).then(|| caveats.join(" ")),
            metric,
            is_optional: false,
            apply: Box::new(move |cluster: &mut Cluster| drop(change(cluster, &labels))),
        }
    }
}

fn id(rule: &str, subject: &str) -> String {
    format!("{rule}/{}", subject.replace(char::is_whitespace, "_"))
}

/// The sentences about what a change gives up, and about its effect on other queues.
fn side_effects(changed: &Changed) -> impl Iterator<Item = String> {
    let dropped = changed.dropped_arguments.iter().map(|argument| {
        let loss = match argument.as_str() {
            "x-max-priority" => "priorities are given up; from 4.0 two levels remain",
            "x-message-ttl" => "messages no longer expire",
            "x-queue-mode" => "a quorum queue writes every message to disk anyway",
            "x-queue-master-locator" => "x-queue-leader-locator replaces it",
            _ => "it only concerns other types",
        };
        format!("A quorum queue does not accept {argument}: {loss}.")
    });
    let shared = changed.shared_policies.iter().map(|it| format!("The policy {} changes for all its queues.", it.name));
    let replaced = changed.replaced_policies.iter().map(|policy| {
        format!("The policy {} no longer applies; only its limits and dead-letter keys are repeated.", policy.name)
    });
    dropped.chain(shared).chain(replaced)
}

/// The line that gives an argument of a queue.
fn argument_location(queue: &Queue, argument: &str) -> Option<Location> {
    queue.arguments.get(argument)?.origin.location().cloned()
}
