//! Runs assessments in the test's process.

use std::collections::BTreeMap;

use deployment::{Deployment, Input, Options};
use odradek_assess::{Assessment, Error, Finding, Run, RunResult, Runner, assess};
use scenario::Scenario;

/// Runs one scenario after another.
pub struct SerialRunner;

impl Runner for SerialRunner {
    fn run(&mut self, _stage: &str, runs: &[Run]) -> Result<Vec<RunResult>, Error> {
        let run = |Run { scenario, seed }: &Run| {
            let parsed = Scenario::parse(&scenario.name, &scenario.text, &Default::default())
                .unwrap_or_else(|error| panic!("{error}"));
            let plan = parsed.resolve(*seed, None).unwrap_or_else(|error| panic!("{error}"));
            let request = sim::RunRequest { trace: trace::Mode::None, ..sim::RunRequest::default() };
            let outcome = sim::run(&plan, request).unwrap_or_else(|error| panic!("{error}"));
            RunResult { record: outcome.record, services: outcome.services }
        };
        Ok(runs.iter().map(run).collect())
    }
}

/// Reads files, each a path and a text.
pub fn read_files(files: &[(&str, &str)], profiles: &[&str]) -> Deployment {
    let input = |(path, text): &(&str, &str)| Input { path: path.into(), text: (*text).into(), is_from_folder: false };
    let inputs: Vec<Input> = files.iter().map(input).collect();
    let options = Options { profiles: profiles.iter().map(|name| (*name).into()).collect(), ..Options::default() };
    deployment::read(&inputs, &BTreeMap::new(), &options).unwrap_or_else(|error| panic!("{error}"))
}

/// Assesses files, each a path and a text.
pub fn assess_files(files: &[(&str, &str)]) -> Assessment {
    assess_with(files, &[], &mut SerialRunner)
}

/// As [`assess_files`], with profiles and another runner.
pub fn assess_with(files: &[(&str, &str)], profiles: &[&str], runner: &mut dyn Runner) -> Assessment {
    assess(&read_files(files, profiles), runner).unwrap_or_else(|error| panic!("{error}"))
}

pub fn ids(findings: &[Finding]) -> Vec<&str> {
    findings.iter().map(|finding| finding.id.as_str()).collect()
}

#[track_caller]
pub fn finding<'a>(assessment: &'a Assessment, id: &str) -> &'a Finding {
    let Some(finding) = assessment.findings.iter().find(|finding| finding.id == id) else {
        panic!("no finding {id} among {:?}", ids(&assessment.findings))
    };
    finding
}
