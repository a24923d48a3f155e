//! The state of a run at one instant, on which selectors and conditions are evaluated.

use scenario::Plan;
use state::ClusterState;

use crate::history::ConditionHistory;

/// The input for evaluating selectors and conditions.
pub struct View<'a> {
    pub plan: &'a Plan,
    pub state: &'a ClusterState,
    pub history: &'a ConditionHistory,
    /// The current time in nanoseconds. The last event may be older.
    pub now: u64,
}
