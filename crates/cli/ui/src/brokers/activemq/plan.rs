//! Prints a plan's queues, topics and subscriptions for `odradek plan`.

use std::io::{self, Write};

use plan::{Plan, Subscription};

/// Prints one line for each queue and topic, and for each destination of a topic.
pub(super) fn print_topology(out: &mut dyn Write, plan: &Plan) -> io::Result<()> {
    let queueing = plan.queueing();
    for queue in queueing.queues.iter().filter(|queue| !queueing.subscriptions.contains_key(&queue.name)) {
        writeln!(out, "queue     {}", queue.name)?;
    }
    for topic in &queueing.exchanges {
        writeln!(out, "topic     {}", topic.name)?;
        for binding in queueing.bindings.iter().filter(|binding| binding.exchange == topic.name) {
            let kind = queueing.subscriptions.get(&binding.destination).map_or("queue".into(), describe_subscription);
            writeln!(out, "            -> {}: {kind}", binding.destination)?;
        }
    }
    Ok(())
}

fn describe_subscription(subscription: &Subscription) -> String {
    let mut parts = vec![if subscription.durable { "durable subscription" } else { "subscription" }.to_owned()];
    parts.extend(subscription.is_added.then(|| "once a fault adds its node".to_owned()));
    parts.extend(subscription.selector.as_ref().map(|it| format!("selector {}", state::one_line(it.text()))));
    parts.join(", ")
}
