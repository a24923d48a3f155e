//! Warns about queue arguments that RabbitMQ accepts and does not apply, and about dead letters without a target.

use std::collections::BTreeMap;

use plan::{ExchangeType, Plan, Problem, Queue, QueueType, Queueing};

use crate::lint::warnings::Warnings;
use crate::systems::rabbitmq::arguments::{
    DEAD_LETTER_EXCHANGE, DEAD_LETTER_ROUTING_KEY, DEAD_LETTER_STRATEGY, OVERFLOW,
};

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    for queue in &plan.queueing().queues {
        let problems = [
            (DEAD_LETTER_STRATEGY, unapplied_strategy(queue)),
            (OVERFLOW, unapplied_overflow(queue)),
            (DEAD_LETTER_EXCHANGE, missing_target(plan.queueing(), queue)),
        ];
        for (argument, problem) in problems {
            let Some(problem) = problem else { continue };
            let path = format!("queue.{}", queue.name);
            warnings.add(&[format!("{path}.arguments.{argument}"), path], problem);
        }
    }
}

fn unapplied_strategy(queue: &Queue) -> Option<Problem> {
    queue.text(DEAD_LETTER_STRATEGY).filter(|strategy| *strategy == "at-least-once")?;
    let (result, help) = if queue.text(DEAD_LETTER_EXCHANGE).is_none() {
        ("has no dead-letter exchange", format!("add `{DEAD_LETTER_EXCHANGE}`"))
    } else if queue.text(OVERFLOW) != Some("reject-publish") {
        ("falls back to at-most-once", format!("add {OVERFLOW} = \"reject-publish\", which at-least-once needs"))
    } else {
        return None;
    };
    Some(Problem::with_help(format!("at-least-once has no effect: `{}` {result}", queue.name), help))
}

fn unapplied_overflow(queue: &Queue) -> Option<Problem> {
    (queue.queue_type == QueueType::Quorum && queue.text(OVERFLOW) == Some("reject-publish-dlx")).then(|| {
        let message = format!("the quorum queue `{}` treats reject-publish-dlx as drop-head", queue.name);
        Problem::with_help(message, "write \"reject-publish\" or \"drop-head\"")
    })
}

fn missing_target(queueing: &Queueing, queue: &Queue) -> Option<Problem> {
    let exchange = queue.text(DEAD_LETTER_EXCHANGE)?;
    let exchange_type = queueing.exchange_type(exchange);
    if !queueing.is_default_exchange(exchange) && exchange_type.is_none() {
        let message = format!("the dead-letter exchange `{exchange}` of `{}` is not declared", queue.name);
        return Some(Problem::with_help(
            message,
            "add an [[exchange]] and a [[binding]]; without them dead letters reach no queue",
        ));
    }
    let reaches_queue = match queue.text(DEAD_LETTER_ROUTING_KEY) {
        Some(key) if exchange_type != Some(ExchangeType::Headers) => {
            !queueing.route(exchange, key, &BTreeMap::new()).is_empty()
        }
        // The route depends on each message, so only an exchange without any route is known to have none.
        _ => {
            let has_alternate = queueing.exchange(exchange).is_some_and(|it| it.alternate.is_some());
            exchange_type.is_none() || has_alternate || queueing.bindings.iter().any(|it| it.exchange == exchange)
        }
    };
    (!reaches_queue).then(|| {
        let help = format!("add a [[binding]], or change `{DEAD_LETTER_ROUTING_KEY}`");
        Problem::with_help(format!("the dead letters of `{}` reach no queue", queue.name), help)
    })
}
