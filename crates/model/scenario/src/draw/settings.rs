//! Draws the settings of `[chaos] vary` for a seed.

use plan::random::Stream;
use plan::settings::{self, Scope};
use plan::{Chaos, Duration, Kind, Range, Size};

/// A range or list of alternatives to draw from.
enum Choice {
    Numbers(Range),
    Durations(u64, u64),
    Sizes(u64, u64),
    Alternatives(Vec<String>),
}

fn parse(text: &str) -> Option<Choice> {
    if text.contains('|') {
        let alternatives: Vec<String> = text.split('|').map(|alternative| alternative.trim().to_string()).collect();
        return alternatives
            .iter()
            .all(|alternative| !alternative.is_empty())
            .then_some(Choice::Alternatives(alternatives));
    }
    if let Ok(range) = Range::parse(text) {
        return Some(Choice::Numbers(range));
    }
    let (low, high) = text.split_once("..")?;
    if let (Ok(low), Ok(high)) = (Duration::parse(low), Duration::parse(high)) {
        return (low <= high).then_some(Choice::Durations(low.nanos(), high.nanos()));
    }
    let (low, high) = (Size::parse(low).ok()?, Size::parse(high).ok()?);
    (low <= high).then_some(Choice::Sizes(low.0, high.0))
}

/// Returns `None` unless `text` is a valid range or list of alternatives.
pub(crate) fn check_range(text: &str) -> Option<()> {
    parse(text).map(|_| ())
}

fn toml_value(text: &str) -> String {
    match text.parse::<i64>().is_ok() || matches!(text, "true" | "false") {
        true => text.to_string(),
        false => toml::Value::String(text.to_string()).to_string(),
    }
}

/// `brokers` is short for `cluster.brokers`.
fn expand_path(path: &str) -> String {
    match path {
        "brokers" | "zookeepers" => format!("cluster.{path}"),
        _ => path.to_string(),
    }
}

/// Whether the path ends with the name of a setting in seconds. A client's `heartbeat` has such a name too.
fn takes_seconds(path: &str) -> bool {
    let name = path.rsplit('.').next().unwrap_or(path);
    settings::find_in_any(Scope::Cluster, name).is_some_and(|setting| setting.kind == Kind::Seconds)
}

fn build_overrides(chaos: &Chaos, mut choose: impl FnMut(&str, Choice) -> String) -> Vec<String> {
    let parsed = chaos.vary.iter().filter_map(|(name, range)| Some((name, parse(range)?)));
    parsed.map(|(name, choice)| format!("{}={}", expand_path(name), choose(name, choice))).collect()
}

/// The settings of a seed, as `--set` takes them.
pub(crate) fn draw_settings(chaos: &Chaos, seed: u64) -> Vec<String> {
    build_overrides(chaos, |name, choice| {
        let mut stream = Stream::new(seed, &format!("chaos/vary/{name}"));
        match choice {
            Choice::Numbers(range) if range.high - range.low < 16 => stream.between(range.low, range.high).to_string(),
            Choice::Numbers(range) => stream.log_uniform(range.low, range.high).to_string(),
            Choice::Durations(low, high) => {
                // Whole seconds or milliseconds, which settings need, unless an end of the range is finer.
                let unit = if takes_seconds(name) { 1_000_000_000 } else { 1_000_000 };
                let unit = if [low, high].iter().all(|end| end.is_multiple_of(unit)) { unit } else { 1 };
                format!("\"{}\"", Duration::from_nanos(stream.log_uniform(low / unit, high / unit) * unit))
            }
            Choice::Sizes(low, high) => format!("\"{}\"", Size(stream.log_uniform(low, high))),
            Choice::Alternatives(alternatives) => {
                toml_value(&alternatives[stream.below(alternatives.len() as u64) as usize])
            }
        }
    })
}

/// Two sets of overrides: all settings at their minimum, and all at their maximum.
pub(crate) fn extremes(chaos: &Chaos) -> Vec<Vec<String>> {
    if chaos.vary.is_empty() {
        return Vec::new();
    }
    let ends = [true, false].map(|low| {
        build_overrides(chaos, |_, choice| match choice {
            Choice::Numbers(range) => if low { range.low } else { range.high }.to_string(),
            Choice::Durations(min, max) => format!("\"{}\"", Duration::from_nanos(if low { min } else { max })),
            Choice::Sizes(min, max) => format!("\"{}\"", Size(if low { min } else { max })),
            Choice::Alternatives(alternatives) => {
                toml_value(if low { &alternatives[0] } else { &alternatives[alternatives.len() - 1] })
            }
        })
    });
    ends.into()
}
