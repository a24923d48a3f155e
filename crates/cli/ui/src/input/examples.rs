//! A plan and a record that the unit tests of this crate share.

use std::time::Duration;

use outcome::RunRecord;
use runner::{Job, WorkerError};

/// A short plan with one broker and one topic.
pub fn plan() -> plan::Plan {
    let text = "schema = 1\nname = \"x\"\nintent = \"x\"\nseed = 1\n[cluster]\nbrokers = 1\nzookeepers = 1\n[[topic]]\n\
                name = \"t\"\npartitions = 1\nreplication = 1\n[phases]\nwarmup = \"1s\"\nchaos = \"1s\"\nsettle = \"9s\"\n";
    scenario::parse_plan("x.toml", text).unwrap_or_else(|error| panic!("{error}"))
}

/// The record of a run that timed out, as a release without lists of checks stored it.
pub fn hung() -> RunRecord {
    let plan = plan();
    let job = Job { again: "odradek run x.toml --seed 1".into(), ..Job::new(&plan, Duration::from_secs(9)) };
    RunRecord { checks: Default::default(), ..runner::report::error_record(&job, &WorkerError::Hung(job.timeout)) }
}
