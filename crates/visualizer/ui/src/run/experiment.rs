//! Defines the changes that the rows of records and the lessons offer, each of which forks the run.

use plan::{FaultType, Plan, Value};
use trace::Name;

use super::Job;
use super::fork::{job_for, write_fault};

/// A change to try.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Experiment {
    /// Start another instance of this consumer.
    AddConsumer(Name),
    /// Raise a topic's partitions to this number.
    AddPartition(Name, u32),
    /// Give the producers of a topic this `acks`, from the start of the run.
    Acks(Name, &'static str),
    /// Make the messages to a queue persistent or transient, from the start of the run.
    Persistent(Name, bool),
}

impl Experiment {
    /// The experiment as a fault of a scenario, unless it changes a setting.
    pub(crate) fn to_fault(self) -> Option<String> {
        let text = |name: Name| toml::Value::from(name.as_str());
        match self {
            Experiment::AddConsumer(name) => {
                Some(write_fault(FaultType::AddMember, &format!("consumer = {}\n", text(name))))
            }
            Experiment::AddPartition(topic, count) => {
                let keys = format!("topic = {}\npartitions = {count}\n", text(topic));
                Some(write_fault(FaultType::AddPartitions, &keys))
            }
            Experiment::Acks(..) | Experiment::Persistent(..) => None,
        }
    }

    /// Builds the job that reruns a plan with the changed setting.
    pub(crate) fn rerun(self, plan: &Plan) -> Result<Job, String> {
        let mut plan = plan.clone();
        let change = match self {
            Experiment::Acks(topic, acks) => {
                for producer in
                    plan.producers.iter_mut().filter(|it| it.topic == topic.as_str() && it.transactions.is_none())
                {
                    producer.config.set("acks", Value::Text(acks.to_owned()));
                    // Kafka refuses an explicitly idempotent producer with another `acks`.
                    if producer.config.gives(IDEMPOTENCE) && acks != "all" {
                        producer.config.set(IDEMPOTENCE, Value::Boolean(false));
                    }
                }
                format!("acks={acks}")
            }
            Experiment::Persistent(queue, is_persistent) => {
                let writers = plan.producers.iter_mut().filter(|it| it.topic == queue.as_str());
                writers.flat_map(|it| &mut it.publisher).for_each(|it| it.persistent = is_persistent);
                format!("persistent={is_persistent}")
            }
            Experiment::AddConsumer(_) | Experiment::AddPartition(..) => unreachable!("these experiments are faults"),
        };
        let text = plan.to_toml();
        scenario::parse_plan("the plan", &text)
            .map_err(|error| format!("{change} does not fit this scenario: {error}"))?;
        Ok(job_for(&plan, text, &change))
    }
}

const IDEMPOTENCE: &str = "enable.idempotence";
