//! The composite types (section 1.4): their descriptors, and their fields in order with their defaults.

use super::error::{DecodeError, invalid};
use super::field::Field;
use super::{
    Accepted, Attach, Begin, ChannelMax, Close, DeliveryState, Described, Descriptor, Detach, Disposition, End, Error,
    Flow, Handle, Header, MaxFrameSize, Modified, Open, Outcome, Performative, Priority, Properties, Received,
    ReceiverSettleMode, Rejected, Released, SenderSettleMode, Source, Target, TargetArchetype, TerminusDurability,
    TerminusExpiryPolicy, Transfer, Value,
};

/// The numeric descriptors, and the names in their symbolic forms such as `amqp:open:list`.
#[rustfmt::skip]
const NAMES: [(u64, &str); 36] = [
    (0x10, "open"), (0x11, "begin"), (0x12, "attach"), (0x13, "flow"), (0x14, "transfer"), (0x15, "disposition"),
    (0x16, "detach"), (0x17, "end"), (0x18, "close"), (0x1d, "error"),
    (0x23, "received"), (0x24, "accepted"), (0x25, "rejected"), (0x26, "released"), (0x27, "modified"),
    (0x28, "source"), (0x29, "target"), (0x30, "coordinator"), (0x31, "declare"), (0x32, "discharge"), (0x33, "declared"),
    (0x34, "transactional-state"),
    (0x40, "sasl-mechanisms"), (0x41, "sasl-init"), (0x42, "sasl-challenge"), (0x43, "sasl-response"), (0x44, "sasl-outcome"),
    (0x70, "header"), (0x71, "delivery-annotations"), (0x72, "message-annotations"), (0x73, "properties"),
    (0x74, "application-properties"), (0x75, "data"), (0x76, "amqp-sequence"), (0x77, "amqp-value"), (0x78, "footer"),
];

/// The code and the name of a descriptor that the standard defines.
pub(super) fn identify(descriptor: &Descriptor) -> Option<(u64, &'static str)> {
    match descriptor {
        Descriptor::Code(wanted) => NAMES.into_iter().find(|(code, _)| code == wanted),
        Descriptor::Name(symbol) => {
            let (wanted, _) = symbol.strip_prefix("amqp:")?.split_once(':')?;
            NAMES.into_iter().find(|(_, name)| *name == wanted)
        }
    }
}

pub(super) fn code_of(value: &Value) -> Result<u64, DecodeError> {
    let Value::Described(described) = value else { return Err(invalid("expected a described value")) };
    match identify(&described.descriptor) {
        Some((0x30..=0x34, _)) => Err(DecodeError::Transaction),
        Some((code, _)) => Ok(code),
        None => Err(invalid("unknown descriptor")),
    }
}

/// The fields of a composite value with this code. Omitted fields are null.
pub(super) fn fields_of(value: Value, code: u64) -> Result<impl FnMut() -> Value, DecodeError> {
    if code_of(&value)? == code
        && let Value::Described(described) = value
        && let Value::List(fields) = described.value
    {
        let mut fields = fields.into_iter();
        return Ok(move || fields.next().unwrap_or(Value::Null));
    }
    Err(DecodeError::Invalid(format!("expected a list with the descriptor {code:#04x}")))
}

pub(super) fn compose(code: u64, mut fields: Vec<Value>) -> Value {
    while matches!(fields.last(), Some(Value::Null)) {
        fields.pop();
    }
    Value::Described(Box::new(Described { descriptor: Descriptor::Code(code), value: Value::List(fields) }))
}

/// Implements [`Field`] for structs. A field that has its default is encoded as null.
macro_rules! composites {
    ($($type:ident $code:literal { $($field:ident $(= $default:expr)?),* })*) => {$(
        impl Field for $type {
            #[allow(unused_mut, unused_variables, reason = "some types have no fields")]
            fn from_value(value: Value) -> Result<Self, DecodeError> {
                let mut next = fields_of(value, $code)?;
                Ok($type {$(
                    $field: match next() {
                        $(Value::Null => $default,)?
                        value => Field::from_value(value).map_err(|it| it.within(stringify!($field)))?,
                    },
                )*})
            }

            fn to_value(&self) -> Value {
                compose($code, vec![$($(if self.$field == $default { Value::Null } else)? { self.$field.to_value() }),*])
            }
        }
    )*};
}

composites! {
    Open 0x10 {
        container_id, hostname, max_frame_size = MaxFrameSize(u32::MAX), channel_max = ChannelMax(u16::MAX), idle_time_out,
        outgoing_locales, incoming_locales, offered_capabilities, desired_capabilities, properties
    }
    Begin 0x11 {
        remote_channel, next_outgoing_id, incoming_window, outgoing_window, handle_max = Handle(u32::MAX),
        offered_capabilities, desired_capabilities, properties
    }
    Attach 0x12 {
        name, handle, role, snd_settle_mode = SenderSettleMode::Mixed, rcv_settle_mode = ReceiverSettleMode::First, source,
        target, unsettled, incomplete_unsettled = false, initial_delivery_count, max_message_size, offered_capabilities,
        desired_capabilities, properties
    }
    Flow 0x13 {
        next_incoming_id, incoming_window, next_outgoing_id, outgoing_window, handle, delivery_count, link_credit, available,
        drain = false, echo = false, properties
    }
    Transfer 0x14 {
        handle, delivery_id, delivery_tag, message_format, settled, more = false, rcv_settle_mode, state, resume = false,
        aborted = false, batchable = false
    }
    Disposition 0x15 { role, first, last, settled = false, state, batchable = false }
    Detach 0x16 { handle, closed = false, error }
    End 0x17 { error }
    Close 0x18 { error }
    Error 0x1d { condition, description, info }
    Received 0x23 { section_number, section_offset }
    Accepted 0x24 {}
    Rejected 0x25 { error }
    Released 0x26 {}
    Modified 0x27 { delivery_failed, undeliverable_here, message_annotations }
    Source 0x28 {
        address, durable = TerminusDurability::None, expiry_policy = TerminusExpiryPolicy::SessionEnd, timeout = 0,
        dynamic = false, dynamic_node_properties, distribution_mode, filter, default_outcome, outcomes, capabilities
    }
    Target 0x29 {
        address, durable = TerminusDurability::None, expiry_policy = TerminusExpiryPolicy::SessionEnd, timeout = 0,
        dynamic = false, dynamic_node_properties, capabilities
    }
    Header 0x70 { durable = false, priority = Priority(4), ttl, first_acquirer = false, delivery_count = 0 }
    Properties 0x73 {
        message_id, user_id, to, subject, reply_to, correlation_id, content_type, content_encoding, absolute_expiry_time,
        creation_time, group_id, group_sequence, reply_to_group_id
    }
}

/// Implements [`Field`] for enums whose variants are composite types.
macro_rules! unions {
    ($($type:ident $name:literal { $($variant:ident $code:literal),* })*) => {$(
        impl Field for $type {
            fn from_value(value: Value) -> Result<Self, DecodeError> {
                match code_of(&value)? {
                    $($code => Field::from_value(value).map($type::$variant),)*
                    _ => Err(invalid(concat!("expected ", $name))),
                }
            }

            fn to_value(&self) -> Value {
                match self { $($type::$variant(it) => it.to_value()),* }
            }
        }
    )*};
}

unions! {
    Performative "a performative" {
        Open 0x10, Begin 0x11, Attach 0x12, Flow 0x13, Transfer 0x14, Disposition 0x15, Detach 0x16, End 0x17, Close 0x18
    }
    DeliveryState "a delivery state" { Received 0x23, Accepted 0x24, Rejected 0x25, Released 0x26, Modified 0x27 }
    Outcome "an outcome" { Accepted 0x24, Rejected 0x25, Released 0x26, Modified 0x27 }
    TargetArchetype "a target" { Target 0x29 }
}
