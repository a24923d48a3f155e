//! Writes the faults of the failures that hit consumers.

use super::Setup;
use super::script::{Progress, START, Script};
use super::settings::quote_all;
use super::workload::Workload;

/// From Friday 18:00 to Monday 9:00.
pub(super) const WEEKEND_MS: u64 = 63 * 3_600_000;
/// The factor by which a weekend and retention times are shortened: a day takes a minute.
pub(super) const TIME_SCALE: u64 = 1440;
/// The time that a slow consumer takes for a record.
pub(super) const SLOW_RECORD_MS: u64 = 250;
/// The largest poll for which a backlog is built.
pub(super) const MAX_POLL: u64 = 2000;
/// The seconds in which the backlog of a slow consumer arrives.
const BACKLOG_SECONDS: u64 = 20;

/// The bytes a second that add up to `bytes` over a weekend.
pub(in crate::kafka) fn weekend_rate(bytes: i64) -> u64 {
    (bytes.unsigned_abs() / (WEEKEND_MS / 1000)).max(1)
}

impl Setup<'_> {
    fn all(&self, service: fn(&Workload) -> String) -> String {
        quote_all(&self.workloads.iter().map(service).collect::<Vec<_>>())
    }

    pub(super) fn consumer_restart(&self) -> Vec<Script> {
        let mut script = self.script("when the consumers restarted");
        script.add("shutdown", START, 5, &format!("node = {}", self.all(Workload::consumer)));
        vec![script]
    }

    pub(super) fn weekend(&self) -> Vec<Script> {
        let mut script = self.script("after the consumers were down for 63 hours");
        script.harmless = "the group processed every record once";
        script.progress = Progress::CatchUp;
        let length = (WEEKEND_MS / TIME_SCALE).div_ceil(1000);
        script.add("shutdown", START, length, &format!("node = {}", self.all(Workload::consumer)));
        vec![script]
    }

    /// The consumers come back to a backlog that fills a poll. No more records arrive until they had time for all of it.
    pub(super) fn slow_consumer(&self) -> Vec<Script> {
        let poll = self.workloads.iter().map(|workload| workload.clients.consumer.integer("max.poll.records")).max();
        let poll = u64::try_from(poll.unwrap_or_default()).unwrap_or_default().clamp(500, MAX_POLL);
        let backlog = (poll + poll / 10).next_multiple_of(BACKLOG_SECONDS);
        let mut script = self.script(format!("with {SLOW_RECORD_MS} ms for each record and a backlog of {backlog}"));
        script.harmless = "the group processed every record once";
        script.add("shutdown", START, BACKLOG_SECONDS + 1, &format!("node = {}", self.all(Workload::consumer)));
        let at = START + BACKLOG_SECONDS;
        let length = backlog * SLOW_RECORD_MS / 1000 + self.timing.commit + 60;
        let quiet = script.add("shutdown", at, length, &format!("node = {}", self.all(Workload::producer)));
        for workload in self.workloads {
            let keys = format!("consumer = \"{}\"\nprocess = \"{SLOW_RECORD_MS}ms\"", workload.consumer());
            script.add("slow-consumer", at, length + 1, &keys);
        }
        (script.progress, script.limit) = (Progress::Backlog(backlog), BACKLOG_SECONDS);
        script.outage = Some((quiet, at + length));
        vec![script]
    }
}
