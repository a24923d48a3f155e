//! Runs assessments in the test's process.

use std::collections::BTreeMap;

use deployment::{Input, Options};
use odradek_assess::{Assessment, Error, Run, RunResult, Runner, assess};
use scenario::Scenario;

/// Runs one scenario after another.
pub struct SerialRunner;

impl Runner for SerialRunner {
    fn run(&mut self, _stage: &str, runs: &[Run]) -> Result<Vec<RunResult>, Error> {
        let run = |Run { scenario, seed }: &Run| {
            let parsed = Scenario::parse(&scenario.name, &scenario.text).unwrap_or_else(|error| panic!("{error}"));
            let plan = parsed.resolve(*seed, None).unwrap_or_else(|error| panic!("{error}"));
            let options = sim::RunOptions { trace: trace::Mode::None, ..sim::RunOptions::default() };
            let outcome = sim::run_plan(&plan, &options).unwrap_or_else(|error| panic!("{error}"));
            RunResult { record: outcome.record, services: outcome.services }
        };
        Ok(runs.iter().map(run).collect())
    }
}

/// Assesses files, each a path and a text.
pub fn assess_files(files: &[(&str, &str)]) -> Assessment {
    let input = |(path, text): &(&str, &str)| Input { path: path.into(), text: (*text).into(), is_from_folder: false };
    let inputs: Vec<Input> = files.iter().map(input).collect();
    let deployment = deployment::read(&inputs, &BTreeMap::new(), &Options::default());
    let deployment = deployment.unwrap_or_else(|error| panic!("{error}"));
    assess(&deployment, &mut SerialRunner).unwrap_or_else(|error| panic!("{error}"))
}
