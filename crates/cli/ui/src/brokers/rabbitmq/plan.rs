//! Prints a plan's queues, exchanges and bindings for `odradek plan`.

use std::io::{self, Write};

use plan::{Binding, Plan, Queue};

/// Prints one line for each queue, exchange and binding.
pub(super) fn print_topology(out: &mut dyn Write, plan: &Plan) -> io::Result<()> {
    let queueing = plan.queueing();
    for queue in &queueing.queues {
        let policies: String = plan.policies_of(queue).iter().map(|(kind, name)| format!(", {kind} {name}")).collect();
        writeln!(out, "queue     {}: {}{policies}", queue.name, describe_queue(queue))?;
    }
    // The standard exchanges of further virtual hosts are listed only if they have an alternate exchange.
    let is_standard = |name: &str| plan.definitions().split(name).1.starts_with("amq.");
    for exchange in queueing.exchanges.iter().filter(|it| it.alternate.is_some() || !is_standard(&it.name)) {
        let alternate = exchange.alternate.as_ref().map(|it| format!(", alternate exchange {it}")).unwrap_or_default();
        writeln!(out, "exchange  {}: {}{alternate}", exchange.name, exchange.exchange_type.name())?;
    }
    queueing.bindings.iter().try_for_each(|binding| writeln!(out, "binding   {}", describe_binding(binding)))
}

fn describe_queue(queue: &Queue) -> String {
    let declarer =
        queue.owner.as_ref().map_or(format!("through broker-{}", queue.leader), |owner| format!("by {owner}"));
    let mut parts = vec![queue.queue_type.name().to_owned(), format!("declared {declarer}")];
    let flags = [(!queue.durable, "not durable"), (queue.exclusive, "exclusive"), (queue.auto_delete, "auto-delete")];
    parts.extend(flags.iter().filter(|(is_set, _)| *is_set).map(|(_, label)| (*label).to_owned()));
    parts.extend(queue.arguments.iter().map(|(name, value)| format!("{name}={value}")));
    parts.join(", ")
}

fn describe_binding(binding: &Binding) -> String {
    let kind = if binding.to_exchange { "exchange" } else { "queue" };
    let mut parts = vec![format!("{} -> {kind} {}", binding.exchange, binding.destination)];
    parts.extend((!binding.routing_key.is_empty()).then(|| format!("routing key {}", binding.routing_key)));
    parts.extend(binding.headers.iter().map(|(name, value)| format!("{name}={value}")));
    parts.join(", ")
}
