//! The properties in the content header of a message.

use amq_protocol_types::{FieldTable, ShortString};
use bytes::Bytes;

use super::field::{Field, Reader, Writer};

macro_rules! properties {
    ($($(#[$doc:meta])* $bit:literal $field:ident: $type:ty,)*) => {
        /// The properties of the class `basic`. On the wire, one flag for each says whether it is present.
        #[derive(Clone, Debug, Default, PartialEq)]
        pub struct Properties {
            $($(#[$doc])* pub $field: Option<$type>,)*
        }

        impl Properties {
            /// Decodes the flags and the property list. Returns `None` if they are invalid.
            pub fn decode(bytes: &[u8]) -> Option<Properties> {
                let reader = &mut Reader::new(bytes);
                let flags = u16::read(reader)?;
                let properties = Properties {
                    $($field: if flags & 1 << $bit != 0 { Some(Field::read(reader)?) } else { None },)*
                };
                reader.rest().is_empty().then_some(properties)
            }

            /// Encodes the flags and the property list. `headers` are written in the order of their names.
            pub fn encode(&self) -> Bytes {
                let mut writer = Writer::default();
                ($(u16::from(self.$field.is_some()) << $bit)|*).write(&mut writer);
                $(self.$field.iter().for_each(|value| value.write(&mut writer));)*
                writer.finish().into()
            }
        }
    };
}

properties! {
    /// The MIME type of the body.
    15 content_type: ShortString,
    /// The MIME content encoding of the body, such as `gzip`.
    14 content_encoding: ShortString,
    /// The application's headers, which a headers exchange routes by.
    13 headers: FieldTable,
    /// 1 for a transient message, 2 for a persistent one.
    12 delivery_mode: u8,
    /// The priority; higher is delivered earlier.
    11 priority: u8,
    /// The application's id of the request that this message responds to.
    10 correlation_id: ShortString,
    /// The queue for responses.
    9 reply_to: ShortString,
    /// The time to live in milliseconds, as a decimal number.
    8 expiration: ShortString,
    /// The application's id of the message. The broker does not deduplicate by it.
    7 message_id: ShortString,
    /// The time of creation, in seconds since the Unix epoch.
    6 timestamp: u64,
    /// The application's name for the kind of message: the specification's `type`.
    5 message_type: ShortString,
    /// The publishing user, which must be the authenticated one.
    4 user_id: ShortString,
    /// The publishing application.
    3 app_id: ShortString,
    /// Reserved.
    2 cluster_id: ShortString,
}
