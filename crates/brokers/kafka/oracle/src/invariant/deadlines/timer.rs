//! Times one recovery across checks. Progress restarts the deadline of a standstill, but not that of the backlog.

use super::Recovery;

/// An offset that a recovery must reach.
#[derive(Clone, Copy, Debug)]
pub(super) struct Goal {
    pub offset: i64,
    /// The time that the backlog up to the offset adds to the recovery, in nanoseconds.
    pub takes: u64,
}

/// A missed deadline. Times are in nanoseconds.
pub(super) struct Overdue {
    pub since: u64,
    pub deadline: u64,
    /// The offset that was due, if the recovery advances too slowly.
    pub goal: Option<i64>,
}

/// A recovery that was pending at the last check.
#[derive(Clone, Copy)]
pub(super) struct Timer {
    pub version: u64,
    progress: i64,
    /// The first check that found the recovery with this progress.
    since: u64,
    /// The goal of an earlier check that is not reached yet, and the time of that check.
    goal: Option<(Goal, u64)>,
    is_reported: bool,
}

impl Timer {
    pub fn start(recovery: &Recovery, now: u64) -> Timer {
        Timer { version: recovery.version, progress: recovery.progress, since: now, goal: None, is_reported: false }
    }

    /// Takes the recovery's state at a check. Returns a missed deadline only once.
    pub fn advance(&mut self, recovery: &Recovery, now: u64, margin: u64) -> Option<Overdue> {
        if std::mem::replace(&mut self.progress, recovery.progress) != recovery.progress {
            self.since = now;
        }
        // The backlog may grow until the recovery can begin.
        let open = self.goal.filter(|(goal, since)| recovery.progress < goal.offset && *since >= recovery.ready);
        self.goal = recovery.goal.map(|goal| open.unwrap_or((goal, now)));
        let limit = |since: u64, goal: Option<Goal>| {
            let takes = (recovery.takes + margin).saturating_add(goal.map_or(0, |it| it.takes));
            Overdue { since, deadline: since.max(recovery.ready).saturating_add(takes), goal: goal.map(|it| it.offset) }
        };
        let limits = [Some(limit(self.since, None)), self.goal.map(|(goal, since)| limit(since, Some(goal)))];
        let overdue = limits.into_iter().flatten().find(|it| now >= it.deadline)?;
        (!std::mem::replace(&mut self.is_reported, true)).then_some(overdue)
    }
}
