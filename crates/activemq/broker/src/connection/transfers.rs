//! Messages from producers and to consumers, with their credit and outcomes.

use std::rc::Rc;

use amqp::v10::{self, Accepted, AmqpError, Delivery, LinkError, LinkId, Rejected, SendError};

use super::{Client, EXPIRED_CONDITION, Wait};
use crate::destinations::{ConnectionId, ConsumerId, Destination, Outcome, Refusal};
use crate::message::Message;
use crate::primary::Primary;

/// A producer's credit. When 30% are left, it gets 70% more.
const PRODUCER_CREDIT: u32 = 1000;
const OPENWIRE_PRODUCER_CREDIT: u32 = 1 << 30;

impl Client {
    pub(super) fn producer_credit(&self) -> u32 {
        if self.is_openwire { OPENWIRE_PRODUCER_CREDIT } else { PRODUCER_CREDIT }
    }

    pub fn deliver(&mut self, consumer: ConsumerId, entry: u64, message: &Message, delivery_count: u32, wall: i64) {
        let message = message.to_amqp(delivery_count, self.is_openwire, wall);
        let Some(state) = self.links.get_mut(&consumer) else { return };
        match self.core.send(state.link, message, false) {
            Ok(number) => state.unsettled.extend((!state.is_presettled).then_some((number, entry))),
            // The queue gets the message back when the link's end is handled.
            Err(SendError::Detached) => {}
            Err(error @ SendError::TooLarge { .. }) => {
                self.core.detach(
                    state.link,
                    false,
                    Some(v10::error(LinkError::MessageSizeExceeded, error.to_string())),
                );
            }
            Err(SendError::NoCredit) => unreachable!("a consumer has the credit of its link"),
        }
    }

    pub fn cancel(&mut self, consumer: ConsumerId) {
        if let Some(state) = self.links.get(&consumer) {
            let error = v10::error(AmqpError::ResourceDeleted, "the temporary queue was deleted");
            self.core.detach(state.link, true, Some(error));
        }
    }

    /// Ends the connection's wait, and responds to the client.
    pub fn complete(&mut self, result: Result<(), Refusal>) {
        match self.wait.take() {
            Some(Wait::Attach(link, response)) => self.core.accept_link(link, *response),
            Some(Wait::Send(link, delivery)) => {
                let rejected = |refusal: Refusal| v10::Outcome::Rejected(Rejected { error: Some(refusal.into()) });
                self.core.settle(
                    link,
                    delivery,
                    result.map_or_else(rejected, |()| v10::Outcome::Accepted(Accepted {})),
                );
                let (credit, tenth) = (self.core.credit(link), self.producer_credit() / 10);
                if credit <= 3 * tenth {
                    self.core.set_credit(link, credit + 7 * tenth, false);
                }
            }
            None => {}
        }
        self.socket.resumed.notify_one();
    }
}

impl Primary {
    pub(super) fn on_delivery(&mut self, id: ConnectionId, link: LinkId, delivery: Delivery) {
        let wall = self.destinations.wall;
        let is_dropped = self.host.buggify(host::DROP_RECORDS, self.cause);
        let client = self.client(id);
        client.wait = Some(Wait::Send(link, delivery.id));
        let (target, is_settled) = (client.producers.get(&link).cloned().flatten(), delivery.is_settled);
        match read_message(delivery, target, client.is_openwire, wall) {
            Ok(_) if is_dropped => client.complete(Ok(())),
            Ok((destination, message)) => self.destinations.send(id, destination, Rc::new(message)),
            Err(refusal) => {
                // A pre-settled message has no outcome that could carry the error.
                if is_settled {
                    client.core.detach(link, true, Some(refusal.clone().into()));
                }
                client.complete(Err(refusal));
            }
        }
    }

    pub(super) fn on_credit(&mut self, id: ConnectionId, link: LinkId, drain: bool) {
        let client = self.client(id);
        let (Some(consumers), credit) = (client.consumers.get(&link).cloned(), client.core.credit(link)) else {
            return;
        };
        self.destinations.set_credit(&consumers, credit);
        if drain {
            self.destinations.set_credit(&consumers, 0);
            self.apply_destination_outputs();
            self.client(id).core.finish_drain(link);
        }
    }

    pub(super) fn on_settled(&mut self, id: ConnectionId, link: LinkId, number: u64, outcome: Option<v10::Outcome>) {
        let client = self.client(id);
        let take =
            |consumer: &ConsumerId| Some((*consumer, client.links.get_mut(consumer)?.unsettled.remove(&number)?));
        let Some((consumer, entry)) = client.consumers.get(&link).into_iter().flatten().find_map(take) else { return };
        let poisoned =
            |cause: Option<String>| Outcome::Poisoned(cause.unwrap_or_else(|| "Rejected by the consumer".into()));
        let outcome = match outcome {
            Some(v10::Outcome::Accepted(_)) => Outcome::Accepted,
            Some(v10::Outcome::Released(_)) => Outcome::Returned { has_failed: false },
            Some(v10::Outcome::Modified(it)) if it.undeliverable_here == Some(true) => poisoned(None),
            Some(v10::Outcome::Modified(it)) => Outcome::Returned { has_failed: it.delivery_failed == Some(true) },
            Some(v10::Outcome::Rejected(it)) => match it.error.filter(|_| client.is_openwire) {
                Some(error) if v10::condition_name(&error.condition) == EXPIRED_CONDITION => Outcome::Expired,
                error => poisoned(error.and_then(|it| it.description)),
            },
            // ActiveMQ ignores the default outcome, so the consumer holds the message until it leaves.
            None => return,
        };
        self.destinations.settle(consumer, entry, outcome);
    }
}

fn read_message(
    delivery: Delivery,
    target: Option<Destination>,
    is_openwire: bool,
    wall: i64,
) -> Result<(Destination, Message), Refusal> {
    if delivery.format != 0 {
        return Err(Refusal::not_modelled("message formats other than 0"));
    }
    let amqp =
        v10::Message::decode(delivery.payload).map_err(|it| Refusal::new("amqp:decode-error", it.to_string()))?;
    let destination = match (target, &amqp.properties().to) {
        (Some(target), _) => target,
        (None, Some(to)) => Destination::parse(to)?,
        (None, None) => {
            return Err(Refusal::new("failed", "Missing to field for message sent to an anonymous producer"));
        }
    };
    Ok((destination, Message::from_amqp(amqp, is_openwire, wall)?))
}
