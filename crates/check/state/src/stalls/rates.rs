//! Finds the readers that work without an obstacle, and still fall behind their input.

use plan::Plan;
use sorted::Map;

use super::{Activity, Key, SECOND, label};
use crate::story::Statement;

/// Rates are compared over at least this long. A window ends at a reader's progress, so that a program's commit interval does
/// not look like a backlog.
const WINDOW_NS: u64 = 10 * SECOND;
/// A reader is slow if it falls behind in this many windows in a row.
const MIN_WINDOWS: u32 = 2;

/// The counts of a reader at one time.
#[derive(Clone, Copy)]
struct Point {
    at: u64,
    done: u64,
    arrived: u64,
}

/// Consecutive windows in which a reader fell behind.
struct Period {
    from: Point,
    to: Point,
    windows: u32,
    readers: Option<String>,
}

impl Period {
    fn at(point: Point) -> Period {
        Period { from: point, to: point, windows: 0, readers: None }
    }
}

#[derive(Default)]
pub(super) struct Rates {
    /// The current period of each reader, and its previous sample.
    current: Map<Key, (Period, Point)>,
    ended: Vec<(Key, Period)>,
    /// The time of the run's previous sample, in nanoseconds. Samples are taken at events, so a quiet run has few.
    pub previous_sample: u64,
}

impl Rates {
    pub fn sample(
        &mut self,
        activity: &Activity,
        at: u64,
        has_obstacle: impl FnOnce() -> bool,
        readers: impl FnOnce() -> Option<String>,
    ) {
        let now = Point { at, done: activity.done, arrived: activity.arrived };
        let (period, last) = self.current.entry(activity.key).or_insert_with(|| (Period::at(now), now));
        let last = std::mem::replace(last, now);
        let (done, arrived) = (now.done.saturating_sub(period.to.done), now.arrived.saturating_sub(period.to.arrived));
        let is_window_over = at - period.to.at >= WINDOW_NS && now.done != last.done;
        // A reader without a backlog is not sampled.
        let had_no_backlog = self.previous_sample.saturating_sub(last.at) > SECOND;
        let is_behind = now.arrived.saturating_sub(now.done) > now.arrived.saturating_sub(last.arrived);
        // A reader that gains on its input is still slow if its backlog is the work of several windows.
        let keeps_up = is_window_over && 10 * done >= 9 * arrived && now.arrived.saturating_sub(now.done) <= 2 * done;
        if had_no_backlog || !is_behind || keeps_up || has_obstacle() {
            let ended = std::mem::replace(period, Period::at(now));
            self.ended.extend((ended.windows >= MIN_WINDOWS).then_some((activity.key, ended)));
        } else if is_window_over {
            *period = Period { from: period.from, to: now, windows: period.windows + 1, readers: readers() };
        }
    }

    pub fn render(self, plan: &Plan) -> impl Iterator<Item = (u64, Statement)> {
        let current = self.current.into_iter().map(|(key, (period, _))| (key, period));
        let periods = self.ended.into_iter().chain(current.filter(|(_, period)| period.windows >= MIN_WINDOWS));
        periods.map(|(key, Period { from, to, readers, .. })| {
            let rate = |count: u64| {
                let rate = count as f64 * 1e9 / (to.at - from.at) as f64;
                if rate < 9.95 { format!("{rate:.1}/s") } else { format!("{rate:.0}/s") }
            };
            let (done, arrived) = (to.done.saturating_sub(from.done), to.arrived.saturating_sub(from.arrived));
            let (subject, target, seconds) = (label(plan, &key), key.target, (to.at - from.at) / SECOND);
            let verb = if done < arrived { "is too slow" } else { "works off a backlog" };
            let readers = readers.map_or(String::new(), |readers| format!("; {readers}"));
            let (done, arrived) = (rate(done), rate(arrived));
            let text =
                format!("{verb} for {seconds} s: it processes {done} of {target}, and {arrived} arrive{readers}");
            (from.at, Statement::change_of(subject, text))
        })
    }
}
