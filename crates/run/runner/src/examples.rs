//! Builds a plan and a record for the unit tests of the crates above this one.

use std::time::Duration;

use sim::RunRecord;

/// A short plan with one broker and one topic.
pub fn plan() -> scenario::Plan {
    let text = "schema = 1\nname = \"x\"\nintent = \"x\"\nseed = 1\n[cluster]\nbrokers = 1\nzookeepers = 1\n[[topic]]\n\
                    name = \"t\"\npartitions = 1\nreplication = 1\n[phases]\nwarmup = \"1s\"\nchaos = \"1s\"\nsettle = \"9s\"\n";
    scenario::Plan::parse("x.toml", text).unwrap_or_else(|error| panic!("{error}"))
}

/// Builds the record of a run that timed out, as a release without lists of checks stored it.
pub fn hung() -> RunRecord {
    let again = "odradek run x.toml --seed 1".into();
    let plan = plan();
    let job = crate::Job { again, ..crate::Job::new(&plan, Duration::from_secs(9)) };
    let record = crate::report::error_record(&job, &crate::WorkerError::Hung(job.timeout));
    RunRecord { checks: Default::default(), ..record }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_vacuous_run_without_checks_has_the_signature_of_its_first_vacuous_check() {
        let signature_of = |what: &str| {
            let vacuous = vec![what.to_owned(), "recovery".to_owned()];
            let record = RunRecord { verdict: sim::Verdict::Fail, violations: Vec::new(), vacuous, ..hung() };
            record.signature()
        };
        assert_eq!(signature_of("fault cut: its time or condition never came").as_deref(), Some("vacuous/cut"));
        assert_eq!(signature_of("records: none was acknowledged").as_deref(), Some("vacuous/records"));
    }
}
