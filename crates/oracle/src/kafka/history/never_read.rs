//! never-read: a group passed over acknowledged records, and its service never did its work for them.
//!
//! From: what people ask after an outage. Retention deletes what a group has not read yet; an offset reset goes past records; a new group
//! that starts at `latest` never gets what was sent before it had its partitions; a service that gave up leaves all that comes after.
//! Legal: nothing by itself. A scenario that means it says so in `allow`, by signature: `never-read/retention`, `never-read/offset-reset`,
//! `never-read/before-start`, `never-read/gave-up`.
//! Not checked: consumers without a group, which remember nothing and promise nothing; what is unread because its group is behind (liveness).

use scenario::FaultType;
use sorted::Set;
use trace::{EventId, EventKind, Name, StopReason};

use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Moment, Oracle};
use crate::kafka::fates::{Fate, FateRow};

#[derive(Default)]
pub(crate) struct NeverRead {
    /// Members that a fault asked to leave.
    asked: Set<Name>,
}

impl Oracle for NeverRead {
    fn observe(&mut self, moment: &Moment, _: &mut Findings) {
        if let EventKind::FaultBegan { kind, target, .. } = &moment.event.kind
            && FaultType::parse(kind.as_str()) == Some(FaultType::RemoveMember)
        {
            let names = target.as_str().split([',', ' ']).filter(|word| !word.is_empty());
            self.asked.extend(names.map(Name::new));
        }
    }

    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        for row in ending.fates.iter().filter(|row| row.is_group) {
            findings.facts(row.acked as usize);
            for cause in &row.causes {
                let kind = match cause.fate {
                    Fate::DeletedUnread => "retention",
                    // Where the log became another one under its readers, `unseen` and `lost-write` say so.
                    Fate::Skipped if cause.event.0 != EventId::ROOT => "offset-reset",
                    Fate::SentBeforeStart => "before-start",
                    Fate::Unread if self.gave_up(ending, row) => "gave-up",
                    _ => continue,
                };
                let summary = format!("{}: {}", row.topic, cause.line());
                let charge = Charge::late(ending.end, None, kind, summary).blaming(cause.event.0, cause.event.1);
                findings.raise(charge.proven_by([cause.first]).times(cause.count));
            }
        }
    }
}

impl NeverRead {
    /// Whether all processes of a group ended, the last of them by itself and unasked.
    fn gave_up(&self, ending: &Ending, row: &FateRow) -> bool {
        let members = ending.context.clients.iter().filter(|(_, facts)| facts.group == Some(row.reader));
        let mut ended = members.filter_map(|(name, _)| Some((name, ending.world.node(*name)?))).peekable();
        let mut unasked = false;
        ended.peek().is_some()
            && ended.all(|(name, node)| {
                unasked |= node.last_stop == Some(StopReason::Exit) && !self.asked.contains(name);
                !node.alive
            })
            && unasked
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    /// Five records, all acknowledged and readable, of which the group `mail` has done the first.
    fn story() -> Story {
        let mut story = Story::grouped("never-read");
        (0..5).for_each(|n| {
            story.sent(n).commit(1).acked(n, n as i64);
        });
        story.read(&[(0, 0), (1, 1), (2, 2), (3, 3), (4, 4)]);
        story
    }

    #[test]
    fn a_group_that_does_all_its_work_passes_nothing_over() {
        let mut story = story();
        story.initial("a", 0);
        (0..5).for_each(|n| {
            story.reads("a", n).processes("a", n);
        });
        story.quiet();
    }

    #[test]
    fn what_was_sent_before_a_group_began_at_latest_was_never_read() {
        story().initial("a", 4).reads("a", 4).processes("a", 4).fires(&["before-start"]);
    }

    #[test]
    fn a_reset_goes_past_records_and_retention_deletes_them() {
        let begun = || {
            let mut story = story();
            story.initial("a", 0).reads("a", 0).processes("a", 0);
            story
        };
        begun().moves("a", "out-of-range", 1, 5).fires(&["offset-reset"]);
        begun()
            .expires()
            .log_start(1, 3)
            .moves("a", "out-of-range", 1, 3)
            .read(&[(3, 3), (4, 4)])
            .fires(&["retention"]);
    }

    #[test]
    fn a_scenario_may_allow_each_by_name() {
        let mut story = story();
        story.initial("a", 4).reads("a", 4).processes("a", 4).allow("never-read/before-start").quiet();
    }

    #[test]
    fn a_service_that_gave_up_leaves_its_work_undone_and_one_that_was_removed_was_meant_to() {
        let ended = |asked: &str| {
            let mut story = story();
            story.initial("a", 0).reads("a", 0).processes("a", 0).fault("remove-member", asked);
            story.client_exits("mail-service-0").client_exits("mail-service-1");
            story
        };
        ended("another-0").fires(&["gave-up"]);
        ended("mail-service-0, mail-service-1").quiet();
    }
}
