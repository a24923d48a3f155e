//! Defines the items at the ends of a flow, and extracts the part by which they are matched.

use std::fmt;

use bytes::Bytes;
use plan::FlowKey;
use serde_json::Value;
use trace::{DeadLetter, Event, EventId, Name, Partition, RemovalReason};

/// An event and its time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Stamp {
    /// The event's id.
    pub event: EventId,
    /// In nanoseconds.
    pub at: u64,
}

impl Stamp {
    /// The stamp of an event.
    pub fn of(event: &Event) -> Stamp {
        Stamp { event: event.id, at: event.at }
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3} s", self.at as f64 / 1e9)
    }
}

/// The location of an item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Location {
    /// A partition and an offset.
    Record(Partition, i64),
    /// A queue.
    Message(Name),
    /// The node that reported the fact.
    Fact(Name),
}

/// The state of an input at the end of the run, which explains it if it has no output.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Progress {
    /// The service committed or acknowledged the input.
    Done(Stamp),
    /// The service committed a later offset, and had never fetched the input.
    Skipped(Stamp),
    /// The service had not committed or acknowledged the input.
    Pending,
    /// No commit or acknowledgement can show how far the service got.
    Unknown,
    /// The queue removed the input for another reason than an acknowledgement.
    Removed(RemovalReason, DeadLetter, Stamp),
    /// The service gave up on the input, and copied it to this dead-letter topic or queue.
    DeadLettered(Name, Stamp),
    /// The broker confirmed the input and lost it.
    Lost,
    /// The input permits an output but needs none: it repeats another input, or was lost before its producer had a confirm.
    Optional,
}

/// A record, a message or a fact.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Item {
    /// A record's key, a message's `correlation-id` or `message-id`, or a fact's id.
    pub key: Option<Bytes>,
    /// A record's value, a message's body, or a fact's id.
    pub value: Option<Bytes>,
    /// The partition, queue or node that has the item.
    pub location: Location,
    /// The append, the enqueue or the report.
    pub stored: Stamp,
    /// Read only for inputs.
    pub progress: Progress,
}

/// The items at one end of a flow, oldest first.
#[derive(Default)]
pub struct End {
    /// The items that are known.
    pub items: Vec<Item>,
    /// The reason why there may have been more items, as a sentence without its full stop.
    pub gap: Option<String>,
}

/// The reason why an item cannot be matched.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NoId {
    NoKey,
    NoValue,
    NotJson,
    NoField,
}

impl Item {
    /// The part of the item that `by` selects. A JSON string is compared without its quotes, so `"17"` matches `17`.
    ///
    /// # Errors
    /// If the item has no such part.
    pub fn id(&self, by: &FlowKey) -> Result<Bytes, NoId> {
        let path = match by {
            FlowKey::Key => return self.key.clone().ok_or(NoId::NoKey),
            FlowKey::Value => return self.value.clone().ok_or(NoId::NoValue),
            FlowKey::Field(path) => path,
        };
        let value = self.value.as_ref().ok_or(NoId::NoValue)?;
        let json = serde_json::from_slice::<Value>(value);
        if matches!(self.location, Location::Fact(_)) && !json.as_ref().is_ok_and(Value::is_object) {
            return Ok(value.clone());
        }
        let json = json.map_err(|_| NoId::NotJson)?;
        match path.iter().try_fold(&json, |object, name| object.get(name)) {
            None | Some(Value::Null) => Err(NoId::NoField),
            Some(Value::String(text)) => Ok(text.clone().into()),
            Some(other) => Ok(other.to_string().into()),
        }
    }

    /// Every `by` that selects a field of the item's value.
    pub(crate) fn fields(&self) -> Vec<FlowKey> {
        let json = self.value.as_ref().and_then(|value| serde_json::from_slice::<Value>(value).ok());
        let mut fields = Vec::new();
        json.iter().for_each(|json| add_fields(json, &[], &mut fields));
        fields
    }
}

fn add_fields(json: &Value, path: &[String], fields: &mut Vec<FlowKey>) {
    for (name, value) in json.as_object().into_iter().flatten() {
        let path = [path, std::slice::from_ref(name)].concat();
        if value.is_object() { add_fields(value, &path, fields) } else { fields.push(FlowKey::Field(path)) }
    }
}
