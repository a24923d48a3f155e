//! The table `[expect]`.

use indexmap::IndexMap;

use super::input::Schema;
use crate::keys::{Custom, declare_keys};
use crate::{Condition, Duration, Flow, Oracle, Reference};

declare_keys! {
    /// The expectations by which a run passes or fails.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Expect {}

    /// The keys of the table.
    pub mod keys {
        /// The oracles that check the run: "default" is all of them, a name adds one, "-name" removes one. A list with
        /// only removals starts from "default". `flows` and `never` are checked in any case.
        ALWAYS("always", example = r#"["default"]"#):
            Vec<String> = vec!["default".to_owned()], always, without_cluster => always;
        /// Conditions that must not be true at any moment. `orders/*` means any partition here.
        NEVER("never", example = r#"["blocked(orders) > 30s", "send-failed"]"#):
            Vec<Condition> = Vec::new(), always, without_cluster => never;
        /// Marks that a sweep should reach.
        SOMETIMES("sometimes", example = r#"["leader-changed"]"#): Vec<String> = Vec::new(), always => sometimes;
        /// Anomalies that this configuration legally permits. Each entry is an anomaly, an oracle, a prefix of a
        /// violation's signature, or "known-difference".
        ALLOW("allow", example = r#"["redelivery"]"#): Vec<String> = Vec::new(), always, without_cluster => allow;
        /// Conditions that must become true after healing.
        EVENTUALLY("eventually", example = r#"[{ that = "isr(orders/*) == 3", within = "30s" }]"#):
            Vec<Eventually> = Vec::new(), always, without_cluster => eventually;
        /// Violations that must all be found, each named by its oracle or as "flow"; any other fails the run.
        VIOLATION("violation", example = r#"["lost-write"]"#):
            Vec<String> = Vec::new(), always, without_cluster => violation;
        /// Whether `odradek test` also runs `sweep --crash-points`, and keeps its table as a snapshot. With "quick" it
        /// tries only the likeliest cells, and keeps the steps. Other commands do not read this key; default: false.
        CRASH_POINTS("crash_points", example = r#""quick""#): Custom, without_cluster;
        /// The outputs that each input must have.
        FLOWS("flows", example = r#"[{ from = "orders", to = "invoices", by = "key" }]"#):
            Vec<Flow> = Vec::new(), without_cluster => flows;
        /// The effects of an input that no check covers. Each result lists them in a warning; `odradek new --learn`
        /// writes them.
        UNCHECKED("unchecked", example = r#"["a repeated mail"]"#):
            Vec<String> = Vec::new(), without_cluster => unchecked;
        /// The programs that consume messages, and whose work no flow or query is meant to check. A run with any other
        /// such program is incomplete.
        UNCHECKED_SERVICES("unchecked_services", example = r#"["audit"]"#):
            Vec<String> = Vec::new() => unchecked_services;
        /// Settings of durability, replication or timeouts that your files have and a run does not apply. A run is
        /// incomplete until each is removed from this list. `--properties` and `odradek new` add them.
        IGNORED_SETTINGS("ignored_settings", example = r#"["forceSync (zoo.cfg:2)"]"#):
            Vec<String> = Vec::new(), without_cluster => ignored_settings;
        /// The effects that no check covers, although a loss there could matter. A run is incomplete
        /// until each has a check, or is moved to `unchecked`. `odradek new --learn` writes them.
        UNDECIDED("undecided", example = r#"["db.totals: no formula gives `sum`"]"#):
            Vec<String> = Vec::new(), without_cluster => undecided;
        /// The subscriptions that get no message, and the declared topics, queues and stubs to which nothing is written. Any other
        /// makes a table of crash points incomplete; without this key, the table only lists it. `odradek new --learn` writes them.
        UNREACHED("unreached", example = r#"["queue refunds"]"#): Option<Vec<String>> = None, without_cluster => unreached;
        /// With programs and `flows`: compares the rows, messages and requests of each input with those in a run without
        /// faults, which gets one input at a time.
        REFERENCE("reference", example = r#"{ except = ["db.orders: attempts"] }"#):
            Option<Reference> = None, without_cluster => reference;
        /// The `.proto` or `.avsc` file with which flows read the bodies in a topic or a queue, or those of the requests
        /// that are a stub's fact, if no registry has their schema. `{ file = "...", message = "..." }` chooses a message.
        SCHEMAS("schemas", example = r#"{ invoices = "invoice.proto" }"#):
            IndexMap<String, Schema> = IndexMap::new(), without_cluster => schemas;
        /// Whether a table of crash points has a run with `phases.odd_inputs`; default: false.
        ODD_INPUTS("odd_inputs", example = "true"): bool = false, without_cluster => odd_inputs;
        /// The most by which the connections or the threads of a program may have grown at the end of a run. A table of
        /// crash points then has a run with more inputs than this; default: no limit.
        MAX_GROWTH("max_growth", example = "250"): Option<u32> = None, range(1, 10_000), without_cluster => max_growth;
    }
}

declare_keys! {
    /// A condition that must become true during settle.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Eventually {}

    /// The keys of an entry of `eventually`.
    pub mod eventually {
        /// The condition that must become true.
        THAT("that", example = r#""lag(mail) == 0""#): Condition = Condition::All(Vec::new()), required => that;
        /// The deadline, from the start of settle.
        WITHIN("within", example = r#""30s""#): Duration, required => within;
    }
}

impl Expect {
    /// The entry of `allow` with which a run can pass although it met a known difference from the original broker.
    pub const KNOWN_DIFFERENCE: &str = "known-difference";

    /// The oracles that `always` names explicitly.
    pub fn named_oracles(&self) -> impl Iterator<Item = &str> {
        self.always.iter().map(String::as_str).filter(|entry| *entry != "default" && !entry.starts_with('-'))
    }

    /// The slugs of the oracles that judge a run of Kafka, in catalogue order: `default` is every implemented one.
    /// [`Plan::oracles`](crate::Plan::oracles) serves any system.
    pub fn oracles(&self) -> Vec<&'static str> {
        self.oracles_among(crate::ORACLES)
    }

    /// The slugs of the oracles in `catalogue` ([`ORACLES`](crate::ORACLES) or
    /// [`QUEUE_ORACLES`](crate::QUEUE_ORACLES)) that `always` selects, in its order.
    pub fn oracles_among(&self, catalogue: &[Oracle]) -> Vec<&'static str> {
        let is_listed = |slug: &str| self.always.iter().any(|entry| entry == slug);
        let is_selected = |oracle: &&Oracle| {
            let included = (is_listed("default") && oracle.implemented) || is_listed(oracle.slug);
            included && !is_listed(&format!("-{}", oracle.slug))
        };
        catalogue.iter().filter(is_selected).map(|oracle| oracle.slug).collect()
    }
}
