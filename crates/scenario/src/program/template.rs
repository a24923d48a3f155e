//! Writes the commented scenario of `odradek new --command`.

use std::fmt::Write;

use indexmap::IndexSet;

use crate::write::{string_array, text};
use crate::{OFFSETS_TOPIC, System};

/// Describes a user's service, for which [`ProgramTemplate::render`] writes a scenario.
#[derive(Clone, Debug, Default)]
pub struct ProgramTemplate {
    /// The kind of broker.
    pub system: System,
    /// The name of the scenario and of the service.
    pub name: String,
    /// The program and its arguments.
    pub command: Vec<String>,
    /// The folder with the program's files, relative to the scenario's file.
    pub dir: String,
    /// The topics or queues that the service reads.
    pub reads: Vec<String>,
    /// The topics or queues that the service writes.
    pub writes: Vec<String>,
}

/// The column at which the comment of a line begins.
const COMMENT_COLUMN: usize = 36;

const INPUT_RESTARTS: &str = "the leader of the input restarts";
const OUTPUT_WAITS: &str = "the output has to wait";
const SERVICE_DIES: &str = "work that is only in memory is lost";

/// The text of a scenario.
#[derive(Default)]
struct Lines(String);

impl Lines {
    fn add(&mut self, lines: impl AsRef<str>) {
        self.0.extend([lines.as_ref(), "\n"]);
    }

    fn commented(&mut self, line: impl AsRef<str>, comment: &str) {
        writeln!(self.0, "{:1$} # {comment}", line.as_ref(), COMMENT_COLUMN - 1).expect("a String accepts any text");
    }

    fn fault(&mut self, comment: &str, at_seconds: u32, kind: &str, parameters: &str) {
        self.add("");
        self.commented("[[fault]]", comment);
        self.add(format!("at   = \"{at_seconds}s\"\nkind = \"{kind}\"\n{parameters}"));
    }

    fn stop(&mut self, comment: &str, at_seconds: u32, kind: &str, node: &str, down_seconds: u32) {
        self.fault(comment, at_seconds, kind, &format!("node = {}\ndown = \"{down_seconds}s\"", text(node)));
    }
}

impl ProgramTemplate {
    /// Returns a scenario with input for the service, a flow through it, and faults that kill it while its output is
    /// not yet safe. The scenario is invalid if a name is.
    pub fn render(&self) -> String {
        let mut out = Lines::default();
        self.head(&mut out);
        self.destinations(&mut out);
        self.inputs(&mut out);
        self.service(&mut out);
        self.faults(&mut out);
        self.flows(&mut out);
        out.0
    }

    fn is_kafka(&self) -> bool {
        self.system == System::Kafka
    }

    /// The key and the name of the table for a topic or a queue.
    fn destination(&self) -> &'static str {
        if self.is_kafka() { "topic" } else { "queue" }
    }

    fn item(&self) -> &'static str {
        if self.is_kafka() { "record" } else { "message" }
    }

    /// The first output that is not the first input.
    fn output(&self) -> Option<&String> {
        self.writes.iter().find(|name| Some(*name) != self.reads.first())
    }

    fn head(&self, out: &mut Lines) {
        let (name, item) = (&self.name, self.item());
        out.add(format!("# Runs {name}, unmodified, against a simulated {} cluster.", self.system.title()));
        out.add("# One run:     odradek run THIS-FILE\n# Many seeds:  odradek sweep THIS-FILE --seeds 50");
        out.add("# Any word:    odradek explain WORD       (program, flows, stub, faults, ...)\n");
        out.add(format!("schema = 1\nname   = {}", text(name)));
        out.add(format!("intent = \"{name} loses no {item}, even if it is killed while its output has to wait.\"\n"));
        out.add(match self.system {
            System::Kafka => "[cluster]\nbrokers     = 3\ncontrollers = \"combined\"",
            System::RabbitMq => "[cluster]\nsystem  = \"rabbitmq\"\nbrokers = 3",
            System::ActiveMq => "[cluster]\nsystem  = \"activemq\"\nbrokers = 1",
        });
    }

    fn destinations(&self, out: &mut Lines) {
        for name in self.reads.iter().chain(&self.writes).collect::<IndexSet<_>>() {
            let quoted = text(name);
            match self.system {
                System::Kafka => {
                    let replicas = if self.reads.contains(name) { "[1, 3, 2]" } else { "[2, 1, 3]" };
                    out.add(format!("\n[[topic]]\nname        = {quoted}\npartitions  = 2\nreplication = 3"));
                    out.add(format!("assignment  = [{replicas}, {replicas}]"));
                    out.add("config      = { min.insync.replicas = 2 }");
                }
                System::RabbitMq => {
                    out.add(format!("\n[[queue]]\nname   = {quoted}"));
                    out.commented(
                        "type   = \"quorum\"",
                        "\"classic\" if your service declares it without x-queue-type",
                    );
                    // The service connects to broker-1, which the faults leave alone.
                    out.add(format!("leader = {}", if self.reads.contains(name) { 2 } else { 3 }));
                }
                System::ActiveMq => out.add(format!("\n[[queue]]\nname = {quoted}")),
            }
        }
        if self.is_kafka() && !self.reads.is_empty() {
            out.add("");
            out.commented("[[topic]]", "on another leader than the output, so that commits pass while that is cut off");
            out.add(format!("name        = \"{OFFSETS_TOPIC}\"\npartitions  = 1\nreplication = 3"));
            out.add("assignment  = [[3, 1, 2]]");
        }
    }

    fn inputs(&self, out: &mut Lines) {
        for name in self.reads.iter().collect::<IndexSet<_>>() {
            out.add("");
            out.commented("[[producer]]", "the input; give `fields` what your service expects");
            out.add(format!("name   = {}", text(&format!("{name}-source"))));
            out.add(format!("{}  = {}\nrate   = \"5/s\"", self.destination(), text(name)));
            if self.is_kafka() {
                out.commented("delay  = \"10s\"", "until your service has joined its group");
                out.commented("keys   = 1_000_000_000", "so that each record has a key of its own");
                out.add(format!("key    = {}\nfields = {{ id = \"{{key}}\" }}", text(&format!("{name}-{{k}}"))));
            } else {
                out.add(format!("fields = {{ id = {} }}", text(&format!("{name}-{{n}}"))));
            }
        }
    }

    fn service(&self, out: &mut Lines) {
        let reads = string_array(&self.reads);
        let (header, description) = match (self.reads.is_empty(), self.writes.first()) {
            (true, None) => ("[[consumer]]", String::new()),
            (true, Some(output)) => ("[[producer]]", format!("\n{}   = {}", self.destination(), text(output))),
            (false, Some(output)) if self.is_kafka() => {
                ("[[processor]]", format!("\nfrom    = {reads}\nto      = {}", text(output)))
            }
            (false, _) => ("[[consumer]]", format!("\n{}s  = {reads}", self.destination())),
        };
        out.add("");
        out.commented(header, "your service");
        out.add(format!("name    = {}{description}\ncommand = {}", text(&self.name), string_array(&self.command)));
        out.commented(format!("dir     = {}", text(&self.dir)), "its files, relative to this file");
        let variable = if self.is_kafka() { "KAFKA_BOOTSTRAP = \"{bootstrap}\"" } else { "AMQP_URL = \"{url}\"" };
        let comment = format!("localhost:{} leads to the cluster too", self.system.client_port());
        out.commented(format!("env     = {{ {variable} }}"), &comment);
        if self.is_kafka() && !self.reads.is_empty() {
            out.commented(format!("# group = {}", text(&self.name)), "its group.id, for conditions and selectors");
        }
        if self.reads.is_empty() || self.output().is_none() {
            out.commented(
                "# facts = { done = 'done (\\S+)' }",
                "each matching line of its output is a fact with that id",
            );
        }
    }

    /// The service is killed while its output is blocked. A service that has committed or acknowledged the input by
    /// then loses it.
    fn faults(&self, out: &mut Lines) {
        out.add("\n[phases]\nwarmup = \"15s\"");
        out.commented("chaos  = \"35s\"", "fault times count from its start");
        match self.is_kafka() && !self.reads.is_empty() {
            true => out.commented("settle = \"70s\"", "a killed member blocks its group for session.timeout.ms: 45s"),
            false => out.add("settle = \"70s\""),
        }
        match self.system {
            System::Kafka => self.kafka_faults(out),
            System::RabbitMq => self.rabbitmq_faults(out),
            System::ActiveMq => self.activemq_faults(out),
        }
        out.add("");
        out.commented("# [chaos]", "with this line, each seed also draws faults of its own");
    }

    /// The kill comes last, because the service then waits for its old session to expire.
    fn kafka_faults(&self, out: &mut Lines) {
        let leader = |topic: &String| format!("leader({topic}/0)");
        if let Some(input) = self.reads.first() {
            out.stop(INPUT_RESTARTS, 1, "shutdown", &leader(input), 3);
        }
        if let Some(output) = self.output().map(leader) {
            out.stop("the leader of the output fails", 6, "crash", &output, 12);
            let link = format!("from = {}\nto   = {}\nfor  = \"10s\"", text(&self.name), text(&output));
            out.fault(OUTPUT_WAITS, 22, "partition", &link);
        }
        // Clients commit every 5 s by default.
        out.stop(SERVICE_DIES, 29, "kill-client", &self.name, 3);
        if let Some(output) = self.output().map(leader) {
            // The kernel would deliver the dead process's last requests after the partition.
            let link = format!("from = {}\nto   = {}\noptional = true", text(&self.name), text(&output));
            out.fault("so are the requests that were still on their way", 30, "reset-connections", &link);
        }
    }

    fn rabbitmq_faults(&self, out: &mut Lines) {
        let leader = |queue: &String| format!("leader({queue})");
        if let Some(output) = self.output().map(leader) {
            out.fault(OUTPUT_WAITS, 1, "isolate", &format!("node = {}\nfor  = \"10s\"", text(&output)));
        }
        // The service returns after the election. A channel's first publish would wait a net tick for the old leader.
        out.stop(SERVICE_DIES, 3, "kill-client", &self.name, 12);
        if let Some(input) = self.reads.first() {
            if self.output().is_none() {
                out.stop("the service dies again, while it works off the backlog", 16, "kill-client", &self.name, 2);
            }
            out.stop(INPUT_RESTARTS, 25, "shutdown", &leader(input), 3);
        }
    }

    fn activemq_faults(&self, out: &mut Lines) {
        if self.output().is_some() {
            let link = format!("from = {}\nto   = \"brokers\"", text(&self.name));
            out.fault(OUTPUT_WAITS, 1, "hold", &format!("api  = \"transfer\"\n{link}\nuntil = \"5s\""));
        }
        out.stop(SERVICE_DIES, 3, "kill-client", &self.name, 5);
        out.stop("so is all that has not reached the store", 4, "crash", "primary", 2);
        out.stop("the broker restarts under the running service", 25, "shutdown", "primary", 3);
    }

    fn flows(&self, out: &mut Lines) {
        let (item, by) = (self.item(), if self.is_kafka() { "key" } else { "id" });
        let flow = |from: &str, to: &str, by: &str| {
            format!(
                "flows = [{{ from = {}, to = {}, by = \"{by}\", times = \"at-least-once\" }}]",
                text(from),
                text(to)
            )
        };
        out.add("\n[expect]");
        match (self.reads.first(), self.output()) {
            (Some(input), Some(output)) => {
                out.add(match self.is_kafka() {
                    true => "# Each input needs an output with the same key. If your service changes or drops keys, write\n\
                             # by = \"id\" to compare that JSON field instead, or by = \"value\" if it copies the values.",
                    false => "# Each input needs an output with the same JSON field `id`. If your service keeps another field,\n\
                              # name that one in `fields` and in `by`.",
                });
                if self.reads.len() + self.writes.len() > 2 {
                    out.add("# Only this pair is compared: add a flow for each further one.");
                }
                out.add(flow(input, output, by));
            }
            (input, output) => {
                out.add(format!(
                    "# Nothing checks the service's work yet. Let it print the id of each {item} that it has"
                ));
                out.add("# finished, adapt `facts` above to that line, and switch on `facts` and this flow:");
                let from = input.map_or(if output.is_some() { "fact(done)" } else { "INPUT" }, String::as_str);
                out.add(format!("# {}", flow(from, output.map_or("fact(done)", String::as_str), "id")));
            }
        }
    }
}
