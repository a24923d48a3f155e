//! Holds the publishes and settlements of a program's transaction back until its commit.
//!
//! Both are reported when the commit is sent, since a kill may prevent any later report. Without a response the outcome is
//! unknown: the messages may be stored, and the deliveries may be removed.

use trace::{EventKind, PublishFailure, Settlement};

use super::Observation;

/// An open transaction. A rollback drops it.
#[derive(Default)]
pub struct Transaction(Vec<Observation>);

impl Transaction {
    /// Adds a publish or a settlement.
    pub fn push(&mut self, observation: Observation) {
        self.0.push(observation);
    }

    /// Leaves out a message that the broker has refused.
    pub fn remove_publish(&mut self, id: u64) {
        let is_refused = |it: &Observation| matches!(it, Observation::Published { message, .. } if *message == id);
        if let Some(index) = self.0.iter().position(is_refused) {
            self.0.remove(index);
        }
    }

    /// Reports the transaction's work, because the program has sent its commit.
    pub fn commit(self, out: &mut Vec<Observation>) -> Unconfirmed {
        let mut unconfirmed = Unconfirmed::default();
        for observation in &self.0 {
            match *observation {
                Observation::Published { message, .. } => unconfirmed.messages.push(message),
                Observation::Event(EventKind::MessageSettled { queue, message, delivery_tag, .. }) => {
                    let outcome = Settlement::Requeue;
                    unconfirmed.withdrawals.push(EventKind::MessageSettled { queue, message, delivery_tag, outcome });
                }
                _ => {}
            }
        }
        out.extend(self.0);
        unconfirmed
    }
}

/// A send or a commit without an outcome.
#[derive(Default)]
pub struct Unconfirmed {
    messages: Vec<u64>,
    /// The events that undo the settlements, if the broker refuses the commit.
    withdrawals: Vec<EventKind>,
}

impl Unconfirmed {
    /// A send outside a transaction.
    pub fn send(message: u64) -> Unconfirmed {
        Unconfirmed { messages: vec![message], withdrawals: Vec::new() }
    }

    /// Reports the response, or the end of the connection.
    pub fn end(self, failure: Option<PublishFailure>, out: &mut Vec<Observation>) {
        out.extend(self.messages.into_iter().map(|message| Observation::outcome(message, failure)));
        if failure == Some(PublishFailure::Nacked) {
            out.extend(self.withdrawals.into_iter().map(Observation::Event));
        }
    }

    /// Reports that the program has asked for no response.
    pub fn end_without_response(self, out: &mut Vec<Observation>) {
        let sent = self.messages.into_iter().map(|message| EventKind::MessageSentUnconfirmed { message });
        out.extend(sent.map(Observation::Event));
    }
}
