//! Writes counts, lists and times for people.

use deployment::kafka::Topic;
pub(super) use strings::counted as count;

/// "a, b and c", or "a, b, c and 7 more".
pub(super) fn list(names: &[impl AsRef<str>]) -> String {
    const SHOWN: usize = 3;
    let names: Vec<&str> = names.iter().map(AsRef::as_ref).collect();
    match names.as_slice() {
        [] => String::new(),
        [only] => (*only).to_owned(),
        [first @ .., last] if first.len() <= SHOWN => format!("{} and {last}", first.join(", ")),
        _ => format!("{} and {} more", names[..SHOWN].join(", "), names.len() - SHOWN),
    }
}

/// The names of topics as a [`list`].
pub(super) fn names(topics: &[&Topic]) -> String {
    list(&topics.iter().map(|topic| &topic.name).collect::<Vec<_>>())
}

/// A time in the largest unit that divides it, such as "7 days" or "90 s". A negative time is "no limit".
pub(super) fn duration(millis: i64) -> String {
    const MINUTE: i64 = 60_000;
    const HOUR: i64 = 60 * MINUTE;
    const DAY: i64 = 24 * HOUR;
    match millis {
        ..0 => "no limit".to_owned(),
        DAY.. if millis % DAY == 0 => count(millis / DAY, "day"),
        HOUR.. if millis % HOUR == 0 => count(millis / HOUR, "hour"),
        120_000.. if millis % MINUTE == 0 => format!("{} min", millis / MINUTE),
        1000.. if millis % 1000 == 0 => format!("{} s", millis / 1000),
        _ => format!("{millis} ms"),
    }
}
