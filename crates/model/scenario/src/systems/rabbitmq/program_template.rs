//! Writes RabbitMQ's parts of the scenario of `odradek new --command`.

use plan::write::text;

use crate::ProgramTemplate;
use crate::help::templates::{INPUT_RESTARTS, Lines, OUTPUT_WAITS, SERVICE_DIES, TemplateParts};
use crate::systems::queue::program_template::{FLOW_COMMENT, VARIABLE, input_fields};

pub(super) static PARTS: TemplateParts = TemplateParts {
    cluster: "[cluster]\nsystem  = \"rabbitmq\"\nbrokers = 3",
    destinations,
    input_fields,
    reading_service: ProgramTemplate::as_consumer,
    variable: VARIABLE,
    optional_keys: |_, _| {},
    phases_and_faults,
    flow_comment: FLOW_COMMENT,
    flow_key: "id",
    order_key: "customer",
};

fn destinations(template: &ProgramTemplate, out: &mut Lines) {
    for name in template.destinations() {
        out.add(format!("\n[[queue]]\nname   = {}", text(name)));
        out.add("type   = \"quorum\"");
        // The service connects to broker-1, which only a late fault stops.
        out.add(format!("leader = {}", if template.reads.contains(name) { 2 } else { 3 }));
        out.commented("provisional = true", "if your service declares the queue differently, its declaration applies");
    }
}

fn phases_and_faults(template: &ProgramTemplate, out: &mut Lines) {
    out.chaos(35);
    out.add("settle = \"70s\"");
    let leader = |queue: &String| plan::Selector::QueueLeader(queue.clone()).to_string();
    if let Some(output) = template.output().map(leader) {
        out.fault(OUTPUT_WAITS, 1, "isolate", &format!("node = {}\nfor  = \"10s\"", text(&output)));
    }
    if !template.reads.is_empty() {
        out.pause(2, &template.name);
    }
    // The service returns after the election. A channel's first publish would wait a net tick for the old leader.
    out.stop(SERVICE_DIES, 3, "kill-client", &template.name, 12);
    if !template.reads.is_empty() && template.output().is_none() {
        out.stop("kills the service again, while it works through the backlog", 16, "kill-client", &template.name, 2);
        out.kill_after(21, &template.name, "basic.ack");
    }
    out.stop("restarts the broker, so that the service must reconnect", 25, "shutdown", "broker-1", 3);
    // This fault comes last, because a new connection would repair a subscription that it has ended.
    if let Some(input) = template.reads.first() {
        out.stop(INPUT_RESTARTS, 31, "shutdown", &leader(input), 3);
    }
}
