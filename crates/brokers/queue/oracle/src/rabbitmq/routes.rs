//! Finds the queues that a message can reach through bindings and dead-letter exchanges.

use sorted::Set;
use state::Router;
use trace::Name;

use crate::MessageLife;
use crate::ledger::Ledger;
use crate::rules::dead_letter_route;

/// Whether the message can get to the queue, with or without the queues that may be absent.
pub fn can_reach(ledger: &Ledger, reduced: &Router, life: &MessageLife, queue: Name, may_be_dead_letter: bool) -> bool {
    let router = &*ledger.state.queueing.router;
    let headers = life.publisher.map(|node| router.headers(node, life.sequence)).unwrap_or_default();
    let (mut pending, mut visited) = (vec![(life.exchange, life.routing_key)], Set::new());
    while let Some((exchange, key)) = pending.pop() {
        if !visited.insert((exchange, key)) {
            continue;
        }
        let queues = [router, reduced].map(|router| router.route(exchange, key, &headers)).concat();
        if queues.contains(&queue) {
            return true;
        }
        let routes = queues.iter().filter_map(|queue| dead_letter_route(ledger.context.queue(*queue)?));
        pending.extend(
            routes.filter(|_| may_be_dead_letter).map(|(exchange, new_key)| (exchange, new_key.unwrap_or(key))),
        );
    }
    false
}
