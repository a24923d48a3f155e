//! Finds the reason why ActiveMQ accepts no message.

use plan::Scope;

use super::{Diagnosis, Obstacle};
use crate::describe::activemq::limit_label;
use crate::fold::ClusterState;

impl ClusterState {
    /// The most serious reason why ActiveMQ cannot accept or deliver messages.
    pub fn obstacle_of_primary(&self) -> Option<Obstacle> {
        self.diagnose_primary().or_else(|| self.diagnose_flow_control()).map(Diagnosis::into_obstacle)
    }

    pub(super) fn diagnose_primary(&self) -> Option<Diagnosis> {
        let store = &self.queueing.store;
        let of_store = store.node.and_then(|node| {
            let (event, problem) = self.node_problem(node)?;
            Some(Diagnosis::new(event, format!("{node}, the shared store, {problem}")))
        });
        let Some(primary) = self.primary() else {
            let cause = of_store.unwrap_or_else(|| self.diagnose_takeover());
            return Some(Diagnosis { words: format!("there is no primary: {}", cause.words), ..cause });
        };
        if let Some((event, problem)) = self.node_problem(primary) {
            return Some(Diagnosis::new(event, format!("{primary}, the primary, {problem}")));
        }
        let of_lock = || Diagnosis::new(store.lock_event, format!("{primary}, the primary, has lost the store's lock"));
        of_store.or_else(|| (store.lock_holder != Some(primary)).then(of_lock))
    }

    pub(super) fn diagnose_flow_control(&self) -> Option<Diagnosis> {
        let primary = self.primary()?;
        let resource = *self.queueing.brokers.get(&primary)?.alarms.iter().next()?;
        let words = format!("{primary} blocks producers: it has reached {}", limit_label(resource));
        let diagnosis = Diagnosis::new(self.queueing.store.lock_event, words);
        let holder = self.describe_longest_queue();
        if resource.as_str() == "memory" {
            return Some(diagnosis.held_by(holder).decided_by(Scope::Broker, "memoryUsage.limit"));
        }
        // KahaDB deletes only whole files, so a higher limit only delays the stop.
        Some(diagnosis.held_by(holder.map(|holder| format!("{holder}, and one message keeps its whole journal file"))))
    }

    /// The reason why no broker has become the primary, although the store works.
    fn diagnose_takeover(&self) -> Diagnosis {
        let store = &self.queueing.store;
        let Some(holder) = store.lock_holder else {
            return match self.standbys().iter().any(|node| !self.nodes[node].paused) {
                true => Diagnosis::new(store.primary_event, "no standby has taken the store's lock yet".into()),
                false => Diagnosis::new(store.primary_event, "no standby runs".into()),
            };
        };
        match self.node_problem(holder) {
            Some((event, problem)) => {
                Diagnosis::new(event, format!("{holder} {problem}, and still holds the store's lock"))
            }
            None => {
                Diagnosis::new(store.lock_event, format!("{holder} holds the store's lock, and does not serve yet"))
            }
        }
    }
}
