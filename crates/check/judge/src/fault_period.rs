//! The time for which a run had faults.

/// The time from the beginning of a run's first fault to the healing of its last.
#[derive(Clone, Copy)]
pub struct FaultPeriod {
    /// The beginning, in nanoseconds.
    pub began: u64,
    /// The end, in nanoseconds.
    pub healed: u64,
    /// Without faults, both times are the start of chaos.
    pub has_faults: bool,
}
