//! Shows progress on standard error: a bar on a terminal, periodic plain lines otherwise. Short work prints no lines.

use std::io::IsTerminal;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use outcome::Conclusion;
use plan::Plan;
use results::{ErrorLine, ProgressLine, WarningLine};

use crate::Reached;

/// The default interval between plain progress lines.
const DEFAULT_INTERVAL_SECONDS: u64 = 10;
/// Overrides the interval. The visualizer shortens it and shows the last line.
const INTERVAL_ENV: &str = "ODRADEK_PROGRESS_SECONDS";
/// If set, each line is a [`ProgressLine`] as JSON, and each error an [`ErrorLine`]. A warning also gets a [`WarningLine`].
const JSON_ENV: &str = "ODRADEK_PROGRESS_JSON";

/// Returns the interval between plain progress lines.
pub fn interval() -> Duration {
    let configured = std::env::var(INTERVAL_ENV).ok().and_then(|seconds| seconds.parse().ok());
    Duration::from_secs(configured.unwrap_or(DEFAULT_INTERVAL_SECONDS))
}

/// Prints an error for which a command fails.
pub fn print_error(error: impl std::fmt::Display) {
    if std::env::var_os(JSON_ENV).is_some() {
        errln!("{}", serde_json::json!(ErrorLine { error: state::printable(&error.to_string()) }));
    } else {
        errln!("{error}");
    }
}

/// Prints a warning on standard error, and reports it.
pub fn print_warning(warning: &str) {
    errln!("warning: {warning}");
    report_warning(warning);
}

/// Passes a warning that a screen shows to the program that reads JSON lines, if there is one.
pub fn report_warning(warning: &str) {
    if std::env::var_os(JSON_ENV).is_some() {
        errln!("{}", serde_json::json!(WarningLine { warning: state::printable(warning) }));
    }
}

/// Reports the warnings of a result. An incomplete result is one too, since the exit status may not show it.
pub fn report_warnings(warnings: &[String], conclusion: Conclusion) {
    warnings.iter().for_each(|warning| report_warning(warning));
    if conclusion == Conclusion::Incomplete {
        report_warning("a required check was not made");
    }
}

fn bar(length: u64, template: &str) -> Option<ProgressBar> {
    let style = || ProgressStyle::with_template(template).expect("the template is constant").progress_chars("=> ");
    std::io::stderr().is_terminal().then(|| ProgressBar::new(length).with_style(style()))
}

/// Adds the node whose program is starting to a label.
fn with_starting(label: &str, starting: Option<String>) -> String {
    starting.map_or_else(|| label.to_owned(), |node| format!("{label}, starting {node}"))
}

/// Prints at most one line per interval.
pub struct LineThrottle {
    last: Instant,
    interval: Duration,
}

impl LineThrottle {
    /// Begins the first interval.
    #[expect(clippy::new_without_default, reason = "it reads the clock")]
    pub fn new() -> LineThrottle {
        LineThrottle { last: Instant::now(), interval: interval() }
    }

    /// Prints the line if the interval has passed.
    pub fn print(&mut self, line: impl FnOnce() -> String) {
        self.print_with_fraction(None, line);
    }

    fn print_with_fraction(&mut self, fraction: Option<f32>, line: impl FnOnce() -> String) {
        if self.last.elapsed() < self.interval {
            return;
        }
        self.last = Instant::now();
        let progress = line();
        if std::env::var_os(JSON_ENV).is_some() {
            errln!("{}", serde_json::json!(ProgressLine { progress, fraction }));
        } else {
            errln!("{progress}");
        }
    }
}

/// Shows how many runs of a sweep have finished.
pub struct SweepProgress {
    bar: Option<ProgressBar>,
    throttle: LineThrottle,
    started: Instant,
    done: u64,
    total: u64,
}

impl SweepProgress {
    /// Starts the display for `total` runs.
    pub fn new(total: u64) -> SweepProgress {
        let bar = bar(total, "{bar:30} {pos}/{len}  {per_sec}  {eta} left  {msg}");
        // A run with programs takes seconds, and the bar is drawn only when it changes.
        bar.iter().for_each(ProgressBar::tick);
        SweepProgress { bar, throttle: LineThrottle::new(), started: Instant::now(), done: 0, total }
    }

    /// Hides the bar while `print` writes to the terminal.
    pub fn suspend<T>(&self, print: impl FnOnce() -> T) -> T {
        match &self.bar {
            Some(bar) => bar.suspend(print),
            None => print(),
        }
    }

    /// Counts one finished run. `failed` is the number of failed runs so far.
    pub fn step(&mut self, failed: u64) {
        self.done += 1;
        let (done, total, started) = (self.done, self.total, self.started);
        match &self.bar {
            Some(bar) => {
                bar.inc(1);
                bar.set_message(format!("{failed} failed"));
            }
            None => self.throttle.print(|| {
                let rate = done as f64 / started.elapsed().as_secs_f64().max(1e-9);
                let left = (total.saturating_sub(done)) as f64 / rate.max(1e-9);
                let rate = if rate < 1.0 { format!("{:.1}/min", rate * 60.0) } else { format!("{rate:.1}/s") };
                format!("{done} of {total} runs, {failed} failed, {rate}, {left:.0} s left")
            }),
        }
    }

    /// Clears the progress bar.
    pub fn finish(&self) {
        self.bar.iter().for_each(ProgressBar::finish_and_clear);
    }
}

/// Shows how much of the current batch has finished. The number of batches is not known in advance.
pub struct BatchProgress {
    bar: Option<ProgressBar>,
    throttle: LineThrottle,
    /// The plural of the things that are counted, such as `runs`.
    unit: &'static str,
    label: String,
    done: u64,
    total: u64,
}

impl BatchProgress {
    /// `unit` names the things that are counted.
    pub fn new(unit: &'static str) -> BatchProgress {
        BatchProgress { bar: None, throttle: LineThrottle::new(), unit, label: String::new(), done: 0, total: 0 }
    }

    /// Starts the display for a batch of `total` units.
    pub fn start(&mut self, label: &str, total: u64) {
        self.bar = bar(total, &format!("[{{bar:30}}] {{pos}} of {{len}} {}: {{msg}}", self.unit));
        self.bar.iter().for_each(|bar| bar.set_message(state::one_line(label).into_owned()));
        (self.label, self.done, self.total) = (label.to_owned(), 0, total);
    }

    /// Prints a line above the progress bar.
    pub fn print(&self, line: &str) {
        let print = || errln!("{}", state::one_line(line));
        self.bar.as_ref().map_or_else(print, |bar| bar.suspend(print));
    }

    /// Counts one finished unit.
    pub fn step(&mut self) {
        self.done += 1;
        self.show(None);
    }

    /// Updates the display, with the node whose program is starting in one of the runs.
    pub fn show(&mut self, starting: Option<String>) {
        let label = with_starting(&self.label, starting);
        match &self.bar {
            Some(bar) => {
                bar.set_position(self.done);
                bar.set_message(state::one_line(&label).into_owned());
            }
            None => self.throttle.print(|| format!("{label}: {} of {} {}", self.done, self.total, self.unit)),
        }
    }

    /// Clears the progress bar.
    pub fn finish(&self) {
        self.bar.iter().for_each(ProgressBar::finish_and_clear);
    }
}

/// Shows the progress of one run on its own clock, simulated or real.
pub struct RunProgress {
    bar: Option<ProgressBar>,
    throttle: LineThrottle,
    label: String,
    /// The planned length of the run, in seconds.
    end: u64,
    /// Printed after the seconds: "simulated" or "on real sockets".
    clock_label: &'static str,
}

impl RunProgress {
    /// Starts the display for a simulated run.
    pub fn new(label: String, plan: &Plan) -> RunProgress {
        let clock_label = if plan.original.is_selected() { "simulated on the original" } else { "simulated" };
        RunProgress::with_clock_label(label, plan, clock_label)
    }

    /// Starts the display for a run on real sockets.
    pub fn real_time(label: String, plan: &Plan) -> RunProgress {
        RunProgress::with_clock_label(label, plan, "on real sockets")
    }

    fn with_clock_label(label: String, plan: &Plan, clock_label: &'static str) -> RunProgress {
        let end = plan.phases.end().millis().div_ceil(1_000);
        let bar = bar(end, &format!("{{msg}}  [{{bar:30}}] {{pos}} s of {{len}} s {clock_label}"));
        let bar = bar.map(|bar| bar.with_message(label.clone()));
        RunProgress { bar, throttle: LineThrottle::new(), label, end, clock_label }
    }

    /// Updates the display to the run's current time.
    pub fn reached(&mut self, Reached { time, starting }: Reached) {
        // An extension of settle and the final read take the clock past the planned end.
        let reached = time.as_secs();
        let (label, end, clock_label) = (with_starting(&self.label, starting), self.end, self.clock_label);
        match &self.bar {
            Some(bar) => {
                bar.set_length(end.max(reached));
                bar.set_position(reached);
                bar.set_message(label);
            }
            None if reached > end => {
                self.throttle.print(|| format!("{label}: {reached} s {clock_label}, {end} s planned"))
            }
            None => {
                let fraction = reached as f32 / end.max(1) as f32;
                self.throttle
                    .print_with_fraction(Some(fraction), || format!("{label}: {reached} s of {end} s {clock_label}"))
            }
        }
    }

    /// Clears the progress bar.
    pub fn finish(&self) {
        self.bar.iter().for_each(ProgressBar::finish_and_clear);
    }
}
