//! Compares the flows of a run with the real measurements, and checks that a page shows both.
//!
//! `UPDATE_DOCS=1 .ci/slow-tests rabbitmq::` writes the rows of RabbitMQ's pages, and `activemq::` those of ActiveMQ's.

use std::ops::RangeInclusive;
use std::sync::Mutex;

use super::flow::Flow;
use super::load::{RATE, Run};
use crate::support::{file, read_file};

type Range = RangeInclusive<f64>;
/// Returns a quantity's values in a flow.
type Values = fn(&Flow) -> Vec<f64>;

/// Differences below this many seconds were noise on the real clusters.
pub const NOISE: f64 = 1.0;

/// A quantity, and the range that it had on the real cluster.
pub struct Measure {
    label: &'static str,
    is_time: bool,
    /// The distance from the real range that still counts as equal.
    noise: f64,
    values: Values,
    real: Range,
    expectation: Expectation,
}

enum Expectation {
    /// The simulated values are in the real range.
    Same,
    /// The simulated values are in the range that the quantity's mechanism had in all situations.
    Within(Range),
    /// The simulated values are in this range, and not all in the real one. The page gives the reason.
    Different(Range),
}

impl Measure {
    pub fn seconds(label: &'static str, real: Range, values: Values) -> Measure {
        Measure { label, is_time: true, noise: NOISE, values, real, expectation: Expectation::Same }
    }

    pub fn count(label: &'static str, real: RangeInclusive<u32>, values: Values) -> Measure {
        Measure {
            is_time: false,
            noise: 0.0,
            ..Measure::seconds(label, f64::from(*real.start())..=f64::from(*real.end()), values)
        }
    }

    /// Accepts a count that is off by the messages of [`NOISE`], since it follows from the length of an outage.
    pub fn noisy(self) -> Measure {
        Measure { noise: if *self.real.end() == 0.0 { 0.0 } else { NOISE * f64::from(RATE) }, ..self }
    }

    /// Accepts the range of the quantity's mechanism, which the page shows in brackets.
    pub fn within(self, range: Range) -> Measure {
        Measure { expectation: Expectation::Within(range), ..self }
    }

    /// States a known difference, which the page shows in bold.
    pub fn differs(self, simulated: Range) -> Measure {
        Measure { expectation: Expectation::Different(simulated), ..self }
    }

    /// Whether the label ends with `quantity`.
    pub fn is(&self, quantity: &str) -> bool {
        self.label.ends_with(quantity)
    }

    fn accepts(&self, values: &[f64]) -> bool {
        let noise = self.noise;
        let are_in = |range: &Range| values.iter().all(|it| (range.start() - noise..=range.end() + noise).contains(it));
        !values.is_empty()
            && match &self.expectation {
                Expectation::Same => are_in(&self.real),
                Expectation::Within(range) => are_in(range),
                Expectation::Different(range) => are_in(range) && !are_in(&self.real),
            }
    }

    fn format(&self, range: &Range) -> String {
        let (decimals, unit) = if self.is_time { (1, " s") } else { (0, "") };
        let [low, high] = [range.start(), range.end()].map(|number| format!("{number:.decimals$}"));
        if low == high { format!("{low}{unit}") } else { format!("{low} to {high}{unit}") }
    }

    fn real_text(&self) -> String {
        let real = format!("{} {}", self.label, self.format(&self.real));
        match &self.expectation {
            Expectation::Within(range) => format!("{real} [{}]", self.format(range)),
            _ => real,
        }
    }

    fn simulated_text(&self, values: &[f64]) -> String {
        let [low, high] = [f64::min, f64::max].map(|pick| values.iter().copied().reduce(pick).unwrap_or(f64::NAN));
        let text = format!("{} {}", self.label, self.format(&(low..=high)));
        if matches!(self.expectation, Expectation::Different(_)) { format!("**{text}**") } else { text }
    }
}

/// Some flows, and the measures that each of them must meet.
pub type Row = (&'static [&'static str], Vec<Measure>);

/// Asserts each measure, and that the table in `page` has these rows, of which the first begins with `situation`.
pub fn assert_rows(page: &str, situation: &str, run: &Run, rows: Vec<Row>) {
    let (mut lines, mut failures) = (Vec::new(), Vec::new());
    for (flows, measures) in rows {
        let (mut real, mut simulated) = (Vec::new(), Vec::new());
        for measure in measures {
            let values: Vec<f64> = flows.iter().flat_map(|name| (measure.values)(&run.flows[name])).collect();
            real.push(measure.real_text());
            simulated.push(measure.simulated_text(&values));
            if !measure.accepts(&values) {
                failures.push(format!("{flows:?}: real {}, simulated {values:?}", measure.real_text()));
            }
        }
        let first = if lines.is_empty() { format!("{situation} ") } else { String::new() };
        lines.push(format!("| {first}| {} | {} | {} |", flows.join(", "), real.join("; "), simulated.join("; ")));
    }
    let story = || run.outcome.digest().render(true);
    assert!(failures.is_empty(), "{}\n{}\n{}", failures.join("\n"), lines.join("\n"), story());
    assert_on_page(page, situation, lines);
}

/// Asserts that the table in `page` has these rows, of which the first begins with `situation`.
pub fn assert_on_page(page: &str, situation: &str, rows: Vec<String>) {
    static PAGES: Mutex<()> = Mutex::new(());
    let _guard = PAGES.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
    let text = read_file(page);
    let mut lines: Vec<String> = text.lines().map(String::from).collect();
    let start = lines.iter().position(|line| line.starts_with(&format!("| {situation} |")));
    let start = start.unwrap_or_else(|| panic!("{page} has no row for `{situation}`"));
    let end = start + 1 + lines[start + 1..].iter().take_while(|line| line.starts_with("| |")).count();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        lines.splice(start..end, rows);
        std::fs::write(file(page), lines.join("\n") + "\n").unwrap();
    } else {
        assert_eq!(lines[start..end], rows, "write the rows of {page} with UPDATE_DOCS=1");
    }
}

/// The longest pauses of confirms and of first deliveries.
pub fn pause(real: Range) -> Measure {
    Measure::seconds("pause", real, |flow| vec![flow.confirm_pause.seconds, flow.delivery_pause.seconds])
}

pub fn confirm_pause(real: Range) -> Measure {
    Measure::seconds("confirms pause", real, |flow| vec![flow.confirm_pause.seconds])
}

pub fn delivery_pause(real: Range) -> Measure {
    Measure::seconds("deliveries pause", real, |flow| vec![flow.delivery_pause.seconds])
}

/// The times at which the broker cancelled the consumer. There must be one.
pub fn cancelled(real: Range) -> Measure {
    Measure::seconds("cancelled at", real, |flow| flow.cancels.clone())
}

pub fn lost(real: RangeInclusive<u32>) -> Measure {
    Measure::count("lost", real, |flow| vec![flow.lost as f64])
}

pub fn twice(real: RangeInclusive<u32>) -> Measure {
    Measure::count("twice", real, |flow| vec![flow.twice as f64])
}

pub fn unmarked(real: RangeInclusive<u32>) -> Measure {
    Measure::count("unmarked", real, |flow| vec![flow.unmarked as f64])
}

pub fn out_of_order(real: RangeInclusive<u32>) -> Measure {
    Measure::count("out of order", real, |flow| vec![flow.out_of_order as f64])
}

pub fn marked_at_first(real: RangeInclusive<u32>) -> Measure {
    Measure::count("marked at first delivery", real, |flow| vec![flow.marked_at_first as f64])
}

/// The disorder of a publisher that repeats nacked messages. The real one made no new messages meanwhile, so counts do not compare.
pub fn nacked_out_of_order(percent: RangeInclusive<u32>) -> Measure {
    Measure::count("% of nacked out of order", percent, |flow| {
        vec![(100 * flow.out_of_order / flow.nacked.max(1)) as f64]
    })
}

pub fn nacked(real: RangeInclusive<u32>) -> Measure {
    Measure::count("nacked", real, |flow| vec![flow.nacked as f64]).noisy()
}

pub fn nacked_but_arrived(real: RangeInclusive<u32>) -> Measure {
    Measure::count("nacked but delivered", real, |flow| vec![flow.nacked_but_arrived as f64])
}

pub fn unanswered(real: RangeInclusive<u32>) -> Measure {
    Measure::count("unanswered", real, |flow| vec![flow.unanswered as f64])
}
