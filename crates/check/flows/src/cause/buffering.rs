//! Recognises a program that buffers its output, and so loses the lines of finished inputs when it is killed.

use std::collections::BTreeMap;

use crate::item::{Location, Progress};
use crate::matching::Comparison;

/// Facts that are printed together are taken to be buffered if their commits are this far apart, in nanoseconds.
const BUFFERING_DELAY: u64 = 1_000_000_000;

/// Whether the service printed several facts at one instant, for inputs that it had finished seconds apart.
pub fn has_buffered_facts(comparison: &Comparison<'_>) -> bool {
    let mut first_commits = BTreeMap::new();
    for group in comparison.groups.values() {
        let ([input], [output]) = (&group.inputs[..], &group.outputs[..]) else { continue };
        let Progress::Done(commit) = input.progress else { continue };
        let Location::Fact(node) = output.location else { continue };
        let printed = output.stored.at;
        let first_commit = *first_commits.entry((node, printed)).or_insert(commit.at);
        if commit.at.max(first_commit) <= printed && commit.at.abs_diff(first_commit) >= BUFFERING_DELAY {
            return true;
        }
    }
    false
}
