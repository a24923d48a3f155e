//! Supplies the control API with the roles of ActiveMQ's brokers, and with its errors for faults.

use judge::ClusterJudge;
use plan::{FaultType, Selector, System};
use state::ClusterState;

use crate::Node;
use crate::control::ClusterRules;
use crate::control::api::{SharedStoreState, StateResponse};
use crate::control::losses::LossCheck;
use crate::queue::control::{new_judge, queue_states};
use crate::queue::losses::QueueLosses;

pub(super) struct ActiveMqRules;

impl ClusterRules for ActiveMqRules {
    fn new_judge(&self, _: &[Node]) -> Box<dyn ClusterJudge> {
        new_judge(System::ActiveMq)
    }

    fn new_loss_check(&self) -> Box<dyn LossCheck> {
        Box::<QueueLosses>::default()
    }

    fn check_fault(&self, fault_type: FaultType, to: Option<&[Node]>) -> Result<(), String> {
        if fault_type == FaultType::Partition && to.is_none() {
            return Err("to: the other side is missing, such as `store`; `isolate` cuts a node off from all".into());
        }
        Ok(())
    }

    fn explain_empty_selection(&self, selector: &Selector) -> Option<&'static str> {
        matches!(selector, Selector::Primary | Selector::QueueLeader(_))
            .then_some("there is no primary now; `odradek state` shows when there is one again")
    }

    fn is_in_sync(&self, cluster: &ClusterState, _: &[Node]) -> bool {
        cluster.is_store_in_sync()
    }

    fn add_state(&self, cluster: &ClusterState, response: &mut StateResponse) {
        response.queueing = Some(queue_states(cluster));
        response.shared_store = Some(SharedStoreState {
            primary: cluster.primary().map(|node| node.to_string()),
            standbys: cluster.standbys().iter().map(|node| node.to_string()).collect(),
            lock_holder: cluster.queueing.store.lock_holder.map(|node| node.to_string()),
        });
    }
}
