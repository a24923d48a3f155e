//! Local transactions. The journal sees nothing of one before its commit, whose records are all in one batch.

use std::rc::Rc;

use super::{ConnectionId, ConsumerId, Destination, Destinations, Notice, Outcome, Refusal, TransactionId, Waiter};
use crate::audit::{CURSOR_AUDIT_PRODUCERS, ProducerAudit};
use crate::message::Message;

pub(super) struct Transaction {
    pub connection: ConnectionId,
    sends: Vec<(Destination, Rc<Message>)>,
    /// The entries that their consumers hold until the commit.
    acks: Vec<(ConsumerId, u64)>,
    /// After a failover, the Java client repeats the transaction's sends, and then the one that had failed.
    pub audit: ProducerAudit,
}

impl Destinations {
    pub fn begin(&mut self, connection: ConnectionId) -> TransactionId {
        let (id, audit) = (self.next_id(), ProducerAudit::new(CURSOR_AUDIT_PRODUCERS));
        self.transactions.insert(id, Transaction { connection, sends: Vec::new(), acks: Vec::new(), audit });
        id
    }

    pub(super) fn defer_send(
        &mut self,
        id: TransactionId,
        destination: Destination,
        message: Rc<Message>,
    ) -> Result<(), Refusal> {
        let transaction = self.transactions.get_mut(&id).ok_or_else(|| Refusal::jms("The transaction has ended."))?;
        message.producer.iter().for_each(|producer| transaction.audit.record(producer));
        self.usage.uncommitted += message.size();
        transaction.sends.push((destination, message));
        Ok(())
    }

    /// Accepts a held entry at the transaction's commit.
    pub fn enlist(&mut self, id: TransactionId, consumer: ConsumerId, entry: u64) {
        if let Some(transaction) = self.transactions.get_mut(&id)
            && let Some(held) = self.consumers.get_mut(&consumer).and_then(|it| it.held.get_mut(&entry))
            && !std::mem::replace(&mut held.is_enlisted, true)
        {
            transaction.acks.push((consumer, entry));
        }
    }

    /// Starts the commit of an open transaction, which ends with [`Notice::Completed`]. On a full disk it waits for space.
    pub fn commit(&mut self, id: TransactionId) {
        let Some(Transaction { connection, sends, acks, .. }) = self.take_transaction(id) else { return };
        let (record_count, mut admitted) = (self.batch.records.len(), Vec::new());
        for (destination, message) in sends {
            let queues = self.route(connection, &destination, &message).unwrap_or_default();
            if queues.is_empty() {
                self.emit_refused(&destination, &message, "unroutable");
            } else if !self.suppress_duplicate(&destination, &message, None) {
                let entry = self.next_id();
                if self.is_stored(&message, &queues) {
                    self.store_message(entry, &message, &queues);
                }
                admitted.push((entry, message, queues));
            }
        }
        acks.iter().for_each(|(consumer, entry)| self.settle(*consumer, *entry, Outcome::Accepted));
        let waits = self.batch.records.len() > record_count;
        for (entry, message, queues) in admitted {
            if waits {
                self.batch.waiters.push(Waiter::Committed(entry));
                self.storing.insert(entry, (message, queues));
            } else {
                queues.into_iter().for_each(|queue| self.enqueue(queue, entry, &message));
            }
        }
        if waits {
            self.await_journal(connection)
        } else {
            self.notify(connection, Notice::Completed(Ok(())))
        }
        self.release_consumers(&acks, true);
    }

    /// Drops the transaction's sends. Returns the entries that it had acknowledged, which stay with their consumers.
    pub fn rollback(&mut self, id: TransactionId) -> Vec<(ConsumerId, u64)> {
        let acks = self.take_transaction(id).map(|it| it.acks).unwrap_or_default();
        for (consumer, entry) in &acks {
            if let Some(held) = self.consumers.get_mut(consumer).and_then(|it| it.held.get_mut(entry)) {
                held.is_enlisted = false;
            }
        }
        self.release_consumers(&acks, false);
        acks
    }

    fn take_transaction(&mut self, id: TransactionId) -> Option<Transaction> {
        let transaction = self.transactions.remove(&id)?;
        self.usage.uncommitted -= transaction.sends.iter().map(|(_, message)| message.size()).sum::<u64>();
        Some(transaction)
    }

    /// Updates the windows after a transaction, and removes the consumers that were closed during it.
    fn release_consumers(&mut self, acks: &[(ConsumerId, u64)], is_committed: bool) {
        let mut windows: Vec<_> = acks.iter().filter_map(|it| self.end_enlistment(it.0, it.1, is_committed)).collect();
        windows.dedup();
        windows.into_iter().for_each(|window| self.fill_window(window));
        for (consumer, _) in acks {
            if let Some(departure) = self.consumers.get(consumer).and_then(|it| it.departure) {
                self.remove_consumer(*consumer, departure);
            }
        }
    }
}
