//! Collects the lost records of a served cluster, whose clients record no events, and applies the allowed signatures.

use std::collections::BTreeMap;

use plan::System;
use state::ClusterState;
use trace::Event;

use super::api::{Unchecked, Verdict, Violation};

/// The oracle under which losses are reported.
pub(crate) const ORACLE: &str = "lost-write";
/// The number of losses that are described for each signature. Further ones are only counted.
const MAX_DESCRIBED: usize = 100;

/// Finds lost records in the events of brokers. Its memory must not grow with the records that have passed through the cluster.
pub(crate) trait LossCheck: Send {
    /// Checks an event, which `cluster` reflects already.
    fn observe(&mut self, event: &Event, cluster: &ClusterState, losses: &mut Losses);

    /// The acknowledged records that no running broker has now.
    fn unreadable(&self, cluster: &ClusterState) -> Vec<Unchecked>;
}

/// Records of one partition or queue that were lost for one reason.
pub(crate) struct Loss {
    /// The whole signature, as a simulated run reports it.
    pub signature: String,
    /// The partition or queue.
    pub subject: String,
    /// The number of records.
    pub records: u64,
    /// The end of a sentence that begins with the number of lost records.
    pub reason: String,
    /// False if a consumer had the records, and may have processed them.
    pub is_certain: bool,
}

/// The losses so far.
#[derive(Default)]
pub(crate) struct Losses {
    /// The number of acknowledgements that have been seen.
    pub checks: u64,
    /// The first losses of each signature, with their times in nanoseconds.
    described: Vec<(u64, Loss)>,
    /// The number of records by signature.
    totals: BTreeMap<String, u64>,
}

impl Losses {
    /// Adds a loss at a time in nanoseconds. One with the subject and reason of an earlier one is added to that.
    pub fn add(&mut self, at: u64, loss: Loss) {
        *self.totals.entry(loss.signature.clone()).or_default() += loss.records;
        let is_similar = |known: &Loss| known.signature == loss.signature && known.is_certain == loss.is_certain;
        let similar = self.described.iter().filter(|(_, known)| is_similar(known)).count();
        let is_same = |known: &Loss| is_similar(known) && known.subject == loss.subject && known.reason == loss.reason;
        if let Some((_, known)) = self.described.iter_mut().find(|(_, known)| is_same(known)) {
            known.records += loss.records;
        } else if similar < MAX_DESCRIBED {
            self.described.push((at, loss));
        }
    }

    /// Adds the losses to a verdict: as violations, as unchecked, or as allowed.
    pub fn report(&self, system: System, allow: &Allow, verdict: &mut Verdict) {
        verdict.facts += self.checks;
        let allowed = self.totals.iter().filter(|(signature, _)| allow.covers(signature));
        verdict.allowed = allowed.map(|(signature, records)| (signature.clone(), *records)).collect();
        for (at, loss) in self.described.iter().filter(|(_, loss)| !allow.covers(&loss.signature)) {
            let Loss { signature, subject, reason, .. } = loss;
            let records = strings::counted(loss.records, plan::Terms::of(system).record);
            let signature = signature.clone();
            if loss.is_certain {
                let summary = format!("{subject}: {records} lost: {reason}");
                verdict.violations.push(Violation { oracle: ORACLE.into(), signature, summary, at: *at as f64 / 1e9 });
            } else {
                let summary = format!("{subject}: {records} lost unless a consumer has processed them: {reason}");
                verdict.unchecked.push(Unchecked { signature, summary });
            }
        }
    }
}

/// The signatures of the losses that are permitted. Each also covers the signatures that begin with it.
#[derive(Clone, Debug, Default)]
pub struct Allow(Vec<String>);

impl Allow {
    /// Adds signatures.
    ///
    /// # Errors
    /// If an entry is not the signature of a loss on this kind of broker, or the beginning of one.
    pub fn with(mut self, system: System, entries: &[String]) -> Result<Allow, String> {
        for entry in entries {
            if !plan::Signature(entry).begins_with(ORACLE) {
                return Err(format!(
                    "`{}` is no loss; only signatures that begin with {ORACLE} can be allowed",
                    entry.escape_debug()
                ));
            }
            if let Err(problem) = plan::check_suffix(system, entry) {
                return Err(format!("{}; {}", problem.message, problem.help.unwrap_or_default()));
            }
            self.0.push(entry.clone());
        }
        Ok(self)
    }

    pub(crate) fn covers(&self, signature: &str) -> bool {
        self.0.iter().any(|entry| plan::Signature(signature).begins_with(entry))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use trace::{EventId, EventKind, StopReason, broker_name};

    use super::*;

    /// Passes the events of three running brokers to a check.
    pub(crate) struct Events<C> {
        pub check: C,
        system: System,
        cluster: ClusterState,
        losses: Losses,
        count: u64,
    }

    impl<C: LossCheck> Events<C> {
        pub fn new(system: System, check: C) -> Events<C> {
            let mut events =
                Events { check, system, cluster: ClusterState::default(), losses: Losses::default(), count: 0 };
            for broker in 1..=3 {
                events.emit(broker, EventKind::NodeStarted { incarnation: 0 });
            }
            events
        }

        pub fn emit(&mut self, broker: i32, kind: EventKind) -> &mut Self {
            self.count += 1;
            let event = Event {
                id: EventId(self.count),
                at: self.count,
                node: broker_name(broker),
                cause: EventId::ROOT,
                kind,
            };
            self.cluster.apply(&event);
            self.check.observe(&event, &self.cluster, &mut self.losses);
            self
        }

        pub fn crash(&mut self, broker: i32) -> &mut Self {
            self.emit(broker, EventKind::NodeStopped { reason: StopReason::Crash })
        }

        /// Each loss with its number of records, and then what is unchecked. Asserts that `allow` accepts the signatures.
        pub fn findings(&self) -> Vec<String> {
            let lost = self.losses.described.iter().map(|(_, loss)| {
                let count = if loss.is_certain { loss.records.to_string() } else { "unchecked".to_owned() };
                (count, loss.signature.clone())
            });
            let unreadable =
                self.check.unreadable(&self.cluster).into_iter().map(|it| ("unchecked".to_owned(), it.signature));
            let describe = |(count, signature): (String, String)| {
                assert_eq!(plan::check_suffix(self.system, &signature), Ok(()));
                format!("{count} {signature}")
            };
            lost.chain(unreadable).map(describe).collect()
        }
    }
}
