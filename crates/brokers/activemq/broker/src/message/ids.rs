//! Writes AMQP's message and correlation ids as strings of JMS, and reads them back. A prefix keeps their type.

use amqp::v10::{MessageId, Uuid};

const STRING: &str = "AMQP_STRING:";
const ULONG: &str = "AMQP_ULONG:";
const BINARY: &str = "AMQP_BINARY:";
const UUID: &str = "AMQP_UUID:";

pub fn to_text(id: &MessageId) -> String {
    match id {
        MessageId::String(text) if [STRING, ULONG, BINARY, UUID].iter().any(|it| text.starts_with(it)) => {
            format!("{STRING}{text}")
        }
        MessageId::String(text) => text.clone(),
        MessageId::Ulong(number) => format!("{ULONG}{number}"),
        MessageId::Binary(bytes) => format!("{BINARY}{}", to_hex(bytes).to_uppercase()),
        MessageId::Uuid(uuid) => {
            let groups = [0..4, 4..6, 6..8, 8..10, 10..16].map(|range| to_hex(&uuid.as_inner()[range]));
            format!("{UUID}{}", groups.join("-"))
        }
    }
}

/// A text that does not have the form of its prefix stays a string.
pub fn from_text(text: &str) -> MessageId {
    let typed = || {
        let (prefix, rest) = text.split_at(text.find(':')? + 1);
        match prefix {
            STRING => Some(MessageId::String(rest.into())),
            ULONG => rest.parse().ok().map(MessageId::Ulong),
            BINARY => Some(MessageId::Binary(from_hex(rest)?.into())),
            UUID => Uuid::try_from(&from_hex(&rest.replace('-', ""))?[..]).ok().map(MessageId::Uuid),
            _ => None,
        }
    };
    typed().unwrap_or_else(|| MessageId::String(text.into()))
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn from_hex(text: &str) -> Option<Vec<u8>> {
    (0..text.len()).step_by(2).map(|start| u8::from_str_radix(text.get(start..start + 2)?, 16).ok()).collect()
}
