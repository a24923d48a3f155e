//! Decides when a link passes its client's credit on to its queue. As in RabbitMQ, one request is in flight at a time.

use rabbitmq_queue::LinkCredit;

/// The most credit that a queue gets at once: RabbitMQ's `max_queue_credit`.
const MAX_QUEUE_CREDIT: u64 = 256;

#[derive(Default)]
pub struct QueueCredit {
    /// The highest sequence number that the queue is known to have given to the link.
    received: u64,
    /// The queue's limit, once it has applied the latest request.
    limit: u64,
    last_request: u64,
    in_flight: Option<LinkCredit>,
}

impl QueueCredit {
    pub fn on_delivery(&mut self, sequence: u64) {
        self.received = self.received.max(sequence);
    }

    /// Returns the request that makes the queue's credit match the client's, if one is due.
    pub fn next_request(&mut self, credit: u32, drain: bool) -> Option<LinkCredit> {
        let (wanted, left) = (u64::from(credit).min(MAX_QUEUE_CREDIT), self.limit.saturating_sub(self.received));
        let is_enough = left == wanted || (wanted == MAX_QUEUE_CREDIT && left > 0);
        if self.in_flight.is_some() || (is_enough && !drain) {
            return None;
        }
        (self.limit, self.last_request) = (self.received + wanted, self.last_request + 1);
        self.in_flight = Some(LinkCredit { request: self.last_request, limit: self.limit, drain });
        self.in_flight
    }

    /// Handles the queue's `LinkState`, and returns the request that it completes.
    pub fn on_state(&mut self, request: u64, last_sequence: u64) -> Option<LinkCredit> {
        self.on_delivery(last_sequence);
        let completed = self.in_flight.take_if(|sent| sent.request == request)?;
        if completed.drain {
            self.limit = last_sequence;
        }
        Some(completed)
    }
}
