//! Finds the queues of one client, so that no check of a client scans all queues.

use judge::service_of;
use state::Table;
use trace::Name;

use crate::ledger::Ledger;

/// The queues that exist at one instant, by their clients.
#[derive(Default)]
pub(super) struct UsedQueues {
    /// By the consumer's service. A subscription of a topic belongs to one node.
    of_services: Table<Name, Vec<Name>>,
    subscriptions: Table<Name, Vec<Name>>,
    of_publishers: Table<Name, Vec<Name>>,
    /// The plan does not say which messages reach a queue that a program has declared.
    unplanned: Vec<Name>,
}

impl UsedQueues {
    pub fn new(ledger: &Ledger) -> UsedQueues {
        let (context, mut used) = (&ledger.context, UsedQueues::default());
        for (&name, queue) in &ledger.state.queueing.queues {
            if let Some(subscription) = context.topic_subscription(name) {
                used.subscriptions.entry(Name::new(&subscription.node)).or_default().push(name);
            } else {
                for service in context.consumers_of(name) {
                    used.of_services.entry(*service).or_default().push(name);
                }
            }
            for publisher in queue.blocked.keys() {
                used.of_publishers.entry(*publisher).or_default().push(name);
            }
            if context.queue(name).is_none() {
                used.unplanned.push(name);
            }
        }
        used
    }

    pub fn consumed_by(&self, client: Name) -> impl Iterator<Item = Name> {
        let of_service = self.of_services.get(&Name::new(service_of(client)));
        of_service.into_iter().chain(self.subscriptions.get(&client)).flatten().copied()
    }

    /// The queues that the client's messages may reach.
    pub fn published_to_by(&self, client: Name) -> impl Iterator<Item = Name> {
        self.of_publishers.get(&client).into_iter().flatten().chain(&self.unplanned).copied()
    }
}
