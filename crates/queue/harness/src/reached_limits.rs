//! Tracks the limits and timeouts that a queue broker applied, so that the verdict can name their settings.

use sorted::{Map, Set};
use trace::{EventKind, Name};

/// The clients, queues or brokers that each setting acted on.
#[derive(Default)]
pub struct ReachedLimits(Map<Name, Set<Name>>);

impl ReachedLimits {
    pub fn observe(&mut self, kind: &EventKind) {
        if let EventKind::LimitReached { setting, subject, .. } = kind {
            self.0.entry(*setting).or_default().insert(*subject);
        }
    }

    /// A suffix for the verdict, such as `; consumer_timeout acted on mailer-0`. Empty if no limit was reached.
    pub fn describe(&self) -> String {
        let describe = |(setting, subjects): (&Name, &Set<Name>)| {
            let more = if subjects.len() > 1 { format!(" and {} more", subjects.len() - 1) } else { String::new() };
            Some(format!("; {setting} acted on {}{more}", subjects.iter().next()?))
        };
        self.0.iter().filter_map(describe).collect()
    }
}
