//! Concludes recordings that no run has made.

use super::*;
use crate::judge::{Folds, NoCluster};

/// Concludes a plan with one service, after `change` has edited an empty recording.
fn conclude_with(change: impl FnOnce(&mut Recording)) -> RunRecord {
    let text = "schema = 1\nname = 's'\nintent = 'i'\n[[service]]\nname = 'api'\ncommand = ['true']\n";
    let plan = scenario::Scenario::parse("s.toml", text, &Default::default()).unwrap().resolve(1, None).unwrap();
    let mut folds =
        Folds::new(&plan, Box::new(NoCluster(Default::default())), new_digest(&plan), Vec::new(), Default::default());
    let mut recording = Recording::new(folds.take_results(&plan));
    change(&mut recording);
    conclude(&plan, Subject { cluster: None, reporter: &WithoutCluster }, None, recording).record
}

#[test]
fn a_recording_without_evidence_is_incomplete() {
    assert_eq!(conclude_with(|_| {}).conclusion(), Conclusion::Incomplete);
}

#[test]
fn an_aborted_recording_is_an_error_with_the_reason_of_the_abort() {
    let record = conclude_with(|recording| recording.abort = Some(Abort::Error("the disk is full".into())));
    assert_eq!(record.conclusion(), Conclusion::Error);
    assert!(record.reason.contains("the disk is full"), "{}", record.reason);
}

#[test]
fn a_finding_fails_the_check_of_its_service() {
    let (node, event) = (trace::Name::new("api-1"), trace::EventId::ROOT);
    let (headline, message) = ("api-1 exited".into(), "api-1 exited. Its last lines: \"no\"".into());
    let exit = Abort::Violation { node, event, problem: "exit", headline, message };
    let record = conclude_with(|recording| recording.results.findings.extend(exit.finding(0)));
    let check = record.checks.decisive().unwrap();
    assert_eq!(
        (record.conclusion(), check.kind, check.subject.as_str()),
        (Conclusion::Fail, CheckKind::Service, "api")
    );
    assert_eq!(record.violations[0].headline.as_deref(), Some("api-1 exited"));
}

#[test]
fn durations_fall_into_coarse_buckets() {
    let buckets = [0, 999_999_999, 1_000_000_000, 29_000_000_000, 300_000_000_000].map(bucket);
    assert_eq!(buckets, ["0", "<1s", "<20s", "<45s", ">2m"]);
}

#[test]
fn a_finding_of_a_flow_fails_the_check_of_its_subject_whatever_its_summary_says() {
    let summary = "a to c: 1 input has no output".to_owned();
    let mut finding = Finding::new(plan::Flow::SLUG, "flow/missing/a".into(), summary, trace::EventId::ROOT, 0);
    finding.subject = trace::Subject::Flow("a to b".into());
    let record = conclude_with(|recording| recording.results.findings.push(finding));
    let check = record.checks.decisive().unwrap();
    assert_eq!((check.kind, check.subject.as_str()), (CheckKind::Flow, "a to b"));
}
