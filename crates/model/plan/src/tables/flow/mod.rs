//! The entries of `expect.flows`, by which the work of services is judged.

pub mod matching;

use std::fmt;

use crate::keys::{Choice, Custom, Section, declare_keys};
use crate::{Allowance, Duration};

declare_keys! {
    /// An expectation that each item of one place appears in another.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Flow {
        /// The place of the outputs.
        pub to: FlowEnd = FlowEnd::Messages(String::new()),
        /// The part of an item by which an output is matched with its input, if one key or field serves all ends.
        pub by: FlowKey = FlowKey::Value,
        /// The further places at which an output counts, if `to` is a list.
        pub alternatives: Vec<FlowEnd>,
        /// The id at each of [`Flow::ends`]. Empty if `by` serves all.
        pub parts: Vec<matching::Part>,
        /// The entries of `values`, `same_in_repeats` and `aggregates`.
        pub values: Vec<matching::ValueCheck>,
        /// The fields of `aggregates` that have `initial`, with its value.
        pub initial_values: Vec<(matching::Field, matching::Initial)>,
    }

    /// The keys of an entry of `flows`.
    pub mod keys {
        /// The inputs: a topic of Kafka, a queue, or `fact(NAME)`.
        FROM("from", example = r#""orders""#): FlowEnd = FlowEnd::Messages(String::new()), required => from;
        /// The outputs: a topic of Kafka, a queue, or `fact(NAME)`. With a list of them, an output at any of them
        /// counts.
        TO("to", example = r#""invoices""#): String;
        /// The part that an input and its output share: "key" (in a queue, the `correlation-id` or else the
        /// `message-id`), "value", the path of a JSON field, "header(NAME)" or "segment(N)". `{ field, pattern }` finds
        /// the id inside a text, and `{ from, to }` names a part for each side. With only `{ from }`, the input's id
        /// may be anywhere in an output, as a whole value or word. Write ".key" for a field named `key`. A
        /// fact's id is compared as it is, or by that field if it is a JSON object. Without `by`, `aggregates` cover
        /// all inputs.
        BY("by", example = r#""order.id""#): Custom;
        /// The inputs that need an output. Each field has a value, a list of values, or a table with `not`, `pattern`,
        /// `min` or `max`. An output of any other input is unexpected.
        WHERE("where", example = r#"{ type = "order" }"#): Vec<matching::Filter> = Vec::new() => filters;
        /// With programs: the producers or callers whose inputs are judged, also where other flows have led them to `from`. Other
        /// traffic and unfinished `histories` are only counted; default: all items of `from` are judged.
        SENT_BY("sent_by", example = r#"["shop"]"#): Vec<String> = Vec::new() => sent_by;
        /// The items of `to` that are outputs of this flow, written as in `where`; default: all.
        WHERE_OUTPUT("where_output", example = r#"{ type = "billed" }"#):
            Vec<matching::Filter> = Vec::new() => output_filters;
        /// The values that each output must have. Each field has a test as in `where`, or a table with one of `copy`,
        /// `contains`, `change` and `present`.
        VALUES("values", example = r#"{ status = "paid", total = { copy = "amount" } }"#): Custom;
        /// The fields in which all outputs of one input must agree, such as an invoice's number.
        SAME_IN_REPEATS("same_in_repeats", example = r#"["number"]"#): Custom;
        /// The fields whose final values follow from all inputs with the output's id. Each has a table with `sum` and
        /// optionally `factor`, with `count`, or with `last`. `initial` gives the first value of a sum or a count, or a table
        /// with that of each id. The default of `times` is then "exactly-once".
        AGGREGATES("aggregates", example = r#"{ balance = { sum = "amount" }, payments = { count = 1 } }"#): Custom;
        /// The unit to which `times` applies: "input", the default; "id", so that all inputs with one id count as one;
        /// or "request", so that the same request of two callers counts twice.
        PER("per", example = r#""id""#): matching::Per = matching::Per::Input => per;
        /// The number of outputs for each input: "at-least-once", the default, "exactly-once" or "at-most-once".
        TIMES("times", example = r#""exactly-once""#): Times = Times::AtLeastOnce, always => times;
        /// A part of the input, written as in `by`. Inputs that agree in it must get their first outputs in their own
        /// order; default: any order.
        ORDER("order", example = r#""key""#): Option<matching::Field> = None => order;
        /// The longest permitted time from an input to its first output, also during faults; default: no limit.
        WITHIN("within", example = r#""30s""#): Option<Duration> = None => within;
    }
}

/// One end of a [`Flow`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FlowEnd {
    /// The records of a topic, or the messages of a queue.
    Messages(String),
    /// The facts with this name.
    Facts(String),
}

/// The part of an item that a [`Flow`] compares.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FlowKey {
    /// The key.
    Key,
    /// The whole value or body.
    Value,
    /// A field of a JSON value, given by the names on its path.
    Field(Vec<String>),
}

/// The number of outputs that a [`Flow`] requires for each input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Times {
    /// One or more.
    AtLeastOnce,
    /// One.
    ExactlyOnce,
    /// None or one.
    AtMostOnce,
}

impl Flow {
    /// A flow whose other keys have their defaults.
    pub fn new(from: FlowEnd, to: FlowEnd, by: FlowKey, times: Times) -> Flow {
        Flow { from, to, by, times, ..Flow::blank() }
    }

    /// The name of a flow's violations in signatures, in `expect.violation` and in `expect.allow`.
    pub const SLUG: &'static str = "flow";

    /// The ways in which a flow fails. A signature continues with `/FROM/TO`.
    #[rustfmt::skip] // one row per line
    pub const ANOMALIES: &'static [Allowance] = &[
        Allowance { slug: "flow/missing", meaning: "An input has no output, although the service has committed or acknowledged it, or is idle." },
        Allowance { slug: "flow/skipped", meaning: "An input has no output, because the service never fetched it and went on at a later offset." },
        Allowance { slug: "flow/duplicate", meaning: "An input has more outputs than `times` permits." },
        Allowance { slug: "flow/unexpected", meaning: "An output has no input, or only one that `where` excludes." },
        Allowance { slug: "flow/dead-lettered", meaning: "An input has no output, because its queue dead-lettered it." },
        Allowance { slug: "flow/dropped", meaning: "An input has no output, because its queue dropped it." },
        Allowance { slug: "flow/lost", meaning: "An input has no output, because the broker lost it." },
        Allowance { slug: "flow/unfinished", meaning: "An input has no output yet when the run ends: the service is slow or stuck." },
        Allowance { slug: "flow/stalled", meaning: "None of the inputs that arrived after the last fault has an output, even if single losses are permitted or accepted." },
        Allowance { slug: "flow/idle", meaning: "No input is known to have arrived after the last fault, so the run is incomplete. Allow this for a finite input." },
        Allowance { slug: "flow/late", meaning: "The first output of an input came later than `within` permits." },
        Allowance { slug: "flow/reordered", meaning: "The first output of an input came before that of an earlier input with the same value of `order`." },
        Allowance { slug: "flow/wrong", meaning: "An output does not have the `values` that the flow requires." },
        Allowance { slug: "flow/stuck", meaning: "An input has no output, and its row is still unfinished, or its message still waits for the next service." },
        Allowance { slug: "flow/parked", meaning: "An input has no output, because a program copied it to a topic or queue from which nothing takes it." },
        Allowance { slug: "flow/ended-otherwise", meaning: "An input has no output, because the service took another path, such as cancelling the order." },
        Allowance { slug: "flow/waiting", meaning: "An input still waits for its retry in a topic or queue, so the run is incomplete." },
        Allowance { slug: "flow/differs", meaning: "The rows, messages or requests of an input differ from those in the undisturbed run of `expect.reference`." },
    ];
}

impl Times {
    /// Every number with its name.
    pub const NAMES: [(&'static str, Times); 3] = [
        ("at-least-once", Times::AtLeastOnce),
        ("exactly-once", Times::ExactlyOnce),
        ("at-most-once", Times::AtMostOnce),
    ];
}

impl fmt::Display for Times {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Times::NAMES[*self as usize].0)
    }
}

/// Prints the value of `from` or `to`.
impl fmt::Display for FlowEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FlowEnd::Messages(name) => f.write_str(name),
            FlowEnd::Facts(name) => write!(f, "fact({name})"),
        }
    }
}

/// Prints the value of `by`.
impl fmt::Display for FlowKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FlowKey::Key => f.write_str("key"),
            FlowKey::Value => f.write_str("value"),
            FlowKey::Field(names) => match names.join(".") {
                path if path == "key" || path == "value" || path.starts_with("$.") => write!(f, ".{path}"),
                path if path.starts_with("header(") || path.starts_with("segment(") => write!(f, ".{path}"),
                path => f.write_str(&path),
            },
        }
    }
}

impl Choice for Times {
    fn choices() -> Vec<(&'static str, Times)> {
        Times::NAMES.to_vec()
    }
}
