//! Decides whether a caller's requests are accepted about as often after the faults as before them.

use judge::FaultPeriod;

/// The part of the earlier share of accepted requests that the later share must exceed.
const MIN_RATIO: f64 = 0.8;
/// The number of accepted requests in a row that proves a recovery, however late it came.
const PROVING_STREAK: usize = 16;
/// A service has stopped again if this many of the latest requests should have been accepted, and none was.
const MAX_MISSED: f64 = 5.0;
/// The number of standard errors from which a difference between two shares is not taken for chance.
const SIGNIFICANCE: f64 = 3.0;

/// The result of a request, by its last attempt.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// The target accepted the request.
    Accepted,
    /// Another status below 500, which a working service may give too.
    Refused,
    /// A status from 500 on, or no response.
    Failed,
}

/// A request with all its attempts. Times are in nanoseconds.
#[derive(Clone, Copy)]
pub struct Request {
    /// The time of the first attempt, in nanoseconds.
    pub began: u64,
    /// `None` while the request is open.
    pub end: Option<(u64, Outcome)>,
}

/// The counts of some finished requests.
#[derive(Clone, Copy)]
pub struct Counts {
    /// The number of requests.
    pub total: usize,
    /// The number of accepted ones.
    pub accepted: usize,
    failed: usize,
}

impl Counts {
    fn of(outcomes: &[Outcome]) -> Counts {
        let count = |outcome| outcomes.iter().filter(|it| **it == outcome).count();
        Counts { total: outcomes.len(), accepted: count(Outcome::Accepted), failed: count(Outcome::Failed) }
    }

    fn share(self, count: usize) -> f64 {
        count as f64 / self.total.max(1) as f64
    }
}

/// A caller's requests before and after the faults.
pub struct Acceptance {
    /// From the first accepted request, since a service may refuse requests while it starts, to the first fault.
    pub before: Counts,
    /// The later half of the requests since the healing. The earlier half is the service's time to recover.
    pub after: Counts,
    /// The number of the latest requests since the healing that were all accepted.
    accepted_streak: usize,
    /// The number of the latest requests since the healing of which none was accepted.
    pub unaccepted_streak: usize,
    has_faults: bool,
}

impl Acceptance {
    /// `requests` are in the order of their beginning.
    pub fn new(requests: &[Request], period: FaultPeriod) -> Acceptance {
        let before = requests.iter().filter_map(|it| it.end).filter(|(ended, _)| *ended < period.began);
        let before: Vec<_> = before.map(|it| it.1).skip_while(|it| *it != Outcome::Accepted).collect();
        // Requests behind an open one do not count yet, or a working instance would hide one that hangs.
        let fresh: Vec<_> =
            requests.iter().filter(|it| it.began >= period.healed).map_while(|it| Some(it.end?.1)).collect();
        let streak =
            |is_accepted| fresh.iter().rev().take_while(|it| (**it == Outcome::Accepted) == is_accepted).count();
        Acceptance {
            before: Counts::of(&before),
            after: Counts::of(&fresh[fresh.len() / 2..]),
            accepted_streak: streak(true),
            unaccepted_streak: streak(false),
            has_faults: period.has_faults,
        }
    }

    /// Whether requests are accepted about as often as before the faults.
    pub fn has_recovered(&self) -> bool {
        let Acceptance { before, after, .. } = *self;
        let (earlier, later) = (before.share(before.accepted), after.share(after.accepted));
        let has_stopped = after.accepted == 0 || self.unaccepted_streak as f64 * later >= MAX_MISSED;
        let has_new_failures = before.failed == 0 && after.share(after.total - after.failed) <= MIN_RATIO;
        let standard_error = (later * (1.0 - later) / before.total.max(1) as f64).sqrt();
        // Without a fault, a decline is the service's own rule, such as a rate limit.
        let has_declined =
            self.has_faults && later <= MIN_RATIO * earlier && earlier - later > SIGNIFICANCE * standard_error;
        self.accepted_streak >= PROVING_STREAK || !(has_stopped || has_new_failures || has_declined)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each character is a request: `+` accepted, `4` refused, `5` failed, and `?` open.
    fn has_recovered(before: &str, after: &str) -> bool {
        let outcomes = [('+', Outcome::Accepted), ('4', Outcome::Refused), ('5', Outcome::Failed)];
        let request =
            |(sign, began)| Request { began, end: outcomes.iter().find(|it| it.0 == sign).map(|it| (began, it.1)) };
        let requests: Vec<_> = before.chars().chain(after.chars()).zip(0..).map(request).collect();
        let fault = before.len() as u64;
        Acceptance::new(&requests, FaultPeriod { began: fault, healed: fault, has_faults: true }).has_recovered()
    }

    #[test]
    fn a_service_that_accepts_nothing_has_not_recovered_whatever_its_status() {
        for (before, after) in [("+++", "5555"), ("+++", "4444"), ("+4444444", "4444"), ("+++", "++4444"), ("+", "")] {
            assert!(!has_recovered(before, after), "{before} {after}");
        }
    }

    #[test]
    fn one_instance_that_fails_refuses_or_hangs_is_noticed_beside_working_ones() {
        for (before, after) in [("+", "+5"), ("", "+++5"), ("++++++++++++", "+4"), ("+", "?+")] {
            assert!(!has_recovered(before, &after.repeat(20)), "{before} {after}");
        }
    }

    #[test]
    fn a_service_that_has_always_refused_some_requests_has_recovered() {
        for (before, after) in [("+4+4+4", "+4"), ("++", "++4"), ("", "+444"), ("++5++5", "++5")] {
            assert!(has_recovered(before, &after.repeat(20)), "{before} {after}");
        }
    }

    #[test]
    fn the_latest_requests_decide_after_a_late_recovery_or_a_late_stop() {
        assert!(has_recovered("+++", &("5".repeat(200) + &"+".repeat(16))));
        assert!(!has_recovered("+++", &("+".repeat(200) + &"5".repeat(8))));
    }
}
