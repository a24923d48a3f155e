//! A runner that takes the effect of a run from a function, so that a test simulates only what it is about.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use judge::Fate;
use odradek_assess::{Error, Run, RunResult, Runner, ScenarioFile};
use outcome::{Activity, FateRecord, ServiceRow, ViolationRecord};
use plan::Plan;
use scenario::Scenario;

use crate::support::SerialRunner;

/// The result to give for a run.
#[derive(Clone, Copy)]
pub enum Answer {
    Fine,
    Stops,
    Lost,
    /// The result of a real run with the first seed.
    Simulate,
}

/// Answers each run as a function of its plan decides.
pub struct ScriptedRunner<F> {
    decide: F,
    /// The number of events of each answer that is not simulated.
    pub events: u64,
    /// The violations of each answer that is not simulated.
    pub violations: Vec<ViolationRecord>,
    /// All runs that were requested.
    pub runs: Vec<Run>,
    simulated: BTreeMap<String, RunResult>,
}

impl<F: Fn(&Plan) -> Answer> ScriptedRunner<F> {
    pub fn new(decide: F) -> Self {
        ScriptedRunner { decide, events: 1, violations: Vec::new(), runs: Vec::new(), simulated: BTreeMap::new() }
    }

    fn answer(&mut self, Run { scenario, seed }: &Run) -> RunResult {
        let parsed = Scenario::parse(&scenario.name, &scenario.text, &Default::default())
            .unwrap_or_else(|error| panic!("{error}"));
        let plan = parsed.resolve(*seed, None).unwrap_or_else(|error| panic!("{error}"));
        let (acked, lost) = match (self.decide)(&plan) {
            Answer::Fine => (100, 0),
            Answer::Stops => (0, 0),
            Answer::Lost => (100, 1),
            Answer::Simulate => {
                return self.simulated.entry(scenario.name.clone()).or_insert_with(|| simulate(scenario)).clone();
            }
        };
        let mut result = HARMLESS.clone();
        result.record.events = self.events;
        result.record.violations.clone_from(&self.violations);
        for topic in plan.topics().iter().map(|topic| &topic.name) {
            let (activity, fates) = (Activity::Produces { acked, failed: 0, lost }, [(Fate::Processed, acked)].into());
            let (service, reader, causes) = (String::new(), String::new(), Vec::new());
            result.services.push(ServiceRow {
                service,
                topic: topic.clone(),
                activity,
                duplicates: 0,
                longest_wait_ns: 0,
            });
            result.record.fates.push(FateRecord {
                topic: topic.clone(),
                reader,
                acked,
                fates,
                causes,
                loss_reason: None,
            });
        }
        result
    }
}

impl<F: Fn(&Plan) -> Answer> Runner for ScriptedRunner<F> {
    fn run(&mut self, _stage: &str, runs: &[Run]) -> Result<Vec<RunResult>, Error> {
        self.runs.extend_from_slice(runs);
        Ok(runs.iter().map(|run| self.answer(run)).collect())
    }
}

/// The result of a short run that passes.
static HARMLESS: LazyLock<RunResult> = LazyLock::new(|| {
    let text = r#"
        schema = 1
        name = "harmless"
        intent = "Nothing fails."
        cluster = { brokers = 1, controllers = 1 }
        topic = [{ name = "harmless" }]
        producer = [{ name = "producer", topic = "harmless", rate = "1/s" }]
        phases = { warmup = "5s", chaos = "5s", settle = "5s" }
    "#;
    simulate(&Arc::new(ScenarioFile { name: "harmless".into(), text: text.into() }))
});

fn simulate(scenario: &Arc<ScenarioFile>) -> RunResult {
    let results = SerialRunner.run("", &[Run { scenario: scenario.clone(), seed: 1 }]);
    results.unwrap_or_else(|error| panic!("{error}")).remove(0)
}
