//! Indexes the kinds, counts and severities of events for fast range queries.
//!
//! Counts are prefix sums per block of events, so an exact count for any range costs two look-ups and two partial
//! blocks. The worst severity comes from a pyramid of maxima over the blocks, so a violation stays visible at any zoom.

use std::mem::{Discriminant, discriminant};
use std::ops::Range;

use trace::{Event, EventKind};

use super::facts::{Class, Severity, classify};

/// The number of events per block.
pub const BLOCK: usize = 256;

/// The index of kinds, counts and severities.
#[derive(Default)]
pub struct Index {
    /// The kind of each event, as an index into `seen_kinds`.
    kinds: Vec<u8>,
    /// In order of first appearance. Frequent kinds come early, so a linear search is cheap.
    seen_kinds: Vec<(Discriminant<EventKind>, &'static str)>,
    /// Class and severity of each event: `class | severity << 4`.
    tags: Vec<u8>,
    /// Counts by class before each block.
    totals: Vec<[u32; Class::COUNT]>,
    running_totals: [u32; Class::COUNT],
    /// Level 0 has the worst severity of each block, level 1 of each pair of blocks, and so on.
    worst: Vec<Vec<u8>>,
    /// The time of each event.
    times: Vec<u64>,
    /// The time of each block's first event. Unlike `times`, this fits into the CPU cache.
    block_start_times: Vec<u64>,
}

impl Index {
    /// Indexes the next event.
    pub fn push(&mut self, event: &Event) {
        let index = self.tags.len();
        if index.is_multiple_of(BLOCK) {
            self.totals.push(self.running_totals);
            self.block_start_times.push(event.at);
        }
        self.times.push(event.at);
        let (class, severity) = classify(&event.kind);
        self.running_totals[class.index()] += 1;
        self.tags.push(class as u8 | (severity as u8) << 4);
        let kind_discriminant = discriminant(&event.kind);
        let kind = self.seen_kinds.iter().position(|(known, _)| *known == kind_discriminant).unwrap_or_else(|| {
            self.seen_kinds.push((kind_discriminant, event.kind.name()));
            self.seen_kinds.len() - 1
        });
        self.kinds.push(u8::try_from(kind).expect("more than 256 event kinds"));
        self.raise_worst_severity(index / BLOCK, severity as u8);
    }

    fn raise_worst_severity(&mut self, block: usize, severity: u8) {
        let mut level = 0;
        loop {
            if self.worst.len() == level {
                // A new top level starts with the maximum of the level below.
                let below = level.checked_sub(1).map(|below| &self.worst[below]);
                let first = below.and_then(|below| below.iter().max().copied()).unwrap_or(0);
                self.worst.push(vec![first]);
            }
            let cells = &mut self.worst[level];
            let cell = block >> level;
            if cells.len() <= cell {
                cells.resize(cell + 1, 0);
            }
            cells[cell] = cells[cell].max(severity);
            if cells.len() == 1 {
                return;
            }
            level += 1;
        }
    }

    /// The class of an event.
    pub fn class(&self, index: usize) -> Class {
        Class::ALL[usize::from(self.tags.get(index).copied().unwrap_or(0) & 15)]
    }

    /// The severity of an event.
    pub fn severity(&self, index: usize) -> Severity {
        Severity::ALL[usize::from(self.tags.get(index).copied().unwrap_or(0) >> 4)]
    }

    /// The kind of each event, as an index into [`Index::kind_names`].
    pub fn kinds(&self) -> &[u8] {
        &self.kinds
    }

    /// The names of the kinds that occur.
    pub fn kind_names(&self) -> impl Iterator<Item = &'static str> {
        self.seen_kinds.iter().map(|(_, name)| *name)
    }

    fn counts_before(&self, index: usize) -> [u32; Class::COUNT] {
        let index = index.min(self.tags.len());
        let Some(counts) = self.totals.get(index / BLOCK) else { return self.running_totals };
        let mut counts = *counts;
        for tag in &self.tags[index / BLOCK * BLOCK..index] {
            counts[usize::from(tag & 15)] += 1;
        }
        counts
    }

    /// The exact number of events of each class in a range.
    pub fn counts(&self, range: Range<usize>) -> [u32; Class::COUNT] {
        let (mut counts, before) = (self.counts_before(range.end.max(range.start)), self.counts_before(range.start));
        counts.iter_mut().zip(before).for_each(|(count, before)| *count -= before);
        counts
    }

    /// The counts of adjacent ranges; `bounds` ascend, and range n is `bounds[n]..bounds[n + 1]`.
    pub fn counts_between(&self, bounds: &[usize]) -> Vec<[u32; Class::COUNT]> {
        let before: Vec<[u32; Class::COUNT]> = bounds.iter().map(|bound| self.counts_before(*bound)).collect();
        before
            .windows(2)
            .map(|pair| std::array::from_fn(|class| pair[1][class].saturating_sub(pair[0][class])))
            .collect()
    }

    fn worst_of_tags(&self, range: Range<usize>) -> u8 {
        self.tags[range].iter().map(|tag| tag >> 4).max().unwrap_or(0)
    }

    /// The worst severity in a range.
    pub fn worst(&self, range: Range<usize>) -> Severity {
        let (from, to) = (range.start, range.end.min(self.tags.len()));
        if from >= to {
            return Severity::Trace;
        }
        let (mut low, mut high) = (from.div_ceil(BLOCK), to / BLOCK);
        if low >= high {
            return Severity::ALL[usize::from(self.worst_of_tags(from..to))];
        }
        let edges = self.worst_of_tags(from..low * BLOCK).max(self.worst_of_tags(high * BLOCK..to));
        let mut worst = edges;
        for level in &self.worst {
            if low >= high {
                break;
            }
            if low % 2 == 1 {
                worst = worst.max(level[low]);
                low += 1;
            }
            if high % 2 == 1 {
                high -= 1;
                worst = worst.max(level[high]);
            }
            low /= 2;
            high /= 2;
        }
        Severity::ALL[usize::from(worst)]
    }

    /// The first event in a range that is at least this severe.
    pub fn first_of(&self, range: Range<usize>, min_severity: Severity) -> Option<usize> {
        let mut index = range.start;
        let end = range.end.min(self.tags.len());
        while index < end {
            let block_end = (index / BLOCK + 1) * BLOCK;
            if self.worst[0][index / BLOCK] >= min_severity as u8 {
                let tags = &self.tags[index..block_end.min(end)];
                if let Some(found) = tags.iter().position(|tag| tag >> 4 >= min_severity as u8) {
                    return Some(index + found);
                }
            }
            index = block_end;
        }
        None
    }

    /// The last event in a range that is at least this severe.
    pub fn last_of(&self, range: Range<usize>, min_severity: Severity) -> Option<usize> {
        let mut end = range.end.min(self.tags.len());
        while end > range.start {
            let block = (end - 1) / BLOCK;
            let start = (block * BLOCK).max(range.start);
            if self.worst[0][block] >= min_severity as u8 {
                let tags = &self.tags[start..end];
                if let Some(found) = tags.iter().rposition(|tag| tag >> 4 >= min_severity as u8) {
                    return Some(start + found);
                }
            }
            end = start;
        }
        None
    }

    /// The index of the first event after `time` (ns). `events` must be the indexed events.
    pub fn first_after(&self, events: &[Event], time: u64) -> usize {
        assert_eq!(events.len(), self.times.len(), "`events` differs from the indexed events");
        let block = self.block_start_times.partition_point(|first| *first <= time);
        let Some(start) = block.checked_sub(1).map(|block| block * BLOCK) else { return 0 };
        let end = (start + BLOCK).min(self.times.len());
        start + self.times[start..end].partition_point(|at| *at <= time)
    }

    /// The time of an event in ns, or of the last event if `index` is out of range.
    pub fn at(&self, index: usize) -> u64 {
        self.times.get(index).or(self.times.last()).copied().unwrap_or(0)
    }
}
