//! Tests flows from a caller's requests to a query's rows, and from those to a stub's facts, on made-up events.

use state::Router;
use trace::{Event, EventKind, Phase};

use super::*;
use crate::user_services::{Fact, fact_of};

/// A run of 100 s with the flows from `accepted` to `stored`, and from `stored` to `mailed`.
#[derive(Default)]
struct Run {
    history: History,
    facts: Vec<Fact>,
    events: u64,
}

fn fact(what: &str, order: u64) -> EventKind {
    EventKind::Did { what: Name::new(what), id: format!(r#"{{"id":{order}}}"#).into() }
}

impl Run {
    fn emit(&mut self, second: u64, node: &str, kind: EventKind) -> &mut Run {
        self.events += 1;
        let event =
            Event { id: EventId(self.events), at: second * SECOND, node: Name::new(node), cause: EventId::ROOT, kind };
        self.history.observe(&event);
        self.facts.extend(fact_of(&event));
        self
    }

    fn send(&mut self, call: u64) -> &mut Run {
        self.emit(
            call,
            "browser-0",
            EventKind::CallSent { call, attempt: 1, method: Name::new("POST"), url: "/".into() },
        )
    }

    /// An attempt for the order `call`, at the second `call`.
    fn call(&mut self, call: u64, status: u16) -> &mut Run {
        self.send(call).emit(call, "browser-0", EventKind::CallEnded { call, status, error: Name::new("") });
        match (status, fact("accepted", call)) {
            (200, did) => self.emit(call, "browser-0", did),
            (0, EventKind::Did { what, id }) => self.emit(call, "browser-0", EventKind::MayHaveDone { what, id }),
            _ => self,
        }
    }

    fn mail(&mut self, second: u64, order: u64) -> &mut Run {
        self.emit(second, "mail", fact("mailed", order))
    }

    fn finish(&mut self, rows: &[u64]) -> Vec<FlowResult> {
        self.emit(100, "harness", EventKind::PhaseBegan { phase: Phase::Verify });
        self.emit(101, "db", EventKind::QueryRan { query: Name::new("stored"), rows: rows.len() as u64 });
        rows.iter().for_each(|row| _ = self.emit(101, "db", fact("stored", *row)));
        let text = "schema = 1\nname = 'it'\nintent = 'Two flows.'
            consumer = [{ name = 'api', command = ['true'], facts = { accepted = '(a)', stored = '(s)', mailed = '(m)' } }]
            [expect]
            flows = [{ from = 'fact(accepted)', to = 'fact(stored)', by = 'id', times = 'exactly-once' },
                     { from = 'fact(stored)', to = 'fact(mailed)', by = 'id' }]";
        check(&Sources {
            plan: &Scenario::parse("it.toml", text).unwrap().resolve(1, None).unwrap(),
            history: &self.history,
            folds: &[],
            contents: &Contents::default(),
            failing: &Default::default(),
            facts: &self.facts,
            router: &Router::default(),
            services_keep_running: true,
        })
    }
}

fn anomalies(result: &FlowResult) -> Vec<&str> {
    assert_eq!(result.vacuity, None);
    result.findings.iter().map(|it| it.signature.split('/').nth(1).unwrap()).collect()
}

#[test]
fn a_request_without_a_response_may_have_one_row_or_none() {
    let stored = |rows: &[u64]| Run::default().call(1, 200).call(2, 0).call(3, 400).finish(rows).remove(0);
    assert!(stored(&[1]).success.unwrap().contains("1 more request with an unknown outcome"));
    assert!(stored(&[1, 2]).success.is_some());
    assert_eq!(anomalies(&stored(&[1, 2, 2])), ["duplicate"]);
    assert_eq!(anomalies(&stored(&[2])), ["missing"]);
    assert_eq!(anomalies(&stored(&[1, 3])), ["unexpected"]);
}

#[test]
fn the_attempts_of_one_request_are_one_input() {
    assert_eq!(anomalies(&Run::default().call(1, 0).call(1, 0).call(1, 200).finish(&[1, 1])[0]), ["duplicate"]);
}

#[test]
fn a_request_that_never_ended_explains_one_unknown_row() {
    let stored = |rows: &[u64]| Run::default().call(1, 200).send(2).finish(rows).remove(0);
    assert!(stored(&[1, 2]).success.is_some());
    assert_eq!(anomalies(&stored(&[1, 2, 3])), ["unexpected"]);
}

#[test]
fn a_row_without_output_is_explained_by_the_kill_after_its_request() {
    let mut run = Run::default();
    let (fault, kind, target) = (Name::new("kill-1"), Name::new("kill-client"), Name::new("api-0"));
    run.call(1, 200).mail(1, 1).call(20, 0).emit(21, "harness", EventKind::FaultBegan { fault, kind, target });
    run.emit(21, "api-0", EventKind::NodeStopped { reason: StopReason::Crash });
    let finding = run.finish(&[1, 20]).remove(1).findings.remove(0);
    assert_eq!((finding.signature.as_str(), finding.at), ("flow/missing/fact(stored)/fact(mailed)", 21 * SECOND));
    assert_eq!(
        finding.summary,
        "fact(stored) to fact(mailed): 1 of 2 inputs has no output. The first, with id `20`, is a row in db for an input at \
         20.000 s; the flow was idle at the end of the run, and api-0 was killed at 21.000 s. The nearest fault is kill-1 \
         (kill-client api-0), which began at 21.000 s"
    );
}

#[test]
fn a_row_that_arrived_during_a_partition_is_not_explained_by_a_later_stop() {
    let mut run = Run::default();
    let (fault, kind, target) = (Name::new("cut"), Name::new("partition"), Name::new("api-0 <-> broker-1"));
    run.call(1, 200).mail(1, 1).emit(19, "harness", EventKind::FaultBegan { fault, kind, target });
    run.call(20, 200).emit(22, "harness", EventKind::FaultEnded { fault });
    run.emit(24, "db", EventKind::NodeStopped { reason: StopReason::PowerLoss });
    let summary = run.finish(&[1, 20]).remove(1).findings.remove(0).summary;
    assert!(summary.contains("The nearest fault is cut") && !summary.contains("lost power"), "{summary}");
}

#[test]
fn a_row_without_output_is_unfinished_only_while_outputs_still_arrive() {
    assert_eq!(anomalies(&Run::default().mail(50, 1).finish(&[1, 2])[1]), ["missing"]);
    assert_eq!(anomalies(&Run::default().mail(99, 1).finish(&[1, 2])[1]), ["unfinished"]);
}

#[test]
fn an_output_without_a_row_is_unexpected() {
    assert_eq!(anomalies(&Run::default().mail(5, 1).mail(6, 2).finish(&[1])[1]), ["unexpected"]);
}
