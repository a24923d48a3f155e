//! The interface between the control API and one kind of broker.

use judge::ClusterJudge;
use plan::{FaultType, Selector};
use state::ClusterState;
use trace::Event;

use super::api::StateResponse;
use super::losses::LossCheck;
use crate::Node;

/// Judges a served cluster of one kind of broker, and decides when the cluster has recovered.
pub(crate) trait ClusterRules: Send {
    /// Creates a judge with the oracles that need no client events. Clients are other programs, which record none.
    fn new_judge(&self, nodes: &[Node]) -> Box<dyn ClusterJudge>;

    /// Creates the check for lost records.
    fn new_loss_check(&self) -> Box<dyn LossCheck>;

    /// Follows the cluster's events.
    fn observe(&mut self, _events: &[Event]) {}

    /// Called when a node has been started again at the end of a fault.
    fn on_restart(&mut self, _node: Node) {}

    /// Refuses a fault that is ambiguous in this kind of cluster. `to` is the other side of a link fault.
    fn check_fault(&self, _fault_type: FaultType, _to: Option<&[Node]>) -> Result<(), String> {
        Ok(())
    }

    /// The reason why a valid selector matches no node now, if there is a better one than the general message.
    fn explain_empty_selection(&self, _selector: &Selector) -> Option<&'static str> {
        None
    }

    /// Whether everything has a leader, and all copies have caught up.
    fn is_in_sync(&self, cluster: &ClusterState, nodes: &[Node]) -> bool;

    /// Adds the fields of `GET /v1/state` that only this kind of broker has.
    fn add_state(&self, _cluster: &ClusterState, _response: &mut StateResponse) {}
}
