//! Finds a program that prints the same error again and again while simulated time hardly advances.

use std::collections::BTreeMap;

/// The number of equal error lines within [`WINDOW_NS`] that are a loop.
pub const REPEATS: u32 = 500;
const WINDOW_NS: u64 = 1_000_000_000;
/// Limits the memory for a program that prints many different errors.
const MAX_DISTINCT_LINES: usize = 1000;

/// The error lines of one node in the current window.
#[derive(Default)]
pub struct Repeats {
    window_start: u64,
    counts: BTreeMap<String, u32>,
}

impl Repeats {
    /// Counts a line that was printed at `now`, in nanoseconds. Returns its text if this repeat makes it a loop.
    pub fn add<'a>(&mut self, line: &'a str, now: u64) -> Option<&'a str> {
        let text = without_timestamp(line);
        let lower = text.to_ascii_lowercase();
        if line.starts_with(char::is_whitespace) || !["error", "exception", "fail"].iter().any(|it| lower.contains(it))
        {
            return None;
        }
        if now - self.window_start >= WINDOW_NS || self.counts.len() >= MAX_DISTINCT_LINES {
            *self = Repeats { window_start: now, counts: BTreeMap::new() };
        }
        let count = self.counts.entry(text.to_owned()).or_default();
        *count += 1;
        (*count == REPEATS).then_some(text)
    }
}

/// Removes the leading words that have a digit and a colon, or a date's separator. Numbers further on distinguish records.
fn without_timestamp(line: &str) -> &str {
    let is_time = |word: &str| {
        word.trim_start_matches('[').starts_with(|it: char| it.is_ascii_digit()) && word.contains([':', '-', '/'])
    };
    let length: usize = line.split_inclusive(' ').take_while(|word| is_time(word)).map(str::len).sum();
    &line[length..]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn first_loop(interval_ns: u64, line: fn(u64) -> String) -> Option<String> {
        let mut repeats = Repeats::default();
        (0..2000).find_map(|number| repeats.add(&line(number), number * interval_ns).map(str::to_owned))
    }

    #[test]
    fn equal_errors_in_quick_succession_are_a_loop_whatever_their_timestamps() {
        let line = |number| format!("2025-01-01 00:00:00,{number} ERROR cannot parse");
        assert_eq!(first_loop(1000, line).as_deref(), Some("ERROR cannot parse"));
    }

    #[test]
    fn slow_errors_different_errors_and_other_lines_are_no_loop() {
        assert_eq!(first_loop(10_000_000, |_| "ERROR cannot parse".into()), None);
        assert_eq!(first_loop(1000, |number| format!("ERROR cannot parse order {number}")), None);
        assert_eq!(first_loop(1000, |_| "polling".into()), None);
    }
}
