//! Compares the judging of random histories with a model that tries every way to give each row to a request.

use std::collections::BTreeSet;

use plan::matching::Per;
use serde_json::json;
use trace::EventKind;

use super::applications::Run;
use super::*;

const SEEDS: u64 = 200;
const CALLERS: [&str; 2] = ["web-0", "double-click-0"];

#[derive(Clone, Copy, PartialEq, Debug)]
enum Attempt {
    NoConnection,
    TimedOut,
    ServerError,
    Refused,
    /// Accepted, with a response that `where` excludes.
    Declined,
    Approved,
}

#[derive(Debug)]
struct Request {
    caller: &'static str,
    order: u64,
    attempts: Vec<Attempt>,
}

impl Request {
    fn ends_with(&self, attempt: Attempt) -> bool {
        self.attempts.last() == Some(&attempt)
    }

    fn lost_responses(&self) -> usize {
        self.attempts.iter().filter(|it| matches!(it, Attempt::TimedOut | Attempt::ServerError)).count()
    }
}

#[derive(Debug)]
struct Sample {
    requests: Vec<Request>,
    /// The order's number is also the id in its response. Ids from 100 are in no request or response.
    rows: Vec<u64>,
    has_generated_ids: bool,
}

fn sample(seed: u64, has_generated_ids: bool) -> Sample {
    use Attempt::*;
    let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let mut below = |bound: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) as usize % bound
    };
    // The first order succeeds, so that the flow has something to compare.
    let mut requests = vec![Request { caller: CALLERS[0], order: 0, attempts: vec![Approved] }];
    let mut rows = vec![0];
    for order in 1..=3 {
        let mut is_approved = false;
        for caller in CALLERS.into_iter().take(1 + below(2)) {
            let mut attempts: Vec<_> =
                (0..below(4).saturating_sub(1)).map(|_| [NoConnection, TimedOut, ServerError][below(3)]).collect();
            attempts
                .push([Approved, Approved, Approved, Declined, Refused, NoConnection, TimedOut, ServerError][below(8)]);
            is_approved |= attempts.contains(&Approved);
            requests.push(Request { caller, order, attempts });
        }
        let usual = usize::from(is_approved);
        let count = if below(4) == 0 { below(3) } else { usual };
        rows.extend(vec![if has_generated_ids && !is_approved { 100 + order } else { order }; count]);
    }
    rows.extend((200..).take(below(6).saturating_sub(3)));
    Sample { requests, rows, has_generated_ids }
}

impl Sample {
    /// Whether the flow holds, for each way in which the requests can have written the rows. Empty if there is no such way.
    fn explanations(&self, flow: &Flow) -> BTreeSet<bool> {
        let mut ways: Vec<Vec<usize>> = vec![Vec::new()];
        for &row in &self.rows {
            let can_write = |request: &Request| match self.has_generated_ids {
                true if row >= 100 => request.lost_responses() > 0,
                true => request.order == row && request.ends_with(Attempt::Approved),
                false => request.order == row && (request.ends_with(Attempt::Approved) || request.lost_responses() > 0),
            };
            let writers = || (0..self.requests.len()).filter(|index| can_write(&self.requests[*index]));
            ways = ways.iter().flat_map(|way| writers().map(|writer| [way.as_slice(), &[writer]].concat())).collect();
        }
        ways.iter().filter(|way| self.is_possible(way)).map(|way| self.holds(flow, way)).collect()
    }

    /// An attempt generates one id, and no other attempt generates the same.
    fn is_possible(&self, writers: &[usize]) -> bool {
        let generated: BTreeSet<(&u64, &usize)> = self.rows.iter().zip(writers).filter(|it| *it.0 >= 100).collect();
        generated.iter().all(|&(id, writer)| {
            generated.iter().filter(|it| it.0 == id).count() == 1
                && generated.iter().filter(|it| it.1 == writer).count() <= self.requests[*writer].lost_responses()
        })
    }

    fn holds(&self, flow: &Flow, writers: &[usize]) -> bool {
        self.requests.iter().all(|request| {
            let is_same_input =
                |it: &Request| it.order == request.order && (flow.per == Per::Input || it.caller == request.caller);
            let own = self.rows.iter().zip(writers).filter(|(_, writer)| is_same_input(&self.requests[**writer]));
            let own: Vec<u64> = own.map(|(row, _)| *row).collect();
            let is_missing = request.ends_with(Attempt::Approved) && !own.contains(&request.order);
            (!is_missing || flow.times == Times::AtMostOnce) && (own.len() <= 1 || flow.times == Times::AtLeastOnce)
        })
    }

    fn judge(&self, plan: &Plan) -> FlowResult {
        let (mut run, what) = (Run::default(), Name::new("accepted"));
        for request @ &Request { caller, order: call, .. } in &self.requests {
            for (result, attempt) in request.attempts.iter().zip(1..) {
                run.emit(
                    call,
                    caller,
                    EventKind::CallSent { call, attempt, method: Name::new("POST"), url: "/".into() },
                );
                if *result != Attempt::NoConnection {
                    run.contents.connected_attempts.borrow_mut().insert(EventId(run.events));
                }
                let status = [0, 0, 500, 400, 200, 200][*result as usize];
                run.emit(call, caller, EventKind::CallEnded { call, status, error: Name::new("") });
            }
            let is_approved = request.ends_with(Attempt::Approved);
            if is_approved || request.ends_with(Attempt::Declined) {
                let id = json!({ "id": call, "response": { "id": call, "approved": is_approved } }).to_string().into();
                run.emit(call, caller, EventKind::Did { what, id });
            } else if request.lost_responses() > 0 {
                run.emit(call, caller, EventKind::MayHaveDone { what, id: json!({ "id": call }).to_string().into() });
            }
        }
        run.judge(plan, &self.rows.iter().map(u64::to_string).collect::<Vec<_>>()).remove(0)
    }
}

fn plan(id: &str, times: &str, per: &str) -> Plan {
    let keys = "url = '{url:api}', rate = '1/s', fields = { id = '{n}' }, fact = 'accepted'";
    let text = format!(
        "schema = 1\nname = 'it'\nintent = 'A flow.'
        service = [{{ name = 'api', port = 80, command = ['true'], facts = {{ stored = '(s)' }} }}]
        caller = [{{ name = 'web', {keys} }}, {{ name = 'double-click', {keys} }}]
        [[expect.flows]]
        from = 'fact(accepted)'\nto = 'fact(stored)'\nby = {{ from = '{id}', to = 'id' }}
        where = {{ response.approved = true }}\ntimes = '{times}'\nper = '{per}'"
    );
    Scenario::parse("it.toml", &text, &Default::default()).unwrap().resolve(1, None).unwrap()
}

#[test]
fn a_flow_fails_only_if_no_explanation_of_its_rows_is_correct_and_holds_only_if_no_retry_may_have_repeated_one() {
    let mut seen = BTreeSet::new();
    for (id, per) in [("id", "input"), ("id", "request"), ("response.id", "input"), ("response.id", "request")] {
        for (times, _) in Times::NAMES {
            let plan = plan(id, times, per);
            for seed in 0..SEEDS {
                let sample = sample(seed, id != "id");
                let (result, explanations) = (sample.judge(&plan), sample.explanations(&plan.expect.flows[0]));
                let (fails, holds) = (!result.findings.is_empty(), result.success.is_some());
                let context = format!("seed {seed}, {times} per {per}: {sample:?} {:?}", result.findings);
                assert_eq!(fails, !explanations.contains(&true), "{context}");
                // Separate inputs with one id are compared by their counts, which a wrong explanation can meet too.
                if per == "input" || !holds {
                    assert_eq!(holds, explanations == [true].into(), "{context}");
                }
                seen.insert((fails, holds));
            }
        }
    }
    assert_eq!(seen.len(), 3, "some samples fail, some hold, and some cannot be judged");
}
