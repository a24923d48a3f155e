//! The thresholds that have no setting, and that buggify marks lower so that a short run passes them.

use host::Host;

/// The thresholds of one process.
pub struct Thresholds {
    /// The messages after which a classic queue grants new credit: the second number of `credit_flow_default_credit`.
    pub credit_batch: u64,
    /// The size below which the file of a classic queue or a mirror is not worth compacting, in bytes.
    pub min_compaction_bytes: u64,
}

impl Thresholds {
    pub fn new(host: &Host) -> Thresholds {
        let threshold = |mark, default, lowered| host.buggify_threshold(mark, default, lowered, host.started());
        Thresholds {
            credit_batch: threshold("thresholds/credit", 200, 1..9),
            min_compaction_bytes: threshold("thresholds/queue-compaction", 1 << 20, 1 << 10..16 << 10),
        }
    }
}
