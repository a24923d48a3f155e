//! Joins the simultaneous stalls of a client into one wait, and words it.

use plan::Plan;
use sorted::{Map, Set};
use trace::Name;

use super::{Key, SECOND, Stall, Work, settings};
use crate::lists::MAX_LISTED;
use crate::story::Wait;

/// The stalls that one line of the story has: those of a topic's partitions, and of a service's nodes.
pub(super) struct Line {
    pub longest: Stall,
    /// The length of each partition's longest stall, in nanoseconds.
    lengths: Map<i32, u64>,
}

/// Returns the lines, for each kind of work the longest first.
pub(super) fn group(mut stalls: Vec<Stall>) -> Vec<Line> {
    sorted::sort_by_key(&mut stalls, |stall| (stall.key.work, std::cmp::Reverse(stall.length())));
    let mut lines: Vec<Line> = Vec::new();
    for stall in stalls {
        let (partition, length) = (stall.key.partition, stall.length());
        let index = lines.iter().position(|line| line.covers(&stall)).unwrap_or_else(|| {
            lines.push(Line { longest: stall, lengths: Map::new() });
            lines.len() - 1
        });
        if let Some(partition) = partition {
            lines[index].lengths.entry(partition).or_insert(length);
        }
    }
    lines
}

impl Line {
    fn covers(&self, other: &Stall) -> bool {
        let (own, key) = (&self.longest.key, &other.key);
        let is_same_work = own.work == key.work || (own.work, key.work) == (Work::Read, Work::Hold);
        let is_same_work = key.work == Work::Connect || (is_same_work && own.target == key.target);
        own.subject == key.subject && is_same_work && self.longest.from < other.to && other.from < self.longest.to
    }

    /// `error` is the one with which brokers have refused the writes.
    pub fn to_wait(&self, plan: &Plan, error: Option<Name>) -> Wait {
        let stall = &self.longest;
        let mut seconds = whole_seconds(stall.length());
        let mut written = seconds.to_string();
        // The time between two samples is a large part of a short wait.
        if !stall.is_long()
            && let Some(end) = stall.end
        {
            seconds = (end - stall.from).div_ceil(SECOND);
            written = format!("{:.1}", (end - stall.from) as f64 / 1e9);
        }
        // Stalls are sampled, and that of a partition begins only with its next record.
        let tolerance = (stall.length() / 10).max(SECOND);
        let is_as_long = |length: u64| length + tolerance >= stall.length();
        let (mut equal, mut shorter, mut longest_of_shorter) = (Set::new(), Set::new(), 0);
        for (partition, length) in self.lengths.iter() {
            if is_as_long(*length) {
                equal.insert(*partition);
            } else {
                shorter.insert(*partition);
                longest_of_shorter = longest_of_shorter.max(*length);
            }
        }
        let target = describe_target(&stall.key, &equal);
        let mut effect = match stall.key.work {
            Work::Write | Work::Send => format!("waits {written} s to write to {target}"),
            Work::Read | Work::Process => format!("reads nothing from {target} for {seconds} s"),
            Work::Hold if stall.held > 1 => format!("holds up to {} messages of {target} for {seconds} s", stall.held),
            Work::Hold => format!("holds a message of {target} for {seconds} s"),
            Work::Connect => format!("has no connection for {seconds} s"),
            Work::Delete => format!("keeps expired records for {seconds} s"),
        };
        if !shorter.is_empty() {
            let others = describe_target(&stall.key, &shorter);
            effect += &format!(" ({others}: up to {} s)", whole_seconds(longest_of_shorter));
        }
        if let Some(error) = error {
            effect += &format!(", and gets {error}");
        }
        let cause = stall.causes.iter().rev().max_by_key(|cause| cause.duration).map(|cause| &cause.diagnosis);
        Wait {
            effect,
            partitions: equal.into_iter().collect(),
            cause: Some(cause.map_or("no event says why".to_owned(), |cause| cause.describe())),
            setting: cause.and_then(|cause| cause.setting).map(|setting| settings::look_up(plan, &stall.key, setting)),
            ..stall.key.to_wait(plan, stall.from, seconds)
        }
    }
}

/// A wait ends between its last sample and the next.
fn whole_seconds(length: u64) -> u64 {
    length / SECOND + 1
}

fn describe_target(key: &Key, partitions: &Set<i32>) -> String {
    let indexes: Vec<String> = partitions.iter().map(i32::to_string).collect();
    match indexes.len() {
        0 => key.target.to_string(),
        1..=MAX_LISTED => format!("{}/{}", key.target, indexes.join(",")),
        count => format!("{count} partitions of {}", key.target),
    }
}
