//! Locates a part of a scenario in its file or in a flag.

use std::ops;

/// A byte range in the file (source 0), in a `--set` flag (source 1 and up), or in a source that has a constant here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Span {
    pub(crate) source: usize,
    pub(crate) start: usize,
    pub(crate) end: usize,
}

impl Span {
    /// The source of the tables that `cluster.from` gives.
    pub(crate) const DEPLOYMENT: usize = usize::MAX - 1;
    /// The source of the changes of a built-in variant.
    pub(crate) const BUILT_IN: usize = usize::MAX - 2;

    pub(crate) fn new(source: usize, range: ops::Range<usize>) -> Self {
        Span { source, start: range.start, end: range.end }
    }

    /// The span from the start of `self` to the end of `other`.
    pub(crate) fn to(self, other: Span) -> Span {
        if self.source == other.source { Span { end: other.end.max(self.end), ..self } } else { other }
    }
}
