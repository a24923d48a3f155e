//! Writes the commented scenario of `odradek new --command`.

use std::collections::BTreeSet;

use indexmap::IndexSet;
use plan::Terms;
use plan::write::{string_array, text};

use crate::help::templates::{Lines, ProgramTemplate, TemplateParts};
use crate::names::rules::free_name;
use crate::systems;

const ORDERED_FLOW_COMMENT: &str =
    "# Each input needs an output with the same JSON field `id`, in the order of its key.";

impl ProgramTemplate {
    /// Returns a scenario with input for the service, a flow through it, and faults that kill it while its output is
    /// not yet safe. The scenario is invalid if a name is.
    pub fn render(&self) -> String {
        self.render_with(None, false)
    }

    /// Like [`ProgramTemplate::render`], with inputs that share their keys, and a flow that keeps the order within each key.
    pub fn render_ordered(&self) -> String {
        self.render_with(None, true)
    }

    /// Like [`ProgramTemplate::render`], for a service that reads no topic or queue, and takes POST requests at this port and path.
    pub fn render_for_requests(&self, port: u16, path: &str) -> String {
        self.render_with(Some((port, path)), false)
    }

    /// Like [`ProgramTemplate::render`], without flows and hints. `address` is the port and the path for requests. With `has_sample`, the
    /// caller of this function adds the input.
    pub fn render_for_learning(&self, address: Option<(u16, &str)>, has_sample: bool) -> String {
        let mut out = Lines { is_terse: true, ..Lines::default() };
        self.render_parts(address, false, !has_sample, &mut out);
        out.text + "\n[expect]\n"
    }

    /// Adds the options with which Java or Node.js uses less CPU time. `None` for any other command.
    pub fn with_runtime_options(command: &[String]) -> Option<Vec<String>> {
        super::runtimes::with_faster_start(command)
    }

    fn render_with(&self, address: Option<(u16, &str)>, is_ordered: bool) -> String {
        let mut out = Lines::default();
        self.render_parts(address, is_ordered, true, &mut out);
        self.flows(address.is_some(), is_ordered, &mut out);
        out.text
    }

    fn render_parts(&self, address: Option<(u16, &str)>, is_ordered: bool, has_inputs: bool, out: &mut Lines) {
        self.head(out);
        (self.parts().destinations)(self, out);
        if has_inputs {
            self.inputs(is_ordered, out);
            address.iter().for_each(|(_, path)| self.caller(path, out));
        }
        self.service(address.map(|(port, _)| port), out);
        self.faults(out);
    }

    fn parts(&self) -> &'static TemplateParts {
        systems::of_system(self.system).program_template()
    }

    /// The key and the name of the table for a topic or a queue.
    fn destination(&self) -> &'static str {
        Terms::of(self.system).topic
    }

    fn item(&self) -> &'static str {
        Terms::of(self.system).record
    }

    /// The topics or queues that the service reads or writes, each once.
    pub(crate) fn destinations(&self) -> IndexSet<&String> {
        self.reads.iter().chain(&self.writes).collect()
    }

    /// The header of the service's table, and the keys with its input, if it is described as a consumer.
    pub(crate) fn as_consumer(&self) -> (&'static str, String) {
        ("[[consumer]]", format!("\n{}s  = {}", self.destination(), string_array(&self.reads)))
    }

    /// The first output that is not the first input.
    pub(crate) fn output(&self) -> Option<&String> {
        self.writes.iter().find(|name| Some(*name) != self.reads.first())
    }

    fn head(&self, out: &mut Lines) {
        let (name, item) = (&self.name, self.item());
        out.add("# `odradek sweep THIS-FILE --crash-points` crashes it at every step. `odradek explain WORD` explains a key.");
        out.add(format!("schema = 1\nname   = {}", text(name)));
        out.add(format!("intent = \"{name} loses no {item}, even if it is killed while its output has to wait.\"\n"));
        out.add(self.parts().cluster);
    }

    fn inputs(&self, is_ordered: bool, out: &mut Lines) {
        let mut services = BTreeSet::from([self.name.clone()]);
        for name in self.reads.iter().collect::<IndexSet<_>>() {
            out.add("");
            out.commented("[[producer]]", "the input; change `fields` to what your service expects");
            out.add(format!("name   = {}", text(&free_name(&format!("{name}-source"), &mut services))));
            out.add(format!("{}  = {}\nrate   = \"5/s\"", self.destination(), text(name)));
            (self.parts().input_fields)(name, is_ordered, out);
        }
    }

    fn caller(&self, path: &str, out: &mut Lines) {
        out.add("");
        out.commented("[[caller]]", "the input; change `fields` to what your service expects");
        out.add(format!("name   = {}", text(&format!("{}-caller", self.name))));
        out.add(format!("url    = {}", text(&format!("{{url:{}}}/{}", self.name, path.trim_start_matches('/')))));
        out.add("rate   = \"5/s\"\nfields = { id = \"request-{n}\" }");
        out.commented("fact   = \"accepted\"", "records each request that got a 2xx response, for use in flows");
        out.commented("# retries = 3", "if your clients repeat a request that failed");
    }

    fn service(&self, port: Option<u16>, out: &mut Lines) {
        let (header, description) = match (self.reads.is_empty(), self.writes.first()) {
            _ if let Some(port) = port => ("[[service]]", format!("\nport    = {port}")),
            (true, None) => ("[[consumer]]", String::new()),
            (true, Some(output)) => ("[[producer]]", format!("\n{}   = {}", self.destination(), text(output))),
            (false, _) => (self.parts().reading_service)(self),
        };
        out.add("");
        out.commented(header, "your service");
        out.add(format!("name    = {}{description}", text(&self.name)));
        match super::runtimes::with_faster_start(&self.command) {
            Some(command) => out.add(format!(
                "# Odradek added the runtime's options to save CPU time. You can remove them.\ncommand = {}",
                string_array(&command)
            )),
            None => out.add(format!("command = {}", string_array(&self.command))),
        }
        out.commented(format!("dir     = {}", text(&self.dir)), "the service's folder, relative to this file");
        let comment = format!("localhost:{} works too", self.system.client_port());
        out.commented(format!("env     = {{ {} }}", self.parts().variable), &comment);
        if !out.is_terse {
            (self.parts().optional_keys)(self, out);
        }
        if self.reads.is_empty() && port.is_none() || self.output().is_none() {
            out.commented(
                "# facts = { done = 'done (\\S+)' }",
                "records the id in each matching log line, for use in flows",
            );
        }
    }

    /// The service is killed while its output is blocked. A service that has committed or acknowledged the input by
    /// then loses it.
    fn faults(&self, out: &mut Lines) {
        out.add("\n[phases]\nwarmup = \"15s\"");
        out.commented("# warmups = 4", "speeds up a sweep, by starting the service only four times");
        (self.parts().phases_and_faults)(self, out);
    }

    fn flows(&self, has_caller: bool, is_ordered: bool, out: &mut Lines) {
        let (item, by) = (self.item(), if is_ordered { "id" } else { self.parts().flow_key });
        let order = if is_ordered { format!(", order = {}", text(self.parts().order_key)) } else { String::new() };
        let flow = |from: &str, to: &str, by: &str| {
            format!(
                "flows = [{{ from = {}, to = {}, by = \"{by}\", times = \"at-least-once\"{order} }}]",
                text(from),
                text(to)
            )
        };
        out.add("\n[expect]");
        let accepted = "fact(accepted)".to_owned();
        match (self.reads.first().or(has_caller.then_some(&accepted)), self.output()) {
            (Some(input), Some(output)) if has_caller => {
                out.add("# Each accepted request needs an output with the same JSON field `id`.");
                out.add(flow(input, output, "id"));
            }
            (Some(input), Some(output)) => {
                out.add(if is_ordered { ORDERED_FLOW_COMMENT } else { self.parts().flow_comment });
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
        out.commented(
            "# crash_points = \"quick\"",
            "makes `odradek test` try the likeliest crash points; true tries all",
        );
    }
}
