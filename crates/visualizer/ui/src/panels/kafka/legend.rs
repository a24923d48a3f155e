//! The legend's rows for Kafka.

use crate::panels::legend::Section;
use crate::theme::Tokens;

pub(super) fn logs(tokens: &Tokens) -> Section {
    let rows = vec![
        ("\u{25a0} \u{25a1}", tokens.broker(1), "a record, coloured by the leader that took it; hollow: not committed"),
        ("\u{25b2}", tokens.text, "the high watermark; the bar after the last record is the end offset"),
        ("\u{2260}", tokens.violation_text, "framed: differs from the leader; skull: acknowledged, and lost"),
        ("///", tokens.absent, "below a row: records that were truncated"),
        ("flag", tokens.text, "a consumer has processed up to here; hollow: its next poll"),
        ("commit", tokens.muted, "rounded: the marker that commits a transaction"),
        ("abort", tokens.waiting, "rounded: the marker that aborts one; a solid red bar on the timeline"),
        ("aborted", tokens.waiting, "a record of an aborted transaction, which read_committed skips"),
    ];
    ("Replica logs and transactions", rows)
}
