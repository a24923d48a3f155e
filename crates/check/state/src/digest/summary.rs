//! Replaces many lines of a chapter by one that counts them. The terminal, snapshots and the app all show that line.

use super::timeline::is_same_burst;
use crate::lists::{and_more, fold_alike};
use crate::story::{Statement, StoryLine, Wait};

/// A statement with its time in nanoseconds.
type Line = (u64, Statement);

/// A kind of change of a `T`, with the words that follow a count of one, and any other count.
pub(super) type Counted<T> = (fn(&T) -> bool, &'static str, &'static str);

/// Counts the items that have each kind of change, as in `167 leaders move; 1 ISR shrinks`. `None` if all counts are zero.
pub(super) fn count<T>(items: &[T], kinds: &[Counted<T>]) -> Option<String> {
    let mut parts = Vec::new();
    for (applies, singular, plural) in kinds {
        match items.iter().filter(|item| applies(item)).count() {
            0 => {}
            1 => parts.push(format!("1 {singular}")),
            count => parts.push(format!("{count} {plural}")),
        }
    }
    if parts.is_empty() { None } else { Some(parts.join("; ")) }
}

/// The line with `text` that stands for `lines`, and that says until when they go on. `None` without lines.
pub(super) fn of_period(mut text: String, lines: Vec<Line>) -> Option<Line> {
    let times = || lines.iter().map(|(at, _)| *at);
    let (first, last) = (times().min()?, times().max()?);
    if !is_same_burst(first, last) {
        text += &format!(" (until {:.3}s)", last as f64 / 1e9);
    }
    Some(summary(text, lines))
}

/// Replaces many lines with one key by the first of them and their count.
pub(super) fn of_alike<K: Ord>(lines: impl IntoIterator<Item = (K, Line)>) -> Vec<Line> {
    fold_alike(lines, |mut alike| {
        sorted::sort_by_key(&mut alike, |(at, _)| *at);
        summary(and_more(&alike[0].1.text(), alike.len()), alike)
    })
}

/// The lines of incidents, each with its first time and its count. Those that differ only in their subject are alike.
pub(super) fn of_incidents(incidents: impl Iterator<Item = (Statement, (u64, u64))>, is_timed: bool) -> Vec<Line> {
    of_alike(incidents.map(|(mut statement, (at, count))| {
        let key = match &statement {
            Statement::ChangeOf { text, .. } => text.clone(),
            other => other.text(),
        };
        if is_timed && count > 1 {
            statement.add_repeats(&format!(" ({count} in all)"));
        }
        (key, (if is_timed { at } else { 0 }, statement))
    }))
}

/// The lines of waits. Many waits with one key are replaced by their count and the longest.
pub(super) fn of_waits<'a, K: Ord>(waits: impl Iterator<Item = (K, &'a Wait)>) -> Vec<Line> {
    let lines = waits.map(|(key, wait)| (key, (wait.seconds, (wait.at, wait.to_statement()))));
    let folded = fold_alike(lines, |mut alike| {
        sorted::sort_by_key(&mut alike, |(seconds, _)| std::cmp::Reverse(*seconds));
        let ((longest, (_, example)), (shortest, _)) = (&alike[0], &alike[alike.len() - 1]);
        let lengths = if shortest == longest { longest.to_string() } else { format!("{shortest} to {longest}") };
        let text = format!("{} waits of {lengths} s, such as: {example}", alike.len());
        let longest = *longest;
        let (_, statement) = summary(text, alike.into_iter().map(|(_, line)| line).collect());
        // The first waits may begin before their fault, so the line has the time of the middle one.
        (longest, (statement.details()[statement.details().len() / 2].at, statement))
    });
    folded.into_iter().map(|(_, line)| line).collect()
}

/// `lines` must not be empty.
fn summary(text: String, lines: Vec<Line>) -> Line {
    let mut details: Vec<StoryLine> = lines.into_iter().map(|(at, statement)| StoryLine::new(at, statement)).collect();
    sorted::sort_by_key(&mut details, |line| line.at);
    (details[0].at, Statement::Summary { text, details })
}
