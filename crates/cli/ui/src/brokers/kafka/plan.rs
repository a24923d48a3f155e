//! Prints a plan's topics for `odradek plan`.

use std::io::{self, Write};

use plan::Plan;

/// Prints one line for each topic.
pub(super) fn print_topology(out: &mut dyn Write, plan: &Plan) -> io::Result<()> {
    for topic in plan.topics() {
        let min = topic.effective_config(plan.machines()).integer("min.insync.replicas");
        writeln!(
            out,
            "topic     {}: {} partitions, replication {}, min.insync.replicas {min}",
            topic.name, topic.partitions, topic.replication
        )?;
    }
    Ok(())
}
