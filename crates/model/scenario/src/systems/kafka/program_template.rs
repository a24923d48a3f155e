//! Writes Kafka's parts of the scenario of `odradek new --command`.

use plan::OFFSETS_TOPIC;
use plan::write::{string_array, text};

use crate::ProgramTemplate;
use crate::help::templates::{INPUT_RESTARTS, Lines, OUTPUT_WAITS, SERVICE_DIES, TemplateParts};

pub(super) static PARTS: TemplateParts = TemplateParts {
    cluster: "[cluster]\nbrokers     = 3\ncontrollers = \"combined\"",
    destinations,
    input_fields,
    reading_service,
    variable: "KAFKA_BOOTSTRAP = \"{bootstrap}\"",
    optional_keys,
    phases_and_faults,
    flow_comment: "# Each input needs an output with the same key. If your service changes or drops keys, write\n\
                   # by = \"id\" to compare that JSON field instead, or by = \"value\" if it copies the values.",
    flow_key: "key",
    order_key: "key",
};

fn destinations(template: &ProgramTemplate, out: &mut Lines) {
    for name in template.destinations() {
        let replicas = if template.reads.contains(name) { "[1, 3, 2]" } else { "[2, 1, 3]" };
        out.add(format!("\n[[topic]]\nname        = {}\npartitions  = 2\nreplication = 3", text(name)));
        out.add(format!("assignment  = [{replicas}, {replicas}]"));
        out.add("config      = { min.insync.replicas = 2 }");
    }
    if !template.reads.is_empty() {
        out.add("");
        out.commented("[[topic]]", "has its own leader, so that commits succeed while the output is blocked");
        out.add(format!("name        = \"{OFFSETS_TOPIC}\"\npartitions  = 1\nreplication = 3"));
        out.add("assignment  = [[3, 1, 2]]");
    }
}

fn input_fields(topic: &str, shares_keys: bool, out: &mut Lines) {
    out.commented("delay  = \"10s\"", "waits until your service has joined its group");
    if shares_keys {
        let id = text(&format!("{topic}-{{n}}"));
        return out.add(format!("keys   = 3\nkey    = \"customer-{{k}}\"\nfields = {{ id = {id} }}"));
    }
    out.commented("keys   = 1_000_000_000", "so that each record has a key of its own");
    out.add(format!("key    = {}\nfields = {{ id = \"{{key}}\" }}", text(&format!("{topic}-{{k}}"))));
}

fn reading_service(template: &ProgramTemplate) -> (&'static str, String) {
    let Some(output) = template.writes.first() else { return template.as_consumer() };
    ("[[processor]]", format!("\nfrom    = {}\nto      = {}", string_array(&template.reads), text(output)))
}

fn optional_keys(template: &ProgramTemplate, out: &mut Lines) {
    if !template.reads.is_empty() {
        out.commented(
            format!("# group = {}", text(&template.name)),
            "the service's group.id; needed only if a fault or a check names the group",
        );
    }
}

/// The kills come first, because a new process would repair a client that a broker's failure has left stuck.
fn phases_and_faults(template: &ProgramTemplate, out: &mut Lines) {
    let leader = |topic: &String| format!("leader({topic}/0)");
    let (input, output) = (template.reads.first().map(leader), template.output().map(leader));
    // The second of two kills hits a member that is joining, whose session begins only when the first has expired.
    let resumed = match (&input, &output) {
        (None, _) => 15,
        (Some(_), Some(_)) => 62,
        (Some(_), None) => 105,
    };
    out.chaos(resumed + if output.is_some() { 18 } else { 5 });
    match input {
        Some(_) => out.commented("settle = \"60s\"", "time to recover; a killed consumer blocks its group for 45 s"),
        None => out.add("settle = \"70s\""),
    }
    let link = output.as_ref().map(|output| format!("from = {}\nto   = {}", text(&template.name), text(output)));
    if let Some(link) = &link {
        out.fault(OUTPUT_WAITS, 2, "partition", &format!("{link}\nfor  = \"10s\""));
    } else if input.is_some() {
        out.kill_after(0, &template.name, "OffsetCommit");
    }
    // Clients commit every 5 s by default.
    out.stop(SERVICE_DIES, 9, "kill-client", &template.name, 3);
    if let Some(link) = link {
        // The kernel would deliver the dead process's last requests after the partition.
        out.fault(
            "drops the requests that the killed service had already sent",
            10,
            "reset-connections",
            &(link + "\noptional = true"),
        );
    }
    if let Some(input) = input {
        out.stop(INPUT_RESTARTS, resumed, "shutdown", &input, 3);
    }
    if let Some(output) = output {
        // The partition also stops the input's high watermark, so only a backlog makes the service write during it.
        if !template.reads.is_empty() {
            out.pause(resumed + 2, &template.name);
        }
        let link = format!("from = {}\nto   = \"other(brokers)\"", text(&output));
        out.fault("cuts off the leader, so that the followers miss the last outputs", resumed + 4, "partition", &link);
        out.stop("crashes the leader of the output", resumed + 5, "crash", &output, 12);
    }
}
