//! Defines the counts of a flow in a run's record.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use trace::Mistake;

/// The counts of one flow, whether or not its `times` and `expect.allow` permit them.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FlowRecord {
    /// For example `orders to invoices`.
    pub flow: String,
    /// The inputs that were compared.
    pub inputs: u64,
    /// The inputs that will never get an output.
    pub lost: u64,
    /// The outputs that repeat another.
    pub duplicates: u64,
    /// The inputs that have no output: the sum of `lost`, `waiting`, `parked` and `ended_otherwise`.
    #[serde(default)]
    pub without_output: u64,
    /// The inputs that are unfinished, or wait for a retry.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub waiting: u64,
    /// The inputs that are kept as dead letters.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub parked: u64,
    /// The inputs for which the service took another path, such as cancelled orders.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub ended_otherwise: u64,
    /// The inputs whose outputs lack the flow's `values`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub wrong: u64,
    /// Only in the record of `expect.reference`: the inputs whose effects differ from those in the undisturbed run.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub differing: u64,
    /// The fields in which any output differs from the flow's `values`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub differing_fields: BTreeSet<String>,
    /// The longest time from an input to its first output. `None` if no output has a time, as the rows of a query have none.
    #[serde(default)]
    pub longest_delay_ms: Option<u64>,
    /// The known mistakes that the steps of the programs prove, by the signature of their violation.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub mistakes: BTreeMap<String, Mistake>,
    /// The distinct causes of each violation, by its signature. Only a run with programs has any.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub causes: BTreeMap<String, Vec<crate::causes::Cause>>,
    /// The size and the example of each violation, by its signature.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub harms: BTreeMap<String, FlowHarm>,
    /// The distinct behaviours of the inputs of each violation, by its signature.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub behaviours: BTreeMap<String, BTreeSet<Behaviour>>,
    /// The parts that the first outputs have in common. Only a run with programs has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub output: Option<OutputShape>,
}

/// The parts of the summary of a flow's violation.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FlowHarm {
    /// The number of inputs or outputs that violate the flow.
    pub count: u64,
    /// The number of all inputs, or of all outputs.
    pub total: u64,
    /// For example `2 of 50 inputs have no output`.
    pub headline: String,
    /// The sentences about the example, without the last full stop.
    pub detail: String,
    /// The way to accept a violation that a correct service may have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub advice: Option<String>,
}

/// The names of the parts of an output, without their values.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct OutputShape {
    /// Whether the output is a record of Kafka with a key.
    pub has_key: bool,
    /// The field or header that has the value of the key.
    pub key_field: Option<String>,
    /// The headers, without those of the transport and of tracing.
    pub headers: BTreeSet<String>,
    /// The paths of the fields of the body.
    pub fields: BTreeSet<String>,
}

impl OutputShape {
    /// The field that is the key, `set` for any other key, or `none`.
    pub fn describe_key(&self) -> String {
        let without_field = if self.has_key { "set" } else { "none" };
        self.key_field.clone().unwrap_or_else(|| without_field.to_owned())
    }
}

/// All that is unusual about one input: the signatures of its violations, and its differences from the undisturbed run.
pub type Behaviour = BTreeSet<String>;

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl FlowRecord {
    /// The headers of a table of flows.
    pub const HEADERS: [&str; 5] = ["flow", "inputs", "without output", "repeated", "longest delay"];

    /// The flow's row below [`FlowRecord::HEADERS`].
    pub fn cells(&self) -> [String; 5] {
        let [inputs, without_output, repeated] =
            [self.inputs, self.without_output, self.duplicates].map(|it| it.to_string());
        let delay = self.longest_delay_ms.map_or("-".to_owned(), |ms| format!("{:.1} s", ms as f64 / 1e3));
        [self.flow.clone(), inputs, without_output, repeated, delay]
    }
}
