//! Converts one TOML value to a Rust type.

use std::collections::BTreeMap;

use plan::diagnostic::unknown;
use plan::keys::{Choice, Limit};
use plan::matching::Per;
use plan::tables::program::Loops;
use plan::{
    Ack, Bandwidth, Commit, CommitOffset, Condition, Distribution, Duration, ExchangeType, Failures, Latency, Learning,
    OffsetShift, OffsetTarget, Problem, Program, QueueType, Range, Rate, Ratio, Selector, Size, Times, limits,
};

use super::Table;
use super::report::Report;
use crate::help::expressions::{parse_condition, parse_selector};
use crate::syntax::document::{Item, Node};
use crate::syntax::span::Span;

/// A type that can be read from a TOML value.
pub(crate) trait Read: Sized {
    /// Describes the expected value, for error messages.
    const EXPECTED: &'static str;

    /// Converts the value, or reports an error and returns `None`.
    fn read(item: &Item, report: &mut Report) -> Option<Self>;

    /// Like [`Read::read`], for the value of a key that may have a limit.
    fn read_within(item: &Item, key: &str, limit: Limit, report: &mut Report) -> Option<Self> {
        assert_eq!(limit, Limit::None, "the type of `{key}` has no such limit");
        Self::read(item, report)
    }
}

/// Reports that a value has the wrong type.
pub(crate) fn report_wrong_type(item: &Item, expected: &str, report: &mut Report) {
    report.error(item.span, Problem::new(format!("{expected}, not {}", item.type_name())));
}

impl Read for String {
    const EXPECTED: &'static str = "a text";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        if item.text().is_none() {
            report_wrong_type(item, "expected a quoted string", report);
        }
        item.text().map(str::to_string)
    }
}

impl Read for bool {
    const EXPECTED: &'static str = "true or false";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match item.node {
            Node::Boolean(value) => Some(value),
            _ => {
                report_wrong_type(item, "expected true or false", report);
                None
            }
        }
    }
}

impl Read for u64 {
    const EXPECTED: &'static str = "a whole number";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match item.node {
            Node::Integer(value) if value >= 0 => Some(value as u64),
            Node::Integer(_) => {
                report.error(item.span, Problem::new("this number cannot be negative"));
                None
            }
            _ => {
                report_wrong_type(item, "expected a whole number", report);
                None
            }
        }
    }
}

impl Read for u32 {
    const EXPECTED: &'static str = "a whole number";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let value = u64::read(item, report)?;
        report.check(item.span, u32::try_from(value).map_err(|_| Problem::new("this number is too large")))
    }

    fn read_within(item: &Item, key: &str, limit: Limit, report: &mut Report) -> Option<Self> {
        if limit == Limit::None {
            return u32::read(item, report);
        }
        integer(item, key, limit, (0, u32::MAX.into()), report)
    }
}

/// Implements [`Read`] for the integers whose own range is their limit, unless the key has a narrower one.
macro_rules! read_integers {
    ($($type:ty),*) => {$(
        impl Read for $type {
            const EXPECTED: &'static str = "a whole number";
            fn read(item: &Item, report: &mut Report) -> Option<Self> {
                Self::read_within(item, "this", Limit::None, report)
            }

            fn read_within(item: &Item, key: &str, limit: Limit, report: &mut Report) -> Option<Self> {
                integer(item, key, limit, (<$type>::MIN.into(), <$type>::MAX.into()), report)
            }
        }
    )*};
}

read_integers!(u8, u16, i32);

/// Reads a whole number within the key's limit, or else within the range of its type.
fn integer<T: TryFrom<i64>>(
    item: &Item,
    key: &str,
    limit: Limit,
    of_type: (i64, i64),
    report: &mut Report,
) -> Option<T> {
    let (min, max) = match limit {
        Limit::None => of_type,
        Limit::Range(min, max) => (min, max),
        other => panic!("`{key}` is a number, and cannot have the limit {other:?}"),
    };
    match item.node {
        Node::Integer(number) if (min..=max).contains(&number) => {
            Some(T::try_from(number).unwrap_or_else(|_| panic!("the range of `{key}` exceeds its type")))
        }
        _ => {
            report.error(item.span, Problem::new(format!("`{key}` must be a whole number from {min} to {max}")));
            None
        }
    }
}

impl Read for Duration {
    const EXPECTED: &'static str = "a duration with a unit (ns, us, ms, s, m, h or d)";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        parse_text(item, "\"10s\"", Duration::parse, report)
    }

    fn read_within(item: &Item, key: &str, limit: Limit, report: &mut Report) -> Option<Self> {
        let duration = match (limit, &item.node) {
            (Limit::Units { unit, .. }, Node::Integer(_)) => {
                Duration::from_nanos(u64::read(item, report)?.saturating_mul(unit.nanos()))
            }
            _ => Duration::read(item, report)?,
        };
        let message = match limit {
            Limit::Delay if duration > limits::PHASE => format!("`{key}` must be at most {}d", limits::PHASE_DAYS),
            Limit::Units { unit, max } if duration > max || !duration.nanos().is_multiple_of(unit.nanos()) => {
                format!("`{key}` must be a multiple of {unit}, and at most {max}")
            }
            Limit::Range(..) => panic!("`{key}` is a duration, and cannot have a range"),
            _ => return Some(duration),
        };
        report.error(item.span, Problem::new(message));
        None
    }
}

/// Parses a string. `example` is the help for a value of another type.
fn parse_text<T: Read>(
    item: &Item,
    example: &str,
    parse: fn(&str) -> Result<T, Problem>,
    report: &mut Report,
) -> Option<T> {
    let Some(text) = item.text() else {
        let message = format!("expected {}, not {}", T::EXPECTED, item.type_name());
        report.error(item.span, Problem::with_help(message, format!("write for example {example}")));
        return None;
    };
    report.check(item.span, parse(text))
}

impl<T: Read> Read for Option<T> {
    const EXPECTED: &'static str = T::EXPECTED;
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        T::read(item, report).map(Some)
    }

    fn read_within(item: &Item, key: &str, limit: Limit, report: &mut Report) -> Option<Self> {
        T::read_within(item, key, limit, report).map(Some)
    }
}

impl<T: Read> Read for Vec<T> {
    const EXPECTED: &'static str = "a list";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        Self::read_within(item, "this", Limit::None, report)
    }

    fn read_within(item: &Item, key: &str, limit: Limit, report: &mut Report) -> Option<Self> {
        let Node::Array(items) = &item.node else {
            report_wrong_type(item, "expected a list in brackets", report);
            return None;
        };
        let values: Vec<Option<T>> = items.iter().map(|item| T::read_within(item, key, limit, report)).collect();
        values.into_iter().collect()
    }
}

/// A value with its span.
#[derive(Clone, Debug)]
pub(crate) struct Spanned<T> {
    pub(crate) value: T,
    pub(crate) span: Span,
}

impl<T: Read> Read for Spanned<T> {
    const EXPECTED: &'static str = T::EXPECTED;
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        T::read(item, report).map(|value| Spanned { value, span: item.span })
    }
}

/// Implements [`Read`] for types that are parsed from a string. Each row has the type, its description and an example.
macro_rules! read_text {
    ($($type:ty, $label:literal, $example:literal;)*) => {$(
        impl Read for $type {
            const EXPECTED: &'static str = $label;
            fn read(item: &Item, report: &mut Report) -> Option<Self> {
                parse_text(item, $example, <$type>::parse, report)
            }
        }
    )*};
}

read_text! {
    Rate, "a rate with a unit (/s, /m or /h)", "\"200/s\"";
    Size, "a size with a unit (B, kB, KiB, MB, MiB, GB or GiB)", "\"100B\"";
    Bandwidth, "a bandwidth with a unit (bit/s, kbit/s, Mbit/s or Gbit/s)", "\"1Mbit/s\"";
    Ratio, "a share with a unit (ppm or %)", "\"200ppm\"";
    Distribution, "a distribution", "\"exp(2s)\"";
}

impl Read for Condition {
    const EXPECTED: &'static str = "a condition";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let dialect = report.help;
        let example = report.examples.condition;
        let problem = || {
            let help = format!("write for example \"{example}\"");
            Problem::with_help(format!("expected a condition, not {}", item.type_name()), help)
        };
        report.check(item.span, item.text().ok_or_else(problem).and_then(|text| parse_condition(dialect, text)))
    }
}

impl Read for Range {
    const EXPECTED: &'static str = "a range such as \"1..4\"";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match &item.node {
            Node::Integer(value) => report.check(item.span, Range::parse(&value.to_string())),
            Node::Text(text) => report.check(item.span, Range::parse(text)),
            _ => {
                report_wrong_type(item, "expected a range such as \"1..4\"", report);
                None
            }
        }
    }
}

impl Read for Selector {
    const EXPECTED: &'static str = "a selector, or a list of them";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match &item.node {
            Node::Text(text) => report.check(item.span, parse_selector(report.help, text)),
            Node::Array(_) => {
                let parts = Vec::<Selector>::read(item, report)?;
                if parts.is_empty() {
                    report.error(item.span, Problem::new("an empty list selects no node"));
                }
                match parts.iter().any(|part| matches!(part, Selector::List(_))) {
                    true => {
                        report.check(item.span, Err(Problem::new("a list of selectors cannot contain another list")))
                    }
                    false => Some(Selector::List(parts)),
                }
            }
            _ => {
                let example = report.examples.selector;
                report_wrong_type(
                    item,
                    &format!("expected a selector such as \"{example}\", or a list of them"),
                    report,
                );
                None
            }
        }
    }
}

impl Read for Latency {
    const EXPECTED: &'static str = "{ p50 = \"1ms\", p99 = \"10ms\" }";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let mut table = Table::open(item, "a latency", report)?;
        let p50 = table.required::<Duration>("p50", report);
        let p99 = table.required::<Duration>("p99", report);
        let span = table.value_span("p99");
        table.finish(report);
        let latency = Latency { p50: p50?, p99: p99? };
        if latency.p99 < latency.p50 {
            report.error(span, Problem::new(format!("p99 ({}) is below p50 ({})", latency.p99, latency.p50)));
        }
        Some(latency)
    }
}

impl Read for BTreeMap<String, Vec<String>> {
    const EXPECTED: &'static str = "a table of lists of texts";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let table = Table::open(item, "this", report)?;
        let lists = table.all().iter().map(|entry| Some((entry.key.clone(), Vec::read(&entry.item, report)?)));
        let lists: Vec<Option<(String, Vec<String>)>> = lists.collect();
        lists.into_iter().collect()
    }
}

impl Read for OffsetTarget {
    const EXPECTED: &'static str = "\"earliest\", \"latest\" or an offset";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match (&item.node, item.text()) {
            (Node::Integer(offset @ 0..), _) => Some(OffsetTarget::Offset(*offset)),
            (_, Some("earliest")) => Some(OffsetTarget::Earliest),
            (_, Some("latest")) => Some(OffsetTarget::Latest),
            _ => {
                let help = "to go back by a number of records or by a time, write by = -100 or by = \"5m\"";
                report.error(item.span, Problem::with_help(format!("expected {}", Self::EXPECTED), help));
                None
            }
        }
    }
}

impl Read for OffsetShift {
    const EXPECTED: &'static str = "a number of records, or a duration";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match item.node {
            Node::Integer(count) => Some(OffsetShift::Records(count)),
            _ => Duration::read(item, report).map(OffsetShift::Age),
        }
    }
}

impl Read for BTreeMap<String, String> {
    const EXPECTED: &'static str = "a table of texts";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let table = Table::open(item, "this", report)?;
        let texts = table.all().iter().map(|entry| Some((entry.key.clone(), String::read(&entry.item, report)?)));
        let texts: Vec<Option<(String, String)>> = texts.collect();
        texts.into_iter().collect()
    }
}

impl Read for Loops {
    const EXPECTED: &'static str = "a table of durations";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let mut loops = Loops::new();
        for entry in Table::open(item, "this", report)?.all() {
            let address = entry.key.strip_prefix("0x").and_then(|digits| u64::from_str_radix(digits, 16).ok());
            let help = "copy `loops` from the plan.toml of a run";
            let problem = || Problem::with_help(format!("`{}` is not an address such as 0x49a1c0", entry.key), help);
            loops.insert(report.check(entry.span, address.ok_or_else(problem))?, Duration::read(&entry.item, report)?);
        }
        if loops.len() > Program::MAX_LOOPS {
            report.error(item.span, Problem::new(format!("a program can have at most {} loops", Program::MAX_LOOPS)));
        }
        Some(loops)
    }
}

pub(crate) fn one_of<T: Copy>(item: &Item, kind: &str, names: &[(&str, T)], report: &mut Report) -> Option<T> {
    let text = String::read(item, report)?;
    let found = names.iter().find(|(name, _)| *name == text).map(|(_, value)| *value);
    report.check(item.span, found.ok_or_else(|| unknown(kind, &text, names.iter().map(|(name, _)| *name))))
}

/// Implements [`Read`] for enums whose values are words.
macro_rules! read_choices {
    ($($type:ty),*) => {$(
        impl Read for $type {
            const EXPECTED: &'static str = String::EXPECTED;
            fn read(item: &Item, report: &mut Report) -> Option<Self> {
                one_of(item, "value", &Self::choices(), report)
            }

            fn read_within(item: &Item, key: &str, _: Limit, report: &mut Report) -> Option<Self> {
                one_of(item, &format!("value for `{key}`"), &Self::choices(), report)
            }
        }
    )*};
}

read_choices!(Ack, CommitOffset, ExchangeType, Learning, Per, QueueType, Times);

impl Read for Commit {
    const EXPECTED: &'static str = String::EXPECTED;
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        one_of(item, "commit mode", &Commit::choices(), report)
    }
}

impl Read for Failures {
    const EXPECTED: &'static str = "a share such as \"5%\", or a list of message numbers such as [17, 40]";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let failures = match &item.node {
            Node::Text(_) => Failures::Share(Ratio::read(item, report)?),
            Node::Array(_) => Failures::Messages(Vec::read(item, report)?),
            _ => {
                report_wrong_type(item, &format!("expected {}", Self::EXPECTED), report);
                return None;
            }
        };
        let is_empty = failures == Failures::Share(Ratio(0)) || failures == Failures::Messages(Vec::new());
        Some(if is_empty { Failures::Never } else { failures })
    }
}
