//! Simulates topics that Kafka refuses to create, because they have more replicas than there are brokers.

use std::fmt::Write;

use outcome::Activity;

use super::judge::check_run;
use super::settings::comment;
use super::workload::Workload;
use crate::subject::{FailureScenario, Observation, Side};
use crate::{Effect, RunResult};

/// A scenario cannot declare such a topic, so it deletes one before the producer starts.
const SCENARIO: &str = r#"[cluster]
brokers = 1
controllers = 1
config = { auto.create.topics.enable = false, offsets.topic.replication.factor = 1 }

[[topic]]
name = "missing"

[[producer]]
name = "producer"
topic = "missing"
rate = "1/s"
delay = "15s"

[phases]
warmup = "10s"
chaos = "70s"
settle = "10s"

[[fault]]
at = "0s"
kind = "delete-topic"
topic = "missing"

[expect]
never = ["failed(missing) > 0"]
"#;

/// The scenario of these workloads, which is the same for every failure.
pub(super) fn failure_scenario(workloads: Vec<Workload>, brokers: usize) -> FailureScenario {
    let mut text =
        "schema = 1\nintent = \"A producer can write to a topic that Kafka refused to create.\"\n\n".to_owned();
    for workload in &workloads {
        text += &comment(&format!(
            "{} has {} replicas, on {brokers} brokers.",
            workload.topic.name,
            workload.replication()
        ));
    }
    let _ = write!(text, "{SCENARIO}");
    let judge = move |result: &RunResult| {
        check_run(&result.record)?;
        if !result.services.iter().any(|it| matches!(it.activity, Activity::Produces { acked: 0, failed: 1.., .. })) {
            return Err("a write to a missing topic did not fail".to_owned());
        }
        let observe = |workload: &Workload| {
            let replicas = workload.replication();
            let detail =
                format!("every write failed, because {replicas} replicas cannot be created on {brokers} brokers");
            Observation { effect: Effect::Stops, side: Side::Write, wait_seconds: 0, detail }
        };
        Ok(workloads.iter().flat_map(|it| it.rows.iter().map(move |row| (*row, observe(it)))).collect())
    };
    FailureScenario { suffix: "missing-topic".into(), text, depends_on_chance: false, judge: Box::new(judge) }
}
