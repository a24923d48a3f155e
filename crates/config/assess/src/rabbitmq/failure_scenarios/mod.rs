//! Writes the scenarios of a RabbitMQ cluster. One scenario has a queue, a publisher and a consumer for each row.

mod faults;
mod judge;
mod rows;
mod scenario;
mod shape;

use deployment::kafka::Storage;
use deployment::rabbitmq::Cluster;

use self::rows::Clients;
use self::shape::Shape;
use super::{queue, storage};
use crate::queues::{SIMULATED_WEEKEND_SECONDS, WEEKEND_SECONDS, identifier};
use crate::subject::{FailureScenario, RowSpec, Simulate};
use crate::{Error, Failure};

/// The messages that each publisher sends in a second.
const RATE: u64 = 2;
/// The size of a message's body.
const MESSAGE_BYTES: u64 = 100;
/// The number of rows in one scenario, which keeps it below the limit of queues.
const ROWS_PER_SCENARIO: usize = 100;

/// The duration of a failure that does not heal by itself. A silent node is given up after 1.25 times `net_ticktime`.
fn outage_seconds(cluster: &Cluster) -> u64 {
    let tick = cluster.settings.value("net_ticktime").and_then(|value| value.parse().ok());
    tick.unwrap_or(60).max(60) * 3 / 2
}

impl Simulate for Cluster {
    fn rows(&self) -> Vec<RowSpec> {
        rows::rows(self)
    }

    fn simplifications(&self) -> Vec<String> {
        let mut sentences = vec![
            format!("The nodes behave like RabbitMQ {}, and start at once.", scenario::version(self)),
            format!("Each queue gets {RATE} messages of {MESSAGE_BYTES} bytes a second, through the default exchange."),
            "Node 1 leads every queue, and clients prefer other nodes; those of a frozen or cut-off node may wait longer."
                .into(),
        ];
        if self.storage.value != Storage::Persistent {
            sentences.push(
                "A queue that loses all its copies with the nodes' data runs as a transient one. A node that loses its \
                 data while a queue has other copies keeps it in the runs, but a real one may fail to rejoin the cluster."
                    .into(),
            );
        }
        if !self.publishers.is_empty() {
            sentences.push(
                "Each publisher writes to every queue. One with confirms sends a message again until it is confirmed."
                    .into(),
            );
        }
        let shapes: Vec<Shape> = self.queues.iter().map(|queue| Shape::new(self, queue)).collect();
        if shapes.iter().any(|shape| !shape.limits.is_empty()) {
            sentences.push(format!(
                "The weekend of {} hours takes {} s, and the limits of time and length that it reaches are scaled down.",
                WEEKEND_SECONDS / 3600,
                SIMULATED_WEEKEND_SECONDS
            ));
        }
        if shapes.iter().any(|shape| shape.dead_letter_queue.is_some()) {
            sentences.push(
                "A message in a dead-letter queue does not count as lost; the limits of that queue show in its own row."
                    .into(),
            );
        }
        sentences
    }

    fn failure_scenarios(&self, failure: Failure, rows: &[RowSpec]) -> Result<Vec<FailureScenario>, Error> {
        let mut failure_scenarios = Vec::new();
        for (number, chunk) in rows.chunks(ROWS_PER_SCENARIO).enumerate() {
            let subject = |(index, row): (usize, &RowSpec)| {
                let shape = Shape::new(self, queue(self, &row.topics[0]));
                Subject {
                    row: number * ROWS_PER_SCENARIO + index,
                    name: format!("q{index}-{}", identifier(&row.topics[0])),
                    label: row.topics[0].clone(),
                    is_erased: storage::erases_queue(self.storage.value, failure, shape.copies),
                    shape,
                    clients: Clients::of(self, row),
                }
            };
            let subjects: Vec<Subject> = chunk.iter().enumerate().map(subject).collect();
            for script in faults::scripts(self, failure, &subjects) {
                let subjects = subjects.clone();
                failure_scenarios.push(FailureScenario {
                    suffix: script.suffix.clone(),
                    text: scenario::write(self, failure, &script, &subjects),
                    // Before 4.0, a message that is published while its queue's node starts may be confirmed and dropped.
                    depends_on_chance: failure == Failure::PowerLoss && self.is_before_4(),
                    judge: Box::new(move |result| {
                        let observe = |it: &Subject| Ok((it.row, judge::observe(failure, &script, it, result)?));
                        subjects.iter().map(observe).collect()
                    }),
                });
            }
        }
        Ok(failure_scenarios)
    }
}

/// The queue that is simulated for a row.
#[derive(Clone)]
struct Subject {
    /// The index of the row.
    row: usize,
    /// The name in the scenario.
    name: String,
    /// The name in the user's files.
    label: String,
    shape: Shape,
    clients: Clients,
    /// Whether the failure erases all copies of the queue with the nodes' data.
    is_erased: bool,
}

impl Subject {
    fn publisher(&self) -> String {
        format!("{}-publisher", self.name)
    }

    fn consumer(&self) -> String {
        format!("{}-consumer", self.name)
    }
}
