//! Estimates the CPU time of trials from that of a run without faults, and corrects the estimate by the cells that have run.

use std::time::Duration;

use figures::text::counted;
use plan::Plan;
use runner::Report;

use crate::plans::SETTLE;
use crate::runs::Trials;

/// The usual length of a trial's recovery, in seconds.
const RECOVERY_SECONDS: f64 = 30.0;
/// The cost of a trial's starts, as a multiple of the warm-up's. A third of the trials restart a program.
const STARTS: f64 = 1.3;
const STARTS_WITH_CHECKPOINTS: f64 = 0.15;
/// The number of whole runs that a failed cell adds: one for each load, and a share of those that explain its finding.
const RUNS_OF_FAILURE: f64 = 2.0;
/// A run is put off after so many times the wall time of a run from the start with all of settle, and not before `MIN_TIME_LIMIT`.
const TIME_LIMIT_FACTOR: f64 = 4.0;
const MIN_TIME_LIMIT: Duration = Duration::from_secs(30);
/// The CPU time of the first start from which the starts of a JVM are most of a table's cost.
const SLOW_START_SECONDS: f64 = 6.0;
/// The factor by which an estimate must change to be printed again.
const NOTABLE_CHANGE: f64 = 1.5;
/// The share of the estimated time that must have run before a correction. The first cells pay for the boots, and fail most often.
const MIN_SHARE: f64 = 0.2;

/// The CPU time of a run, in seconds.
#[derive(Clone, Copy, Default)]
pub struct Cost {
    warmup: f64,
    /// The time for each simulated second after the warm-up.
    rate: f64,
    /// The wall time for each second of CPU time.
    slowness: f64,
}

fn seconds(duration: plan::Duration) -> f64 {
    duration.millis() as f64 / 1e3
}

impl Cost {
    /// The cost of a run from the start.
    pub fn of(plan: &Plan, report: &Report) -> Cost {
        let simulated = report.outcome.record.simulated_seconds - seconds(plan.phases.warmup);
        let slowness = (report.outcome.record.wall_seconds / report.total_cpu_seconds.max(0.01)).max(1.0);
        let rate = (report.outcome.record.wall_seconds - report.warmup_seconds) / simulated.max(1.0);
        Cost { warmup: report.warmup_seconds / slowness, rate: rate / slowness, slowness }
    }

    pub fn of_cell(self, trials: &Trials<'_>, has_checkpoints: bool) -> f64 {
        let starts = self.warmup * if has_checkpoints { STARTS_WITH_CHECKPOINTS } else { STARTS };
        trials
            .plans
            .iter()
            .map(|trial| starts + self.rate * (seconds(trial.plan.phases.chaos) + RECOVERY_SECONDS))
            .sum()
    }

    /// The cost of a run from the start with all of settle.
    fn of_whole_run(self) -> f64 {
        STARTS * self.warmup + self.rate * seconds(SETTLE)
    }

    /// The wall time after which a run has cost many times its estimate.
    pub fn time_limit(self, plan: &Plan) -> Duration {
        let most = 2.0 * self.warmup + self.rate * seconds(plan.phases.chaos.plus(plan.phases.settle));
        MIN_TIME_LIMIT
            .max(Duration::try_from_secs_f64(TIME_LIMIT_FACTOR * self.slowness * most).unwrap_or(Duration::MAX))
    }

    /// Advises a class archive if a JVM starts slowly without one.
    pub fn advice(self, plan: &Plan) -> Option<String> {
        let has = |program: &plan::Program, text| program.command.iter().any(|word| word.contains(text));
        let program = plan.programs().find(|it| has(it, "-jar") && has(it, "java") && !has(it, "SharedArchiveFile"))?;
        (self.warmup > SLOW_START_SECONDS * plan.programs().count() as f64).then(|| {
            format!(
                "note: the first start took {:.0} s of CPU time. An unpacked jar with a class archive can halve that for {}; see \
                 `odradek explain class archive`",
                self.warmup, program.service
            )
        })
    }
}

/// The expected CPU time of a round, in seconds.
pub struct Estimate {
    total: f64,
    /// The estimated and the real time of the finished cells.
    finished: f64,
    used: f64,
    /// The ratio of those two in the latest estimate that was printed.
    printed_ratio: f64,
}

impl Estimate {
    pub fn new(total: f64) -> Estimate {
        Estimate { total, finished: 0.0, used: 0.0, printed_ratio: 1.0 }
    }

    pub fn describe(&self, cells: usize, runs: usize, remark: &str) -> String {
        let (points, need) = (counted(cells as u64, "crash point"), if cells == 1 { "needs" } else { "need" });
        let (runs, time) = (counted(runs as u64, "run"), time(self.total));
        format!("{points} {need} {runs} and about {time} of CPU time; {remark}")
    }

    /// Describes the cost of the whole command. `used` is the time of the runs that have recorded the steps.
    pub fn describe_quick_table(&self, cells: usize, used: f64, cost: Cost, plan: &Plan) -> String {
        let odd_inputs = if plan.expect.odd_inputs { cost.of_whole_run() } else { 0.0 };
        format!(
            "with its {}, the quick table needs about {} of CPU time, and {} more for each that fails",
            counted(cells as u64, "crash point"),
            time(used + self.total + odd_inputs),
            time(RUNS_OF_FAILURE * cost.of_whole_run()),
        )
    }

    /// Counts a finished cell. Returns a new estimate if it differs much from the latest one, and a notable time is left.
    pub fn correct(&mut self, estimated: f64, used: f64) -> Option<String> {
        (self.finished, self.used) = (self.finished + estimated, self.used + used);
        let ratio = self.used / self.finished;
        let (change, left) = (ratio / self.printed_ratio, (self.total - self.finished) * ratio);
        let is_known = self.finished >= MIN_SHARE * self.total || self.used >= self.total;
        (is_known && change.max(1.0 / change) >= NOTABLE_CHANGE && left >= RECOVERY_SECONDS).then(|| {
            self.printed_ratio = ratio;
            format!(
                "the crash points have used {} of CPU time, and the others need about {}",
                time(self.used),
                time(left)
            )
        })
    }
}

fn time(seconds: f64) -> String {
    if seconds < 90.0 { format!("{} s", seconds.ceil()) } else { format!("{:.0} min", seconds / 60.0) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_estimate_is_printed_again_only_after_it_has_changed_by_half() {
        let mut estimate = Estimate::new(100.0);
        assert_eq!([estimate.correct(2.0, 6.0), estimate.correct(8.0, 6.0)], [None, None]);
        let corrected = estimate.correct(10.0, 48.0);
        assert_eq!(corrected.unwrap(), "the crash points have used 60 s of CPU time, and the others need about 4 min");
        assert_eq!(estimate.correct(10.0, 40.0), None);
    }
}
