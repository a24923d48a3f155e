//! Reads and writes the field types of flexible versions (KIP-482). Every function returns `None` for input that the
//! fast path does not handle.

use std::collections::BTreeMap;

use bytes::Bytes;
use kafka_protocol::messages::{BrokerId, ProducerId, TopicName, TransactionalId};
use kafka_protocol::protocol::StrBytes;

use crate::codec::Writer;
use crate::cursor::Cursor;

/// The tags that Odradek's brokers add. Kafka's own tags are much lower, and these still fit in one byte.
const CUSTOM_TAGS: std::ops::Range<i32> = 100..128;
/// The most array elements to allocate on the basis of a declared length.
const MAX_PREALLOCATED: usize = 64;

/// A body that is being read.
pub(super) struct Source<'a> {
    whole: &'a Bytes,
    rest: Cursor<'a>,
}

impl Source<'_> {
    pub fn new(whole: &Bytes) -> Source<'_> {
        Source { whole, rest: Cursor(whole) }
    }

    /// Reads an unsigned varint. Like all code that many fields share, it is not inlined, because instruction fetches
    /// dominate the time per request.
    #[inline(never)]
    fn number(&mut self) -> Option<usize> {
        Some(self.rest.unsigned_varint().ok()? as usize)
    }

    /// Reads a compact length. The inner `None` is null.
    fn length(&mut self) -> Option<Option<usize>> {
        Some(self.number()?.checked_sub(1))
    }

    fn bytes(&mut self, length: usize) -> Option<Bytes> {
        Some(self.whole.slice_ref(self.rest.take(length).ok()?))
    }
}

/// A field of a message.
pub(super) trait Field {
    fn write(&self, writer: &mut Writer) -> Option<()>;

    /// Reads the field into `self`, which must have its default value.
    fn read(&mut self, source: &mut Source<'_>) -> Option<()>;
}

/// A length-prefixed field, which is nullable in some messages.
trait Compact: Field + Default {
    fn read_rest(&mut self, length: usize, source: &mut Source<'_>) -> Option<()>;
}

/// Implements [`Field`] for a structure: the listed fields, then the tagged fields. With a condition, the structure is
/// written only if the condition holds.
macro_rules! structure {
    ($name:ty { $($field:ident),+ } $(if |$it:ident| $condition:expr)?) => {
        impl Field for $name {
            fn write(&self, writer: &mut Writer) -> Option<()> {
                $(let $it = self; $condition.then_some(())?;)?
                $(self.$field.write(writer)?;)+
                self.unknown_tagged_fields.write(writer)
            }

            fn read(&mut self, source: &mut Source<'_>) -> Option<()> {
                $(self.$field.read(source)?;)+
                self.unknown_tagged_fields.read(source)
            }
        }
    };
}
pub(super) use structure;

macro_rules! integers {
    ($($name:ident),+) => {$(
        impl Field for $name {
            fn write(&self, writer: &mut Writer) -> Option<()> {
                writer.$name(*self);
                Some(())
            }

            fn read(&mut self, source: &mut Source<'_>) -> Option<()> {
                let (bytes, rest) = source.rest.0.split_first_chunk()?;
                (*self, source.rest.0) = ($name::from_be_bytes(*bytes), rest);
                Some(())
            }
        }
    )+};
}
integers!(i8, i16, i32, i64);

macro_rules! wrappers {
    ($($name:ty),+) => {$(
        impl Field for $name {
            fn write(&self, writer: &mut Writer) -> Option<()> {
                self.0.write(writer)
            }

            fn read(&mut self, source: &mut Source<'_>) -> Option<()> {
                self.0.read(source)
            }
        }
    )+};
}
wrappers!(BrokerId, ProducerId, TopicName, TransactionalId);

#[inline(never)]
fn write_number(number: usize, writer: &mut Writer) -> Option<()> {
    writer.unsigned_varint(u32::try_from(number).ok()?);
    Some(())
}

#[inline(never)]
fn write_bytes(bytes: &[u8], writer: &mut Writer) -> Option<()> {
    write_number(bytes.len() + 1, writer)?;
    writer.bytes.extend_from_slice(bytes);
    Some(())
}

fn read_compact(field: &mut impl Compact, source: &mut Source<'_>) -> Option<()> {
    field.read_rest(source.length()??, source)
}

impl Field for Bytes {
    fn write(&self, writer: &mut Writer) -> Option<()> {
        write_bytes(self, writer)
    }

    fn read(&mut self, source: &mut Source<'_>) -> Option<()> {
        read_compact(self, source)
    }
}

impl Compact for Bytes {
    fn read_rest(&mut self, length: usize, source: &mut Source<'_>) -> Option<()> {
        *self = source.bytes(length)?;
        Some(())
    }
}

impl Field for StrBytes {
    fn write(&self, writer: &mut Writer) -> Option<()> {
        write_bytes(self.as_bytes(), writer)
    }

    fn read(&mut self, source: &mut Source<'_>) -> Option<()> {
        read_compact(self, source)
    }
}

impl Compact for StrBytes {
    #[inline(never)]
    fn read_rest(&mut self, length: usize, source: &mut Source<'_>) -> Option<()> {
        if length > 0 {
            *self = StrBytes::from_utf8(source.bytes(length)?).ok()?;
        }
        Some(())
    }
}

impl Compact for TransactionalId {
    fn read_rest(&mut self, length: usize, source: &mut Source<'_>) -> Option<()> {
        self.0.read_rest(length, source)
    }
}

impl<T: Field + Default> Field for Vec<T> {
    fn write(&self, writer: &mut Writer) -> Option<()> {
        write_number(self.len() + 1, writer)?;
        self.iter().try_for_each(|element| element.write(writer))
    }

    fn read(&mut self, source: &mut Source<'_>) -> Option<()> {
        read_compact(self, source)
    }
}

impl<T: Field + Default> Compact for Vec<T> {
    fn read_rest(&mut self, length: usize, source: &mut Source<'_>) -> Option<()> {
        if length > source.rest.0.len() {
            return None;
        }
        *self = Vec::with_capacity(length.min(MAX_PREALLOCATED));
        (0..length).try_for_each(|_| self.push_mut(T::default()).read(source))
    }
}

impl<T: Compact> Field for Option<T> {
    fn write(&self, writer: &mut Writer) -> Option<()> {
        match self {
            Some(field) => field.write(writer),
            None => 0_i8.write(writer),
        }
    }

    fn read(&mut self, source: &mut Source<'_>) -> Option<()> {
        let Some(length) = source.length()? else {
            *self = None;
            return Some(());
        };
        self.get_or_insert_default().read_rest(length, source)
    }
}

/// Tagged fields.
impl Field for BTreeMap<i32, Bytes> {
    #[inline(never)]
    fn write(&self, writer: &mut Writer) -> Option<()> {
        if self.is_empty() {
            return 0_i8.write(writer);
        }
        write_number(self.len(), writer)?;
        for (tag, bytes) in self {
            CUSTOM_TAGS.contains(tag).then(|| writer.i8(*tag as i8))?;
            write_number(bytes.len(), writer)?;
            writer.bytes.extend_from_slice(bytes);
        }
        Some(())
    }

    #[inline(never)]
    fn read(&mut self, source: &mut Source<'_>) -> Option<()> {
        for _ in 0..source.number()? {
            let tag = i32::try_from(source.number()?).ok().filter(|tag| CUSTOM_TAGS.contains(tag))?;
            let length = source.number()?;
            self.insert(tag, source.bytes(length)?);
        }
        Some(())
    }
}
