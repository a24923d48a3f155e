//! Finds the messages of one queue or one publisher, so that no check of a queue scans all messages.

use state::Table;
use trace::{EventId, Name};

use super::accounting::Account;
use super::ledger::Ledger;
use super::{MessageLife, QueueTally};

/// Positions in the ledger's messages and in the tally's accounts, each list in ascending order.
#[derive(Default)]
pub(crate) struct Index {
    accounts_by_queue: Table<Name, Vec<usize>>,
    messages_by_queue: Table<Name, Vec<usize>>,
    messages_by_publisher: Table<Name, Vec<usize>>,
    /// The event and the time at which each attempt of a consumer's node ended.
    attempt_ends: Table<Name, Vec<(EventId, u64)>>,
}

impl Index {
    fn new(ledger: &Ledger, accounts: &[Account]) -> Index {
        let mut index = Index::default();
        for (position, account) in accounts.iter().enumerate() {
            index.accounts_by_queue.entry(account.queue).or_default().push(position);
        }
        for (position, life) in ledger.messages.values().enumerate() {
            for queue in life.queues.iter().copied().chain(life.steps.iter().filter_map(|step| step.queue)) {
                let messages = index.messages_by_queue.entry(queue).or_default();
                if messages.last() != Some(&position) {
                    messages.push(position);
                }
            }
            if let Some(publisher) = life.publisher {
                index.messages_by_publisher.entry(publisher).or_default().push(position);
            }
            for step in life.steps.iter().filter(|step| step.is_attempt()) {
                index.attempt_ends.entry(step.node).or_default().push((step.event, step.at));
            }
        }
        index.attempt_ends.values_mut().for_each(|ends| ends.sort_unstable());
        index
    }
}

fn listed<T>(lists: &Table<Name, Vec<T>>, name: Name) -> &[T] {
    lists.get(&name).map_or(&[], Vec::as_slice)
}

impl QueueTally {
    fn index(&self) -> &Index {
        self.index.get_or_init(|| Index::new(&self.ledger, &self.accounts))
    }

    /// The accounts of a queue, each with its message.
    pub(crate) fn accounts_in(&self, queue: Name) -> impl Iterator<Item = (&Account, &MessageLife)> + Clone {
        let accounts = listed(&self.index().accounts_by_queue, queue).iter().map(|position| &self.accounts[*position]);
        accounts.map(|account| (account, &self.ledger.messages[account.message]))
    }

    /// The queues for which [`QueueTally::messages_in`] has any.
    pub(crate) fn queues_with_messages(&self) -> impl Iterator<Item = Name> {
        self.index().messages_by_queue.keys().copied()
    }

    /// The messages that were routed to a queue, or have a step in it.
    pub(crate) fn messages_in(&self, queue: Name) -> impl Iterator<Item = &MessageLife> + Clone {
        listed(&self.index().messages_by_queue, queue).iter().map(|position| &self.ledger.messages[*position])
    }

    /// The messages that a node has published.
    pub(crate) fn published_by(&self, node: Name) -> impl DoubleEndedIterator<Item = &MessageLife> {
        listed(&self.index().messages_by_publisher, node).iter().map(|position| &self.ledger.messages[*position])
    }

    /// The time at which the node ended its last attempt before an event.
    pub(crate) fn last_attempt_end(&self, node: Name, before: EventId) -> Option<u64> {
        let ends = listed(&self.index().attempt_ends, node);
        ends[..ends.partition_point(|(event, _)| *event < before)].last().map(|(_, at)| *at)
    }
}
