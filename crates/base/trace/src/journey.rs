//! Defines the journey of a message that violates a flow. It has its own texts, so it can be shown without any other event.

use serde::{Deserialize, Serialize};

use crate::EventId;

/// The first message of a flow's violation, beside one that succeeded.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Journey {
    /// The flow's name, such as `orders to invoices`.
    pub flow: String,
    /// The failing message, and then the nearest one that succeeded, if there is one.
    pub messages: Vec<JourneyMessage>,
    /// The known mistake that the order of the steps proves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mistake: Option<Mistake>,
    /// The limits of the rows, one sentence each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub caveats: Vec<String>,
}

/// The rows of one message.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct JourneyMessage {
    /// The id by which the flow matches the message.
    pub id: String,
    /// The result in a few words, such as `no invoice`.
    pub result: String,
    /// In the order of time.
    pub rows: Vec<JourneyRow>,
}

/// An arrow between two participants, or a note on one or on all.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct JourneyRow {
    /// Nanoseconds since the start of the run.
    pub at: u64,
    /// The row's event, or the last one before it.
    pub event: EventId,
    /// The kind of row.
    pub kind: JourneyRowKind,
    /// A node, or `broker` for any broker. Empty for a note on all participants.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub from: String,
    /// The receiver. Empty for a note.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub to: String,
    /// The label.
    pub text: String,
}

/// The kind of a [`JourneyRow`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JourneyRowKind {
    /// A request, a delivery or an acknowledgement.
    Request,
    /// A successful response.
    Response,
    /// An error, a rejection, or a request without a response.
    Error,
    /// A fault, or the end or pause of a process.
    Fault,
    /// A line that a program printed.
    Printed,
    /// An output of the flow.
    Output,
    /// The violation.
    Violation,
    /// Anything else, such as the append of the input.
    #[default]
    #[serde(other)]
    Note,
}

/// A known mistake of a service.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Mistake {
    /// The mistake's heading in docs/guides/service-mistakes.md.
    pub slug: String,
    /// The service's action, as a sentence without its full stop.
    pub text: String,
    /// The correction, in whole sentences.
    pub remedy: String,
}

impl Mistake {
    /// Returns the section of the manual that explains the mistake.
    pub fn guide(&self) -> String {
        format!("docs/guides/service-mistakes.md#{}", self.slug)
    }
}
