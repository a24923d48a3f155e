//! Writes the scenarios of an ActiveMQ cluster. A scenario has a destination, a producer and a consumer for each row.

mod faults;
mod judge;
mod scenario;

use std::collections::BTreeMap;

use deployment::activemq::{Cluster, Setting};
use deployment::kafka::Storage;
use plan::ClientLibrary;

pub(super) use self::faults::{Cause, causes_of_erasure};
use super::shape::Shape;
use super::{MESSAGE_BYTES, RATE, destination, has};
use crate::queues::{SIMULATED_WEEKEND_SECONDS, WEEKEND_SECONDS, identifier};
use crate::subject::{FailureScenario, RowSpec, Simulate};
use crate::{Error, Failure};

impl Simulate for Cluster {
    fn rows(&self) -> Vec<RowSpec> {
        let (mut rows, mut indices) = (Vec::new(), BTreeMap::new());
        for destination in &self.destinations {
            let index = *indices.entry(Shape::new(self, destination)).or_insert_with(|| {
                rows.push(RowSpec {
                    topics: Vec::new(),
                    clients: "JMS".into(),
                    producer: None,
                    consumer: None,
                    assumed_library: ClientLibrary::Java,
                });
                rows.len() - 1
            });
            rows[index].topics.push(destination.label.clone());
        }
        rows
    }

    fn simplifications(&self) -> Vec<String> {
        let mut sentences = vec![
            "The brokers behave like ActiveMQ Classic 6.3 and start at once; the store's lock behaves like NFSv4's."
                .into(),
            format!("Each destination gets {RATE} messages of {MESSAGE_BYTES} bytes a second."),
            "A message in a dead-letter queue does not count as lost.".into(),
        ];
        let forgets = [Setting::NotPersistent, Setting::DeletesOnStartup, Setting::UnsyncedJournal];
        if forgets.into_iter().any(|it| has(self, it)) || self.storage.value != Storage::Persistent {
            sentences.push(
                "Where a failure erases the store or its last writes, non-persistent messages stand in for them."
                    .into(),
            );
        }
        let mut shapes = self.destinations.iter().map(|destination| Shape::new(self, destination));
        if shapes.any(|shape| shape.fills() || shape.expiry.is_some() || shape.loses_subscription) {
            sentences.push(format!(
                "The weekend of {} hours takes {SIMULATED_WEEKEND_SECONDS} s, and the limits of time and size that it \
                 reaches are scaled down.",
                WEEKEND_SECONDS / 3600,
            ));
        }
        sentences
    }

    fn failure_scenarios(&self, failure: Failure, rows: &[RowSpec]) -> Result<Vec<FailureScenario>, Error> {
        let subject = |(row, spec): (usize, &RowSpec)| Subject {
            row,
            name: format!("d{row}-{}", identifier(&spec.topics[0])),
            label: spec.topics[0].clone(),
            shape: Shape::new(self, destination(self, &spec.topics[0])),
        };
        // A scenario has one limit for all destinations, so those that reach theirs run apart.
        let (filling, others): (Vec<Subject>, Vec<Subject>) =
            rows.iter().enumerate().map(subject).partition(|it| failure == Failure::Weekend && it.shape.fills());
        let failure_scenario = |(suffix, subjects): (&str, Vec<Subject>)| {
            let script = faults::script(self, failure, &subjects).filter(|_| !subjects.is_empty())?;
            Some(FailureScenario {
                suffix: suffix.into(),
                text: scenario::write(self, failure, &script, &subjects),
                depends_on_chance: false,
                judge: Box::new(move |result| judge::judge(failure, &script, &subjects, result)),
            })
        };
        Ok([("", others), ("full", filling)].into_iter().filter_map(failure_scenario).collect())
    }
}

/// The destination that is simulated for a row.
struct Subject {
    /// The index of the row.
    row: usize,
    /// The name in the scenario.
    name: String,
    /// The name in the user's files.
    label: String,
    shape: Shape,
}

impl Subject {
    fn consumer(&self) -> String {
        format!("{}-consumer", self.name)
    }
}
