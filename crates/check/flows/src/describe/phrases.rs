//! Words the parts that many sentences share.

use plan::FlowKey;
use plan::matching::{Field, Part};
use trace::{RemovalReason, StopReason};

use crate::history::Stop;
use crate::item::{Item, Location};

/// The maximum number of characters of a key or value in a sentence.
const MAX_QUOTED: usize = 60;

/// For example ``key `customer-3` ``.
pub fn labelled(part: &Part, id: &[u8]) -> String {
    if *part == Part::of_all() {
        return "no id".to_owned();
    }
    if part.pattern.is_some() {
        return format!("id {}", quote(id));
    }
    match &part.field {
        Field::Content(FlowKey::Field(path)) => format!("{} {}", path.join("."), quote(id)),
        field => format!("{field} {}", quote(id)),
    }
}

/// The location and time of an item, as the predicate of a sentence.
pub fn stored(item: &Item) -> String {
    match item.location {
        Location::Record(partition, offset) => format!("reached {partition} offset {offset} at {}", item.stored),
        Location::Message(queue) => format!("entered {queue} at {}", item.stored),
        Location::Fact(node) => format!("was reported by {node} at {}", item.stored),
        Location::Request(node) => format!("was requested by {node} at {}", item.stored),
        Location::Row { server, has_origin: true } => {
            format!("is a row in {server}, and its input arrived at {}", item.stored)
        }
        Location::Row { server, has_origin: false } => format!("is a row in {server}"),
    }
}

pub fn stopped(Stop { node, reason, stamp }: &Stop) -> String {
    let verb = match reason {
        StopReason::Crash => "was killed",
        StopReason::PowerLoss => "lost power",
        StopReason::Panic => "panicked",
        StopReason::Exit => "exited",
    };
    format!("{node} {verb} at {stamp}")
}

pub fn removal_reason(reason: RemovalReason) -> &'static str {
    match reason {
        RemovalReason::Acked => "a consumer acknowledged it",
        RemovalReason::Rejected => "a consumer rejected it",
        RemovalReason::Expired => "it had expired",
        RemovalReason::MaxLength => "the queue was over its length limit",
        RemovalReason::DeliveryLimit => "it had reached the delivery limit",
        RemovalReason::Purged => "a client purged the queue",
    }
}

pub fn quote(bytes: &[u8]) -> String {
    let text = match str::from_utf8(bytes) {
        Ok(text) if !text.contains(state::is_unprintable) => text.to_owned(),
        _ => bytes.escape_ascii().to_string(),
    };
    format!("`{}`", strings::shorten(&text, MAX_QUOTED, "..."))
}

pub fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", verb(count, "", "s"))
}

pub fn verb(count: usize, singular: &'static str, plural: &'static str) -> &'static str {
    if count == 1 { singular } else { plural }
}
