//! Decides when a result counts things, and no longer lists them.

/// The most partitions, queues or services that are listed in full. A cluster with no more partitions is small.
pub const MAX_LISTED: usize = 12;
/// The number of names that are still listed when there are more than [`MAX_LISTED`].
pub const LISTED_WHEN_TRUNCATED: usize = 4;
/// The most lines that say the same of different topics, groups or clients.
pub const MAX_ALIKE: usize = 6;

/// Replaces more than [`MAX_ALIKE`] items with one key by the result of `fold`, in the position of the first.
pub fn fold_alike<K: Ord, T>(items: impl IntoIterator<Item = (K, T)>, fold: impl Fn(Vec<T>) -> T) -> Vec<T> {
    let mut groups = std::collections::BTreeMap::<K, Vec<(usize, T)>>::new();
    for (position, (key, item)) in items.into_iter().enumerate() {
        groups.entry(key).or_default().push((position, item));
    }
    let mut kept = Vec::new();
    for group in groups.into_values() {
        if group.len() <= MAX_ALIKE {
            kept.extend(group);
        } else {
            kept.push((group[0].0, fold(group.into_iter().map(|(_, item)| item).collect())));
        }
    }
    sorted::sort_by_key(&mut kept, |(position, _)| *position);
    kept.into_iter().map(|(_, item)| item).collect()
}

/// The first of `count` similar lines, with the number of the others.
pub fn and_more(first: &str, count: usize) -> String {
    format!("{first} (and {} more like it)", count - 1)
}

/// Applies [`fold_alike`] to lines of text, and keeps the first as an example.
pub fn fold_texts<K: Ord>(lines: impl IntoIterator<Item = (K, String)>) -> Vec<String> {
    fold_alike(lines, |alike| and_more(&alike[0], alike.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seven_lines_with_one_key_become_one_and_six_keep_their_order() {
        let lines = |count: usize| fold_texts((0..count).map(|number| (number % 2, number.to_string())));
        assert_eq!(lines(12), Vec::from_iter((0..12).map(|number| number.to_string())));
        assert_eq!(lines(13), ["0 (and 6 more like it)", "1", "3", "5", "7", "9", "11"]);
    }
}
