//! The state of a run at one instant, on which selectors and conditions are evaluated.

use scenario::Plan;
use state::ClusterState;

use crate::past::Past;

/// Answers selectors and conditions from the folded state.
pub struct View<'a> {
    /// The plan.
    pub plan: &'a Plan,
    /// The state now.
    pub state: &'a ClusterState,
    /// What happened so far.
    pub past: &'a Past,
    /// The time now, ns: the last event may be older.
    pub now: u64,
}
