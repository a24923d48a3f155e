//! Decides the speed of playback: slow around the moments that matter, and fast between them. Does not use egui.
//!
//! The speed is a continuous function of simulated time. It grows linearly with the distance from the nearest moment.

use crate::model::Model;

/// The speed at a major moment, in simulated seconds per second.
const MAJOR_SPEED: f64 = 0.4;
/// The speed at a minor moment.
const MINOR_SPEED: f64 = 1.5;
/// The simulated seconds after a moment for which its speed is kept, so that its effect can be seen.
const HOLD_SECONDS: f64 = 0.8;
/// The gain in speed for each simulated second of distance from a moment.
const SLOPE: f64 = 0.55;
/// The top speed in a short run.
const MIN_TOP_SPEED: f64 = 5.0;
/// The seconds that a long run without any moment takes to play.
const QUIET_RUN_SECONDS: f64 = 20.0;
/// The longest integration step in seconds. A longer one could skip a moment.
const STEP_SECONDS: f64 = 0.05;
/// Bounds the work for one frame at a high speed factor.
const MAX_STEPS: f64 = 200.0;

/// The speed of playback over a run.
#[derive(Debug)]
pub(crate) struct Pace {
    /// The sorted times of faults, elections, notes and violations, in ns.
    major: Vec<u64>,
    /// The sorted times of the story's other entries, in ns.
    minor: Vec<u64>,
    top_speed: f64,
}

impl Pace {
    /// Creates the pace of a run that lasts `length`. All times are in ns, in any order.
    pub fn new(mut major: Vec<u64>, mut minor: Vec<u64>, length: u64) -> Pace {
        major.sort_unstable();
        minor.sort_unstable();
        Pace { major, minor, top_speed: (length as f64 / 1e9 / QUIET_RUN_SECONDS).max(MIN_TOP_SPEED) }
    }

    /// The simulated seconds per second at `clock` (ns).
    fn speed(&self, clock: f64) -> f64 {
        let near = |moments: &[u64], speed: f64| speed + SLOPE * distance(moments, clock);
        near(&self.major, MAJOR_SPEED).min(near(&self.minor, MINOR_SPEED)).min(self.top_speed)
    }

    /// The simulated time in ns after playing for `seconds` from `clock`.
    pub fn advance(&self, clock: f64, seconds: f64) -> f64 {
        let steps = (seconds / STEP_SECONDS).ceil().clamp(1.0, MAX_STEPS);
        (0..steps as usize).fold(clock, |clock, _| clock + self.speed(clock) * seconds / steps * 1e9)
    }
}

/// The seconds from `clock` to the next moment, or since the end of the previous one's hold if that is nearer.
fn distance(moments: &[u64], clock: f64) -> f64 {
    let (past, future) = moments.split_at(moments.partition_point(|at| *at as f64 <= clock));
    let since = past.last().map_or(f64::INFINITY, |at| (clock - *at as f64) / 1e9 - HOLD_SECONDS);
    let until = future.first().map_or(f64::INFINITY, |at| (*at as f64 - clock) / 1e9);
    since.max(0.0).min(until)
}

/// The wall-clock time between two steps of a large cluster, in seconds.
pub(super) const REFRESH_SECONDS: f64 = 0.25;

/// Whether the panels follow the playback only every [`REFRESH_SECONDS`]. Deriving them from a large cluster's state takes most of
/// a frame. The cursor and the records on their lines still move in each frame.
pub(super) fn plays_in_steps(model: &Model) -> bool {
    const MAX_SMOOTH_CHANNELS: usize = 300;
    model.traffic().channels.len() > MAX_SMOOTH_CHANNELS
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    /// The seconds of playback at 60 frames per second until the simulated second `end`.
    fn seconds_until(pace: &Pace, end: u64) -> f64 {
        let clocks = std::iter::successors(Some(0.0), |clock| Some(pace.advance(*clock, 1.0 / 60.0)));
        clocks.take_while(|clock| *clock < (end * SECOND) as f64).count() as f64 / 60.0
    }

    /// The moments of scenarios/mail.toml.
    fn mail() -> Pace {
        let times = |seconds: &[u64]| seconds.iter().map(|second| second * SECOND).collect();
        Pace::new(times(&[12, 19, 24, 28, 37, 44, 52, 79]), times(&[0, 25, 33, 34, 66, 74, 89, 90]), 120 * SECOND)
    }

    #[test]
    fn mail_reaches_its_election_within_20_seconds_and_its_end_in_about_90() {
        let [crash, election, end] = [12, 19, 120].map(|second| seconds_until(&mail(), second));
        assert!((5.0..9.0).contains(&crash), "{crash}");
        assert!((crash + 5.0..20.0).contains(&election), "{election}");
        assert!((70.0..100.0).contains(&end), "{end}");
    }

    #[test]
    fn the_speed_has_no_jumps() {
        let pace = mail();
        let speeds: Vec<f64> = (0..12_000).map(|step| pace.speed(f64::from(step) * 1e7)).collect();
        assert!(speeds.windows(2).all(|pair| (pair[0] - pair[1]).abs() < 0.01));
    }

    #[test]
    fn a_quiet_hour_plays_in_20_seconds() {
        let seconds = seconds_until(&Pace::new(Vec::new(), Vec::new(), 3600 * SECOND), 3600);
        assert!((seconds - 20.0).abs() < 0.1, "{seconds}");
    }
}
