//! Parses and prints quantities with units, such as `"10s"`, `"200/s"` and `"1KiB"`.
//!
//! Numbers are parsed exactly, without floating point, so that a plan round-trips.

use std::fmt;

use crate::Problem;

type Units = &'static [(&'static str, u128)];

const TIME: Units = &[
    ("ns", 1),
    ("us", 1_000),
    ("ms", 1_000_000),
    ("s", 1_000_000_000),
    ("m", 60_000_000_000),
    ("h", 3_600_000_000_000),
    ("d", 86_400_000_000_000),
];
const SIZE: Units = &[
    ("B", 1),
    ("kB", 1_000),
    ("KiB", 1 << 10),
    ("MB", 1_000_000),
    ("MiB", 1 << 20),
    ("GB", 1_000_000_000),
    ("GiB", 1 << 30),
];
const BANDWIDTH: Units = &[("bit/s", 1), ("kbit/s", 1_000), ("Mbit/s", 1_000_000), ("Gbit/s", 1_000_000_000)];
const RATIO: Units = &[("ppm", 1), ("%", 10_000)];
const PERIOD: Units = &[("/s", 1_000_000_000), ("/m", 60_000_000_000), ("/h", 3_600_000_000_000)];

fn list_units(units: Units) -> String {
    let names: Vec<&str> = units.iter().map(|(name, _)| *name).collect();
    let (last, rest) = names.split_last().expect("every unit table has units");
    format!("{} or {last}", rest.join(", "))
}

/// Splits `"1.5ms"` into its digits and its unit.
fn split(text: &str) -> (&str, &str) {
    let text = text.trim();
    let end = text.find(|c: char| !(c.is_ascii_digit() || c == '.' || c == '_')).unwrap_or(text.len());
    (&text[..end], text[end..].trim())
}

/// Parses a number with one of `units`, and returns it in the smallest unit.
fn parse_quantity(text: &str, units: Units, expected: &str) -> Result<u128, Problem> {
    let (digits, unit) = split(text);
    if digits.is_empty() {
        return Err(Problem::new(format!("`{text}` is not {expected}: a number with a unit ({})", list_units(units))));
    }
    // Ignore case: "1KB" is as clear as "1kB".
    let Some((_, factor)) = units.iter().find(|(name, _)| name.eq_ignore_ascii_case(unit)) else {
        let help = format!("{expected} takes {}", list_units(units));
        let message = if unit.is_empty() {
            format!("`{text}` has no unit")
        } else {
            format!("`{unit}` is not a unit of {expected}")
        };
        return Err(Problem::with_help(message, help));
    };
    scale_decimal(digits, *factor)
        .ok_or_else(|| Problem::new(format!("`{text}` is too precise or too large for {expected}")))
}

/// `digits` times `factor`, if that is a whole number that fits 64 bits.
fn scale_decimal(digits: &str, factor: u128) -> Option<u128> {
    let digits = digits.replace('_', "");
    let (whole, fraction) = digits.split_once('.').unwrap_or((&digits, ""));
    if whole.len() > 20 || fraction.len() > 12 || fraction.contains('.') || whole.is_empty() {
        return None;
    }
    let scale = 10u128.pow(fraction.len() as u32);
    let parts: u128 = format!("{whole}{fraction}").parse().ok()?;
    let scaled = parts.checked_mul(factor)?;
    (scaled % scale == 0 && scaled / scale <= u128::from(u64::MAX)).then_some(scaled / scale)
}

/// Prints `value` with the largest of `units` that divides it.
fn write_exact(value: u64, units: &[(&'static str, u128)], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let value = u128::from(value);
    let (name, factor) =
        units.iter().rev().find(|(_, factor)| value >= *factor && value.is_multiple_of(*factor)).unwrap_or(&units[0]);
    write!(f, "{}{name}", value / factor)
}

/// A span of simulated time in nanoseconds: `"10s"`, `"200ms"`, `"5us"`, `"2m"`, `"1h"`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Duration(u64);

impl Duration {
    /// The empty duration.
    pub const ZERO: Duration = Duration(0);
    /// Longer than any run; Kafka writes it as `Long.MAX_VALUE`.
    pub const NEVER: Duration = Duration(u64::MAX);

    /// Creates a duration from nanoseconds.
    pub const fn from_nanos(nanos: u64) -> Self {
        Duration(nanos)
    }

    /// Creates a duration from milliseconds, saturating at [`Duration::NEVER`].
    pub const fn from_millis(millis: u64) -> Self {
        Duration(millis.saturating_mul(1_000_000))
    }

    /// Creates a duration from seconds, saturating at [`Duration::NEVER`].
    pub const fn from_secs(seconds: u64) -> Self {
        Duration(seconds.saturating_mul(1_000_000_000))
    }

    /// The duration in nanoseconds.
    pub const fn nanos(self) -> u64 {
        self.0
    }

    /// The duration in whole milliseconds, rounded down.
    pub const fn millis(self) -> u64 {
        self.0 / 1_000_000
    }

    /// The sum, saturating at [`Duration::NEVER`].
    pub const fn plus(self, other: Duration) -> Duration {
        Duration(self.0.saturating_add(other.0))
    }

    /// Parses `"10s"`, or a sum with the largest unit first: `"1m30s"`.
    ///
    /// # Errors
    /// If the unit is missing or unknown, or the nanoseconds exceed 64 bits.
    pub fn parse(text: &str) -> Result<Self, Problem> {
        let (mut rest, mut sum, mut previous_unit) = (text, 0, u128::MAX);
        loop {
            let (_, after_digits) = split(rest);
            let unit_length = after_digits.bytes().take_while(u8::is_ascii_alphabetic).count();
            let (unit, next) = after_digits.split_at(unit_length);
            let is_last = unit.is_empty() || !next.trim_start().starts_with(|c: char| c.is_ascii_digit());
            let term = if is_last { rest } else { &rest[..rest.trim_end().len() - next.len()] };
            sum += parse_quantity(term, TIME, "a duration")?;
            let unit = parse_quantity(&format!("1{unit}"), TIME, "a duration")?;
            if unit >= previous_unit {
                let help = "write each unit once, the largest first, as in \"1m30s\"";
                return Err(Problem::with_help(format!("`{text}` is not a duration"), help));
            }
            if is_last {
                let too_large = |_| Problem::new(format!("`{text}` is too large for a duration"));
                return u64::try_from(sum).map(Duration).map_err(too_large);
            }
            (rest, previous_unit) = (next, unit);
        }
    }
}

impl From<Duration> for std::time::Duration {
    fn from(duration: Duration) -> Self {
        std::time::Duration::from_nanos(duration.0)
    }
}

impl fmt::Display for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Duration::ZERO {
            return f.write_str("0s");
        }
        write_exact(self.0, &TIME[..4], f) // seconds at most: "90s" reads better than a mix
    }
}

/// A frequency: `"200/s"`, `"10/m"`, `"1/h"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    /// The number of events per period; never 0.
    pub count: u64,
    /// The period: a second, a minute or an hour.
    pub per: Duration,
}

impl Rate {
    /// The lowest rate that a scenario can have, which adds nothing to an estimate of volume.
    pub(crate) const LOWEST: Rate = Rate { count: 1, per: Duration::from_secs(3_600) };

    /// The time between two events.
    pub const fn interval(self) -> Duration {
        Duration(self.per.0 / self.count)
    }

    /// Parses `"200/s"`.
    ///
    /// # Errors
    /// If the unit is missing, or the rate is zero or above 10^9 per second.
    pub fn parse(text: &str) -> Result<Self, Problem> {
        let (digits, unit) = split(text);
        parse_quantity(&format!("1{unit}"), PERIOD, "a rate")
            .map_err(|problem| match unit.is_empty() {
                true => Problem { message: format!("`{text}` has no unit"), ..problem },
                false => problem,
            })
            .and_then(|per| match digits.replace('_', "").parse::<u64>() {
                Ok(0) => Err(Problem::new("a rate of 0 sends nothing: leave the producer out instead")),
                Ok(count) if u128::from(count) <= per => Ok(Rate { count, per: Duration(per as u64) }),
                _ => Err(Problem::new(format!("`{text}` is not a rate: a whole number and {}", list_units(PERIOD)))),
            })
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, _) = PERIOD.iter().find(|(_, n)| *n == u128::from(self.per.0)).unwrap_or(&PERIOD[0]);
        write!(f, "{}{name}", self.count)
    }
}

/// A number of bytes: `"100B"`, `"1KiB"`, `"1kB"`, `"1MiB"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Size(pub u64);

impl Size {
    /// Parses `"1KiB"`.
    ///
    /// # Errors
    /// If the unit is missing or unknown.
    pub fn parse(text: &str) -> Result<Self, Problem> {
        parse_quantity(text, SIZE, "a size").map(|n| Size(n as u64))
    }
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_exact(self.0, &[SIZE[0], SIZE[2], SIZE[4], SIZE[6]], f)
    }
}

/// A link's capacity in bits per second: `"1Mbit/s"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Bandwidth(pub u64);

impl Bandwidth {
    /// Parses `"1Mbit/s"`.
    ///
    /// # Errors
    /// If the unit is missing or unknown, or the value is zero.
    pub fn parse(text: &str) -> Result<Self, Problem> {
        match parse_quantity(text, BANDWIDTH, "a bandwidth")? {
            0 => Err(Problem::new("a link of no bandwidth carries nothing: use a partition instead")),
            n => Ok(Bandwidth(n as u64)),
        }
    }
}

impl fmt::Display for Bandwidth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_exact(self.0, BANDWIDTH, f)
    }
}

/// A share in parts per million, up to 100%: `"200ppm"`, `"1%"`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ratio(pub u32);

impl Ratio {
    /// Parses `"200ppm"` or `"1%"`.
    ///
    /// # Errors
    /// If the unit is missing, or the value is above 100%.
    pub fn parse(text: &str) -> Result<Self, Problem> {
        match parse_quantity(text, RATIO, "a share")? {
            n if n <= 1_000_000 => Ok(Ratio(n as u32)),
            _ => Err(Problem::new(format!("`{text}` is more than 100%"))),
        }
    }
}

impl fmt::Display for Ratio {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}ppm", self.0)
    }
}

/// Whole numbers from `low` to `high`, both included: `"1..4"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Range {
    /// The inclusive lower bound.
    pub low: u64,
    /// The inclusive upper bound.
    pub high: u64,
}

impl Range {
    /// Parses `"1..4"`, or `"3"` for exactly three.
    ///
    /// # Errors
    /// If a bound is not a number, or the bounds are in descending order.
    pub fn parse(text: &str) -> Result<Self, Problem> {
        let problem = || Problem::new(format!("`{text}` is not a range such as `1..4` (both ends included)"));
        let (low, high) = text.split_once("..").unwrap_or((text, text));
        let low = low.trim().parse().map_err(|_| problem())?;
        let high = high.trim().parse().map_err(|_| problem())?;
        if low <= high { Ok(Range { low, high }) } else { Err(problem()) }
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}..{}", self.low, self.high)
    }
}

/// The distribution of a random duration: `"exp(2s)"`, or `"2s"` for a constant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Distribution {
    /// Always this long.
    Constant(Duration),
    /// Exponential with this mean.
    Exponential(Duration),
}

impl Distribution {
    /// Parses `"exp(2s)"` or `"2s"`.
    ///
    /// # Errors
    /// If the text has neither form.
    pub fn parse(text: &str) -> Result<Self, Problem> {
        match text.trim().strip_prefix("exp(").and_then(|rest| rest.strip_suffix(')')) {
            Some(mean) => Duration::parse(mean).map(Distribution::Exponential),
            None if text.contains('(') => {
                Err(Problem::with_help(format!("`{text}` is not a distribution"), "write `exp(2s)` or `2s`"))
            }
            None => Duration::parse(text).map(Distribution::Constant),
        }
    }
}

impl fmt::Display for Distribution {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Distribution::Constant(duration) => write!(f, "{duration}"),
            Distribution::Exponential(mean) => write!(f, "exp({mean})"),
        }
    }
}

/// A latency distribution by its median and its 99th percentile.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Latency {
    /// The median.
    pub p50: Duration,
    /// The 99th percentile; at least `p50`.
    pub p99: Duration,
}
