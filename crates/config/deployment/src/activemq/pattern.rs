//! Matches the names of destinations, in which `*` stands for one segment and `>` for all that follow.

/// Whether `pattern` covers every destination that `name` stands for.
pub(crate) fn matches(pattern: &str, name: &str) -> bool {
    let mut segments = name.split('.');
    for expected in pattern.split('.') {
        if expected == ">" {
            return true;
        }
        if !segments.next().is_some_and(|it| it == expected || expected == "*" && it != ">") {
            return false;
        }
    }
    segments.next().is_none()
}

/// The pattern that applies, among those that match a name. As in ActiveMQ's `DestinationMap`, a pattern precedes each
/// one that covers it, and other patterns are in alphabetical order.
pub(super) fn closest<T>(matching: impl Iterator<Item = T>, pattern: impl Fn(&T) -> &str) -> Option<T> {
    matching.reduce(|best, other| {
        let (old, new) = (pattern(&best), pattern(&other));
        let is_closer = !matches(new, old) && (matches(old, new) || new < old);
        if is_closer { other } else { best }
    })
}
