//! Formats times, counts and lists of brokers.

use trace::BrokerList;

/// Formats a time in ns as `odradek run` does, rounded to the nearest millisecond: `12.000s`.
pub fn format_time(ns: u64) -> String {
    format!("{:.3}s", ns as f64 / 1e9)
}

/// Formats a count with thousands separators.
pub fn grouped(count: u64) -> String {
    let digits = count.to_string();
    let mut text = String::new();
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats a count with a noun whose plural ends in `s`: `1 generation`, `1,200 times`.
pub fn counted(count: u64, noun: &str) -> String {
    strings::counted(grouped(count), noun)
}

/// Names the first item, and counts the others: `orders and 39 more`.
pub fn first_and_more(items: &[impl AsRef<str>]) -> String {
    match items {
        [] => String::new(),
        [only] => only.as_ref().to_owned(),
        [first, others @ ..] => format!("{} and {} more", first.as_ref(), grouped(others.len() as u64)),
    }
}

/// Lists broker ids in ascending order: `1, 3`, or `none`.
pub fn broker_ids(brokers: BrokerList) -> String {
    let ids: Vec<String> = brokers.sorted().iter().map(|id| id.to_string()).collect();
    if ids.is_empty() { "none".to_owned() } else { ids.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_rounded_and_counts_are_grouped() {
        assert_eq!([22_072_956_097, 999_999_999].map(format_time), ["22.073s", "1.000s"]);
        assert_eq!([1, 1_200].map(|count| counted(count, "time")), ["1 time", "1,200 times"]);
    }
}
