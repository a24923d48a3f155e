//! Keeps the open requests of one caller, and counts the finished ones. Both outlive the processes of its nodes.

use http1::{Response, ResponseError};
use outcome::CallerRecord;
use sorted::Map;
use trace::Name;

use crate::acceptance::{Outcome, Request};

/// The length at which a quoted body is cut, in characters.
const MAX_QUOTED_CHARACTERS: usize = 200;

const NEVER_BEGAN: &str = "it sent no request, since nothing listened at its URL before the producers stopped. \
    Check the port, let the service bind to 0.0.0.0, or raise `warmup`";

/// The result of an attempt.
pub type Attempt = Result<Response, ResponseError>;

/// A request that has not finished.
struct OpenCall {
    node: Name,
    /// The id of its fact.
    id: String,
    /// In nanoseconds of the run, as all times here.
    began_at: u64,
    /// The attempts that were sent, and that the server has not refused with a status below 500.
    uncertain_attempts: u32,
}

/// The number of unfinished requests at which a node leaves out further ones.
pub const MAX_OPEN_CALLS: usize = 256;

/// The result of one caller.
pub struct CallerResult {
    /// The counts for the run's record.
    pub record: CallerRecord,
    /// The reason why the caller proved nothing, if no request was accepted.
    pub vacuity: Option<String>,
}

/// The open requests of one caller, and the counts of the finished ones.
#[derive(Default)]
pub struct Calls {
    next_number: u64,
    open: Map<u64, OpenCall>,
    record: CallerRecord,
    /// The beginning of the first request since the last accepted one.
    waiting_since: Option<u64>,
    longest_wait_ns: u64,
    /// All requests, by their number.
    pub requests: Vec<Request>,
    /// Whether the target had recovered when the inputs stopped.
    pub has_recovered: bool,
    /// The reason why the target's recovery could not be judged.
    pub recovery_vacuity: Option<String>,
    /// The beginning and the result of the latest request that has finished and was not accepted.
    pub last_failure: Option<(u64, String)>,
    /// The reason why the set-up requests have not finished.
    pub setup_failure: Option<String>,
    /// The number of unanswered requests by their last error.
    errors: Map<ResponseError, u64>,
    /// The beginning of the first body with each status.
    bodies: Map<u16, String>,
}

impl Calls {
    /// The number that [`Calls::begin`] gives the next request.
    pub fn next_number(&self) -> u64 {
        self.next_number
    }

    /// Opens the next request. `now` is in nanoseconds.
    pub fn begin(&mut self, node: Name, id: String, now: u64) {
        self.open.insert(self.next_number, OpenCall { node, id, began_at: now, uncertain_attempts: 0 });
        self.next_number += 1;
        self.requests.push(Request { began: now, end: None });
        self.waiting_since.get_or_insert(now);
    }

    /// Counts a request that was left out, because its node has too many open ones.
    pub fn skip(&mut self) {
        self.record.skipped += 1;
    }

    /// Whether the request with this number is unfinished.
    pub fn is_open(&self, call: u64) -> bool {
        self.open.contains_key(&call)
    }

    /// Whether any request is unfinished.
    pub fn has_open_calls(&self) -> bool {
        !self.open.is_empty()
    }

    /// The numbers of a node's unfinished requests.
    pub fn open_calls(&self, node: Name) -> Vec<u64> {
        self.open.iter().filter(|(_, open)| open.node == node).map(|(call, _)| *call).collect()
    }

    /// Counts a further attempt.
    pub fn on_retried(&mut self) {
        self.record.retries += 1;
    }

    /// Notes that an attempt has a connection, so that the server may get the request.
    pub fn on_sent(&mut self, call: u64) {
        if let Some(open) = self.open.get_mut(&call) {
            open.uncertain_attempts += 1;
        }
    }

    /// Notes the status of an attempt that was sent.
    pub fn on_status(&mut self, call: u64, status: u16) {
        if let Some(open) = self.open.get_mut(&call).filter(|_| status < 500) {
            open.uncertain_attempts -= 1;
        }
    }

    /// Counts an open request by its last attempt. Returns its id if it was not accepted and may have had its effect.
    pub fn finish(&mut self, call: u64, last: &Attempt, is_accepted: bool, now: u64) -> Option<String> {
        let open = self.open.remove(&call)?;
        let since = self.waiting_since.map_or(open.began_at, |since| since.min(open.began_at));
        self.longest_wait_ns = self.longest_wait_ns.max(now - since);
        let outcome = match last {
            Ok(_) if is_accepted => Outcome::Accepted,
            Ok(Response { status: ..500, .. }) => Outcome::Refused,
            _ => Outcome::Failed,
        };
        self.requests[call as usize].end = Some((now, outcome));
        if !is_accepted {
            self.last_failure = Some((open.began_at, describe_attempt(last)));
        }
        match last {
            Ok(_) if is_accepted => {
                self.record.accepted += 1;
                self.waiting_since = None;
                return None;
            }
            Ok(Response { status, body, .. }) => {
                *self.record.refused.entry(*status).or_default() += 1;
                self.bodies.entry(*status).or_insert_with(|| quote(body));
            }
            Err(error) => {
                self.record.unanswered += 1;
                *self.errors.entry(error).or_default() += 1;
            }
        }
        (open.uncertain_attempts > 0).then_some(open.id)
    }

    /// The result at the end of the run.
    pub fn result(&self) -> CallerResult {
        let mut record = self.record.clone();
        record.longest_wait_seconds = (self.longest_wait_ns / 1_000_000) as f64 / 1e3;
        CallerResult {
            vacuity: (record.accepted == 0).then(|| self.describe_failures()).or_else(|| self.recovery_vacuity.clone()),
            record,
        }
    }

    /// Names the commonest status, or without any response the commonest error.
    fn describe_failures(&self) -> String {
        let status = self.record.refused.iter().max_by_key(|(_, count)| **count);
        let commonest = match (status, self.errors.iter().max_by_key(|(_, count)| **count)) {
            (Some((status, count)), _) => format!("{count} got status {status}{}", self.bodies[status]),
            (None, Some((error, count))) => format!("{count} got no response: {error}"),
            (None, None) => {
                return self.setup_failure.clone().unwrap_or_else(|| NEVER_BEGAN.into());
            }
        };
        let success = status.filter(|(status, _)| **status < 400);
        let advice =
            success.map(|(status, _)| format!(". If that means success, give the caller accepted = [{status}]"));
        format!("no request was accepted; {commonest}{}", advice.unwrap_or_default())
    }
}

/// The status with the beginning of the body, or the reason why there is no response.
pub fn describe_attempt(attempt: &Attempt) -> String {
    match attempt {
        Ok(Response { status, body, .. }) => format!("status {status}{}", quote(body)),
        Err(error) => format!("no response: {error}"),
    }
}

/// The end of a sentence that has the beginning of a body, on one line.
pub(crate) fn quote(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(body).split_whitespace().collect::<Vec<_>>().join(" ");
    if text.is_empty() {
        return " without a body".to_owned();
    }
    format!(" with `{}`", state::one_line(&strings::shorten(&text, MAX_QUOTED_CHARACTERS, "…")))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;
    /// The stand-ins for a status: an attempt without a connection, and one without a response.
    const UNSENT: u16 = 0;
    const TIMED_OUT: u16 = 1;

    /// Makes a request whose attempts have these results, at once. Returns whether it may have had its effect.
    fn call(calls: &mut Calls, statuses: &[u16], now: u64) -> bool {
        let (number, mut last) = (calls.next_number(), Err("connection refused"));
        calls.begin(Name::new("c-0"), "id".into(), now);
        for &status in statuses.iter().filter(|status| **status != UNSENT) {
            calls.on_sent(number);
            last = if status == TIMED_OUT { Err("timed out") } else { Ok(Response::new(status, b" a\n b".into())) };
            last.iter().for_each(|response| calls.on_status(number, response.status));
        }
        calls.finish(number, &last, matches!(statuses, [.., 200..300]), now).is_some()
    }

    #[test]
    fn a_request_is_uncertain_if_any_attempt_was_sent_without_a_refusal_and_none_was_accepted() {
        let mut calls = Calls::default();
        for statuses in [&[TIMED_OUT][..], &[500], &[TIMED_OUT, 409], &[429, 503]] {
            assert!(call(&mut calls, statuses, 0), "{statuses:?}");
        }
        for statuses in [&[UNSENT][..], &[409], &[429, 400], &[TIMED_OUT, 201]] {
            assert!(!call(&mut calls, statuses, 0), "{statuses:?}");
        }
        let CallerResult { record, vacuity } = calls.result();
        assert_eq!((record.accepted, record.unanswered, record.refused[&409], vacuity), (1, 2, 2, None));
    }

    #[test]
    fn the_longest_wait_lasts_from_the_first_failed_request_to_the_next_accepted_one() {
        let mut calls = Calls::default();
        for (second, status) in [(1, 200), (9, UNSENT), (10, 500), (12, 200), (20, 200)] {
            call(&mut calls, &[status], second * SECOND);
        }
        assert_eq!(calls.result().record.longest_wait_seconds, 3.0);
    }

    #[test]
    fn without_an_accepted_request_the_commonest_status_is_quoted() {
        let mut calls = Calls::default();
        [404, 500, 404, UNSENT].into_iter().for_each(|status| _ = call(&mut calls, &[status], 0));
        assert_eq!(calls.result().vacuity.unwrap(), "no request was accepted; 2 got status 404 with `a b`");
    }
}
