//! Lays out the timeline lanes of transactions, one per `transactional.id`.

use trace::Name;

use crate::layout::{Span, View};
use crate::model::{Model, Transaction};

/// Adjacent committed transactions narrower than this many points are merged into one block.
const MERGE_WIDTH: f32 = 3.0;

/// One transaction, or several narrow committed ones.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct TransactionBlock {
    /// The position on the timeline, and the duration.
    pub span: Span,
    /// Whether the transaction committed. `None` while that is undecided.
    pub committed: Option<bool>,
    /// The number of transactions in the block.
    pub count: usize,
}

impl TransactionBlock {
    /// Describes the outcome, such as `aborted after 1.5 s`.
    pub fn label(&self) -> String {
        let seconds = self.span.lasted as f64 / 1e9;
        match (self.committed, self.count) {
            (Some(true), 1) => format!("committed after {seconds:.1} s"),
            (Some(true), count) => format!("{count} committed"),
            (Some(false), _) => format!("aborted after {seconds:.1} s"),
            (None, _) => format!("open for {seconds:.1} s"),
        }
    }
}

/// The transactions of one producer.
#[derive(Clone, PartialEq, Debug)]
pub struct TransactionLane {
    /// The producer's `transactional.id`.
    pub id: Name,
    /// The visible transactions.
    pub blocks: Vec<TransactionBlock>,
}

/// Lays out the lanes of all transactional producers, sorted by id.
pub fn transaction_lanes(model: &Model, view: &View) -> Vec<TransactionLane> {
    let range = view.range(model);
    let lane = |(id, all): (&Name, &Vec<Transaction>)| {
        let mut blocks: Vec<TransactionBlock> = Vec::new();
        // A producer's transactions do not overlap, so their ends are sorted too.
        let first = all.partition_point(|transaction| transaction.to.is_some_and(|to| to < range.start));
        for transaction in all[first..].iter().take_while(|transaction| transaction.from < range.end) {
            let Some(span) = Span::of(model, view, transaction.from, transaction.to) else { continue };
            let is_mergeable = span.width < MERGE_WIDTH && transaction.committed == Some(true);
            match blocks.last_mut() {
                Some(last)
                    if is_mergeable
                        && last.committed == Some(true)
                        && (last.count > 1 || last.span.width < MERGE_WIDTH)
                        && span.x - (last.span.x + last.span.width) < MERGE_WIDTH =>
                {
                    last.span.width = span.x + span.width - last.span.x;
                    last.span.lasted += span.lasted;
                    last.count += 1;
                }
                _ => blocks.push(TransactionBlock { span, committed: transaction.committed, count: 1 }),
            }
        }
        TransactionLane { id: *id, blocks }
    };
    model.transactions().all.iter().map(lane).collect()
}
