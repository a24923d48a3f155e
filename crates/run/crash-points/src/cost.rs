//! Estimates the CPU time of trials from that of a run without faults.

use figures::text::counted;
use runner::Report;
use scenario::Plan;

use crate::runs::Trials;

/// The usual length of a trial's recovery, in seconds.
const RECOVERY_SECONDS: f64 = 30.0;
/// The cost of a trial's starts, as a multiple of the warm-up's. A third of the trials restart a program.
const STARTS: f64 = 1.3;
const STARTS_WITH_CHECKPOINTS: f64 = 0.15;

/// The durations in a run, whose programs share a core.
#[derive(Clone, Copy, Default)]
pub struct Cost {
    warmup_seconds: f64,
    /// The seconds for each simulated second after the warm-up.
    rate: f64,
}

impl Cost {
    /// The cost of a run from the start.
    pub fn of(plan: &Plan, report: &Report) -> Cost {
        let simulated = report.record.simulated_seconds - plan.phases.warmup.millis() as f64 / 1e3;
        let rate = (report.record.wall_seconds - report.warmup_seconds) / simulated.max(1.0);
        Cost { warmup_seconds: report.warmup_seconds, rate }
    }

    pub fn describe<'a>(self, cells: impl ExactSizeIterator<Item = &'a Trials<'a>>, has_checkpoints: bool) -> String {
        let (points, need) =
            (counted(cells.len() as u64, "crash point"), if cells.len() == 1 { "needs" } else { "need" });
        let starts = self.warmup_seconds * if has_checkpoints { STARTS_WITH_CHECKPOINTS } else { STARTS };
        let cost = |plan: &Plan| starts + self.rate * (plan.phases.chaos.millis() as f64 / 1e3 + RECOVERY_SECONDS);
        let costs: Vec<f64> = cells.flat_map(|it| &it.plans).map(|(plan, _)| cost(plan)).collect();
        let time = match costs.iter().sum::<f64>() {
            seconds @ ..90.0 => format!("{} s", seconds.ceil()),
            seconds => format!("{:.0} min", seconds / 60.0),
        };
        format!(
            "{points} {need} {} and about {time} of CPU time; the likeliest come first",
            counted(costs.len() as u64, "run")
        )
    }
}
