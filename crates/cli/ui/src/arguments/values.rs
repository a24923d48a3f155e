//! Parses argument values: seeds, shards and times.

use std::ops::Range;
use std::time::Duration;

/// Parses a seed. Seeds are below 2^53, so that JSON represents them exactly.
pub fn seed(text: &str) -> Result<u64, String> {
    let seed: u64 = text.parse().map_err(|_| format!("invalid seed `{text}`: expected a number from 0 to 2^53"))?;
    if seed < plan::SEED_LIMIT { Ok(seed) } else { Err(format!("invalid seed {seed}: expected a number below 2^53")) }
}

/// Parses a range of seeds: `N` for the first N, `A..B` without B, `A..=B` or `A-B` with it.
pub fn seeds(text: &str) -> Result<Range<u64>, String> {
    let forms = "write a count such as 100 (0 to 99), A..B (excludes B), or A..=B or A-B (includes B)";
    let number = |part: &str| match part.trim() {
        digits if !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()) => seed(digits),
        _ => Err(format!("invalid seed range `{text}`; {forms}")),
    };
    let range = match (text.split_once("..=").or_else(|| text.split_once('-')), text.split_once("..")) {
        (Some((first, last)), _) => number(first)?..number(last)? + 1,
        (None, Some((from, to))) => number(from)?..number(to)?,
        (None, None) => 0..number(text)?,
    };
    if range.is_empty() { Err(format!("seed range `{text}` is empty; {forms}")) } else { Ok(range) }
}

/// Parses a shard `I/N`, where I counts from 0.
pub fn shard(text: &str) -> Result<(usize, usize), String> {
    let parts =
        text.split_once('/').and_then(|(shard_index, count)| Some((shard_index.parse().ok()?, count.parse().ok()?)));
    let (shard_index, count) = parts.ok_or_else(|| format!("invalid shard `{text}`: expected I/N, such as 0/4"))?;
    if shard_index < count {
        Ok((shard_index, count))
    } else {
        Err(format!(
            "invalid shard `{text}`: shards are numbered from 0, so the last is {}/{count}",
            count.saturating_sub(1)
        ))
    }
}

/// Parses a duration of wall time.
pub fn duration(text: &str) -> Result<Duration, String> {
    time(text).map(Duration::from_nanos)
}

/// Validates a time and returns it unparsed.
pub fn validated_time(text: &str) -> Result<String, String> {
    time(text).map(|_| text.to_owned())
}

/// Parses a time in the syntax of scenarios, such as `12.5s`, `300ms` or `1h`, into nanoseconds.
pub fn time(text: &str) -> Result<u64, String> {
    let time = plan::Duration::parse(text).map(plan::Duration::nanos);
    time.map_err(|_| format!("invalid time `{text}`: expected a number with a unit, such as 12.5s, 300ms, 10m or 1h"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_are_a_count_or_a_range_and_never_empty() {
        for (text, range) in [("0..20", 0..20), ("100", 0..100), ("1-10", 1..11), ("1..=10", 1..11), ("7-7", 7..8)] {
            assert_eq!(seeds(text), Ok(range), "{text}");
        }
        for invalid in
            ["0", "", "-5", "5-", "6-5", "1-2-3", "1..-3", "..5", "5..5", "6..5", "a..b", "0..9007199254740993"]
        {
            assert!(seeds(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn times_need_a_unit() {
        assert_eq!(time("12.5s").unwrap(), 12_500_000_000);
        assert_eq!(time("300ms").unwrap(), 300_000_000);
        assert_eq!(duration("1h").unwrap(), Duration::from_secs(3_600));
        assert_eq!(time("14.900400123s").unwrap(), 14_900_400_123, "to the nanosecond");
        for invalid in ["12", "s", "-1s", "1 parsec", "NaNs"] {
            assert!(time(invalid).is_err(), "{invalid}");
        }
    }
}
