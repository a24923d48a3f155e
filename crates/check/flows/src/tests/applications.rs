//! Tests flows from a caller's requests to a query's rows, and from those to a stub's facts, on made-up events.

use trace::{Event, EventKind, Phase};

use super::*;
use crate::{Fact, fact_of};

/// A run of 100 s with the flows from `accepted` to `stored`, and from `stored` to `mailed`.
#[derive(Default)]
pub(super) struct Run {
    pub contents: Contents,
    history: History,
    facts: Vec<Fact>,
    pub events: u64,
}

fn fact(what: &str, order: u64) -> EventKind {
    EventKind::Did { what: Name::new(what), id: format!(r#"{{"id":{order}}}"#).into() }
}

impl Run {
    pub fn emit(&mut self, second: u64, node: &str, kind: EventKind) -> &mut Run {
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
        let text = "schema = 1\nname = 'it'\nintent = 'Two flows.'
            consumer = [{ name = 'api', command = ['true'], facts = { accepted = '(a)', stored = '(s)', mailed = '(m)' } }]
            [expect]
            flows = [{ from = 'fact(accepted)', to = 'fact(stored)', by = 'id', times = 'exactly-once' },
                     { from = 'fact(stored)', to = 'fact(mailed)', by = 'id' }]";
        let rows: Vec<String> = rows.iter().map(|row| format!(r#"{{"id":{row}}}"#)).collect();
        self.judge(&Scenario::parse("it.toml", text, &Default::default()).unwrap().resolve(1, None).unwrap(), &rows)
    }

    /// Ends the run with these rows of the query `stored`.
    pub fn judge(&mut self, plan: &Plan, rows: &[String]) -> Vec<FlowResult> {
        let what = Name::new("stored");
        self.emit(100, "harness", EventKind::PhaseBegan { phase: Phase::Verify });
        self.emit(101, "db", EventKind::QueryRan { query: what, rows: rows.len() as u64 });
        rows.iter().for_each(|row| _ = self.emit(101, "db", EventKind::Did { what, id: row.as_str().into() }));
        check(
            &FinishedRun {
                plan,
                history: &self.history,
                messages: &|name, _, _| panic!("the run has no topic {name}"),
                contents: &self.contents,
                steps: &Default::default(),
                facts: &self.facts,
                all_messages: Vec::new(),
                backlog: None,
                services_keep_running: true,
            },
            None,
        )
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
    let target = trace::FaultTarget::parse(kind, target);
    run.call(1, 200).mail(1, 1).call(20, 0).emit(21, "harness", EventKind::FaultBegan { fault, kind, target });
    run.emit(21, "api-0", EventKind::NodeStopped { reason: StopReason::Crash });
    let finding = run.finish(&[1, 20]).remove(1).findings.remove(0);
    assert_eq!((finding.signature.as_str(), finding.at), ("flow/missing/fact(stored)/fact(mailed)", 21 * SECOND));
    assert_eq!(
        finding.summary,
        "fact(stored) to fact(mailed): 1 of 2 inputs has no output. The first, with id `20`, is a row in db, and its input arrived at \
         20.000 s; the flow was idle at the end of the run, and api-0 was killed at 21.000 s. The nearest fault is kill-1 \
         (kill-client api-0), which began at 21.000 s"
    );
}

#[test]
fn a_row_that_arrived_during_a_partition_is_not_explained_by_a_later_stop() {
    let mut run = Run::default();
    let (fault, kind, target) = (Name::new("cut"), Name::new("partition"), Name::new("api-0 <-> broker-1"));
    let target = trace::FaultTarget::parse(kind, target);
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

#[test]
fn a_row_of_init_needs_no_input_and_no_output_and_hides_no_other_row() {
    let results = |rows: &[u64]| {
        let mut run = Run::default();
        run.contents.initial_rows.borrow_mut().insert("stored".into(), vec![r#"{"id":9,"note":"old"}"#.into()]);
        run.call(1, 200).mail(1, 1).finish(rows)
    };
    for result in results(&[9, 1]) {
        assert!(result.success.unwrap().contains("1 input, 1 output, 1 more row from `init`"));
    }
    assert_eq!(anomalies(&results(&[9, 9, 1])[0]), ["unexpected"]);
    assert_eq!(anomalies(&results(&[9])[0]), ["missing"]);
}

#[test]
fn a_printed_fact_with_the_name_of_a_query_makes_the_flow_vacuous() {
    let result = Run::default().call(1, 200).emit(1, "api-0", fact("stored", 1)).finish(&[]).remove(0);
    assert!(result.vacuity.unwrap().contains("names both a query of db and a fact of api-0"));
}

#[test]
fn a_refused_request_is_neither_an_output_nor_a_duplicate() {
    let mailed = |is_retried: bool| {
        let mut run = Run::default();
        run.mail(5, 1);
        run.contents.refused.borrow_mut().insert(EventId(run.events), 503);
        if is_retried {
            run.mail(6, 1);
        }
        run.finish(&[1]).remove(1)
    };
    assert!(mailed(false).findings[0].summary.ends_with("mail refused its request with status 503 at 5.000 s"));
    assert!(mailed(true).success.unwrap().contains("1 input, 1 output, 1 more request refused by a stub"));
}
