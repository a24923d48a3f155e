//! Converts a producer's rate from bytes to records, and divides it.

use plan::tables::producer::workload::{FIELDS, RATE, SAMPLES, TEMPLATE, VALUE};
use plan::{Duration, Problem, Rate, Size};

use crate::syntax::document::{Item, Node};
use crate::table::report::Report;

/// The default size of a value under a rate in bytes.
const VALUE_SIZE: &str = "1kB";
const HOUR: Duration = Duration::from_secs(3_600);
/// A rate is written in the shortest period in which it is whole, or has at least this many records.
const PRECISE_COUNT: f64 = 1_000.0;

/// Replaces a rate such as `20MB/s` by one of records. Returns `None` after an error, and leaves other invalid rates to the reader.
pub(super) fn convert_bytes(producer: &mut Item, report: &mut Report) -> Option<()> {
    let Some(rate) = producer.get(RATE.name()) else { return Some(()) };
    let Some((amount, period)) = rate.text().and_then(|text| text.split_once('/')).filter(|it| it.0.ends_with('B'))
    else {
        return Some(());
    };
    let span = rate.span;
    let bytes = report.check(span, Size::parse(amount))?.0;
    let period = report.check(span, Rate::parse(&format!("1/{period}")))?;
    if let Some(key) =
        [TEMPLATE.name(), FIELDS.name(), SAMPLES.name()].into_iter().find(|it| producer.get(it).is_some())
    {
        let message = format!("a rate in bytes needs values of one size, and `{key}` has none");
        return report
            .check(span, Err(Problem::with_help(message, "write `value`, or a rate of records such as \"20/s\"")));
    }
    if producer.get(VALUE.name()).is_none() {
        producer.set(VALUE.name(), Node::Text(VALUE_SIZE.into()));
    }
    let value = producer.get(VALUE.name())?;
    let size = report.check(value.span, Size::parse(value.text().unwrap_or_default()))?.0;
    if bytes == 0 || size == 0 {
        return report.check(span, Err(Problem::new("a rate in bytes and its `value` must both be above 0B")));
    }
    set_rate(producer, per_hour(period) * bytes as f64 / size as f64);
    Some(())
}

/// Multiplies a rate of records by `share`.
pub(super) fn scale(producer: &mut Item, share: f64) {
    if let Some(Ok(rate)) = producer.get(RATE.name()).and_then(Item::text).map(Rate::parse) {
        set_rate(producer, per_hour(rate) * share);
    }
}

fn per_hour(rate: Rate) -> f64 {
    rate.count as f64 * (HOUR.nanos() / rate.per.nanos()) as f64
}

fn set_rate(producer: &mut Item, per_hour: f64) {
    let per_hour = per_hour.round().max(1.0);
    let in_period = |seconds: u64| (per_hour / (3_600 / seconds) as f64, Duration::from_secs(seconds));
    let is_precise = |(count, _): &(f64, Duration)| count.fract() == 0.0 || *count >= PRECISE_COUNT;
    let (count, per) = [1, 60].map(in_period).into_iter().find(is_precise).unwrap_or((per_hour, HOUR));
    producer.set(RATE.name(), Node::Text(Rate { count: count.round() as u64, per }.to_string()));
}
