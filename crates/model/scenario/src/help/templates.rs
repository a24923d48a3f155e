//! Declares the parts of a new scenario that each kind of broker provides.

use plan::write::text;
use plan::{Duration, System};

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

/// The parts of the scenario that depend on the kind of broker, in the order of the file.
pub(crate) struct TemplateParts {
    /// The table `[cluster]`.
    pub(crate) cluster: &'static str,
    /// Writes the tables of the topics or queues.
    pub(crate) destinations: fn(&ProgramTemplate, &mut Lines),
    /// Writes the keys that give each record of the input with this name an id, and with `true` a key that others share.
    pub(crate) input_fields: fn(&str, bool, &mut Lines),
    /// The header of the table of a service that reads, and the keys with its input and output.
    pub(crate) reading_service: fn(&ProgramTemplate) -> (&'static str, String),
    /// The entry of `env` with the address of the cluster.
    pub(crate) variable: &'static str,
    /// Writes the further keys that the service may have, as comments.
    pub(crate) optional_keys: fn(&ProgramTemplate, &mut Lines),
    /// Writes `chaos` and `settle` of `[phases]`, and then the faults.
    pub(crate) phases_and_faults: fn(&ProgramTemplate, &mut Lines),
    /// The comment on the flow from the input to the output.
    pub(crate) flow_comment: &'static str,
    /// The value of `by` in that flow.
    pub(crate) flow_key: &'static str,
    /// The value of `order` in an ordered flow.
    pub(crate) order_key: &'static str,
}

/// The column at which the comment of a line begins.
const COMMENT_COLUMN: usize = 36;

pub(crate) const INPUT_RESTARTS: &str = "restarts the leader of the input";

pub(crate) const OUTPUT_WAITS: &str = "blocks the service's output";

pub(crate) const SERVICE_DIES: &str = "kills the service, which loses any work that is only in memory";

/// The text of a scenario.
#[derive(Default)]
pub(crate) struct Lines {
    pub(crate) text: String,
    /// Whether the comments that help to complete the scenario by hand are left out.
    pub(crate) is_terse: bool,
}

impl Lines {
    pub(crate) fn add(&mut self, lines: impl AsRef<str>) {
        self.text.extend([lines.as_ref(), "\n"]);
    }

    pub(crate) fn commented(&mut self, line: impl AsRef<str>, comment: &str) {
        let line = line.as_ref();
        if !self.is_terse {
            self.add(format!("{line:0$} # {comment}", COMMENT_COLUMN - 1));
        } else if !line.starts_with('#') {
            self.add(line);
        }
    }

    pub(crate) fn chaos(&mut self, seconds: u32) {
        self.commented(format!("chaos  = \"{seconds}s\""), "the `at` of a fault counts from the start of this phase");
    }

    pub(crate) fn fault(&mut self, comment: &str, at_seconds: u32, kind: &str, parameters: &str) {
        self.add("");
        self.commented("[[fault]]", comment);
        self.add(format!("at   = \"{at_seconds}s\"\nkind = \"{kind}\"\n{parameters}"));
    }

    pub(crate) fn stop(&mut self, comment: &str, at_seconds: u32, kind: &str, node: &str, down_seconds: u32) {
        self.fault(comment, at_seconds, kind, &format!("node = {}\ndown = \"{down_seconds}s\"", text(node)));
    }

    /// Adds a kill right after the service has acknowledged an input, if it makes a step with this name.
    pub(crate) fn kill_after(&mut self, at_seconds: u32, service: &str, step: &str) {
        let keys =
            format!("step = {{ service = {}, after = \"{step}\" }}\nnode = \"emitter\"\ndown = \"1s\"", text(service));
        self.fault(
            "kills the service right after it acknowledges an input",
            at_seconds,
            "kill-client",
            &(keys + "\noptional = true"),
        );
    }

    /// Adds a pause of 2 s, so that the next fault finds inputs that the service has not processed.
    pub(crate) fn pause(&mut self, at_seconds: u32, service: &str) {
        let keys = format!("node = {}\nfor  = \"2s\"", text(service));
        self.fault("pauses the service, so that inputs are waiting at the next fault", at_seconds, "pause", &keys);
    }
}

/// The values of the variant `search` that depend on the kind of broker.
pub(crate) struct SearchVariant {
    /// The duration of settle. A queue broker's clients may need two minutes for TCP's next retransmission.
    pub(crate) settle: Duration,
    /// The value of `[chaos] max_down`, as TOML.
    pub(crate) max_down: &'static str,
    /// An anomaly that the drawn faults cause in a correct system, and that the variant adds to `expect.allow`.
    pub(crate) allow: Option<&'static str>,
}
