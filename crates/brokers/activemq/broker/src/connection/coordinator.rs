//! The coordinator of local transactions (part 4 of AMQP 1.0).

use std::collections::BTreeSet;

use amqp::v10::{self, Attach, Control, Delivery, LinkId, ReceiverSettleMode, Transactional, attach_response};

use super::{AmqpClient, Wait};
use crate::client::Context;
use crate::destinations::{Notice, Outcome, Refusal, TransactionId};

fn unknown_transaction() -> Refusal {
    Refusal::new("amqp:transaction:unknown-id", "The transaction has not been started.")
}

impl AmqpClient {
    pub(super) fn attach_coordinator(&mut self, link: LinkId, request: &Attach) {
        if request.role == v10::Role::Receiver {
            let refusal = Refusal::new("amqp:invalid-field", "the coordinator sends no messages");
            return self.core.refuse_link(link, refusal.into());
        }
        self.coordinators.insert(link, Vec::new());
        self.core.accept_link(link, Attach { rcv_settle_mode: ReceiverSettleMode::First, ..attach_response(request) });
        self.core.set_credit(link, self.producer_credit(), false);
    }

    /// The open transaction of this connection that a delivery's state names.
    pub(super) fn find_transaction(&self, state: &Transactional) -> Result<TransactionId, Refusal> {
        let Transactional::Enlisted(bytes) = state else { return Err(unknown_transaction()) };
        let mut open = self.coordinators.values().flatten().copied();
        open.find(|id| id.to_be_bytes() == bytes[..]).ok_or_else(unknown_transaction)
    }

    pub(super) fn on_control(&mut self, context: &mut Context, link: LinkId, delivery: Delivery) {
        let (id, is_settled) = (delivery.id, delivery.is_settled);
        self.wait = Some(Wait::Send(link, id, None));
        let control = v10::Message::decode(delivery.payload).and_then(|message| Control::from_message(&message));
        let result = match control {
            Ok(Control::Declare { is_global: false }) => context.destinations.begin(context.id).map(|transaction| {
                self.coordinators.get_mut(&link).expect("the link is a coordinator's").push(transaction);
                let declared = Transactional::Declared(transaction.to_be_bytes().into());
                self.wait = Some(Wait::Send(link, id, Some(declared)));
                context.destinations.notify(context.id, Notice::Completed(Ok(())));
            }),
            Ok(Control::Discharge { id, fail }) => self.discharge(context, id, fail),
            Ok(_) => Err(Refusal::not_modelled("XA transactions")),
            Err(error) => Err(Refusal::new("amqp:decode-error", error.to_string())),
        };
        if let Err(refusal) = result {
            self.reject(context, link, is_settled, refusal);
        }
    }

    fn discharge(&mut self, context: &mut Context, id: Vec<u8>, fail: bool) -> Result<(), Refusal> {
        let transaction = self.find_transaction(&Transactional::Enlisted(id))?;
        self.coordinators.values_mut().for_each(|open| open.retain(|other| *other != transaction));
        if fail {
            context.destinations.notify(context.id, Notice::Completed(Ok(())));
            self.roll_back(context, transaction);
            return Ok(());
        }
        context.destinations.commit(transaction).inspect_err(|_| self.roll_back(context, transaction))?;
        for state in self.links.values_mut() {
            for (number, _) in state.enlisted.extract_if(.., |_, it| it.0 == transaction) {
                self.core.settle_committed(state.link, number);
            }
        }
        Ok(())
    }

    /// Sends the messages that the transaction had accepted to their consumers again. As in ActiveMQ, a delivery that
    /// the client has not settled stays with it, and awaits another outcome.
    pub(super) fn roll_back(&mut self, context: &mut Context, transaction: TransactionId) {
        let mut kept = BTreeSet::new();
        for (consumer, state) in self.links.iter_mut() {
            for (number, (_, entry)) in state.enlisted.extract_if(.., |_, it| it.0 == transaction) {
                if self.core.is_unsettled(state.link, number) {
                    state.unsettled.insert(number, entry);
                    kept.insert((*consumer, entry));
                }
            }
        }
        for (consumer, entry) in context.destinations.rollback(transaction).into_iter().filter(|it| !kept.contains(it))
        {
            context.destinations.settle(consumer, entry, Outcome::Returned { has_failed: true });
        }
    }
}
