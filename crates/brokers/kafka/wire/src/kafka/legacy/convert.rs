//! Converts the bytes of a message between two versions that are not flexible.

use bytes::Bytes;

use crate::codec::{Malformed, Reader, Writer};

/// The `ConfigSource` of a setting that has its default.
const DEFAULT_CONFIG: i8 = 5;

/// A part of a message.
pub enum Field {
    /// This number of bytes.
    Fixed(usize),
    /// A string, which may be null.
    Text,
    /// An array, which may be null. An element has at least one byte in every version.
    Array(&'static [Field]),
    /// A field from this version on, with the bytes of its default.
    Since(i16, &'static Field, &'static [u8]),
    /// A field of this version alone, with the bytes of its default.
    Only(i16, &'static Field, &'static [u8]),
    /// `IsDefault` in version 0 of DescribeConfigs, and `ConfigSource` in version 1.
    ConfigSource,
    /// `OldStyleOffsets` in version 0 of ListOffsets, and `Offset` in version 1.
    ListedOffset,
}

/// Appends `body`, converted from the first version to the second. The bytes after `fields` are the same in both.
pub fn convert(fields: &[Field], versions: (i16, i16), body: Bytes, writer: &mut Writer) -> Result<(), Malformed> {
    let mut reader = Reader::new(body);
    fields.iter().try_for_each(|field| field.convert(versions, &mut reader, writer))?;
    writer.bytes.extend_from_slice(&reader.into_rest());
    Ok(())
}

impl Field {
    fn is_in(&self, version: i16) -> bool {
        match *self {
            Field::Since(first, ..) => version >= first,
            Field::Only(only, ..) => version == only,
            _ => true,
        }
    }

    fn convert(&self, (from, to): (i16, i16), reader: &mut Reader, writer: &mut Writer) -> Result<(), Malformed> {
        match *self {
            Field::Fixed(length) => writer.bytes.extend_from_slice(&reader.take(length)?),
            Field::Text => writer.nullable_string(reader.nullable_string()?.as_deref()),
            Field::Array(fields) => {
                let count = reader.i32()?;
                writer.i32(count);
                (0..count).flat_map(|_| fields).try_for_each(|field| field.convert((from, to), reader, writer))?;
            }
            Field::Since(_, field, default) | Field::Only(_, field, default) => {
                match (self.is_in(from), self.is_in(to)) {
                    (true, true) => field.convert((from, to), reader, writer)?,
                    (true, false) => field.convert((from, to), reader, &mut Writer::with_capacity(0))?,
                    (false, true) => writer.bytes.extend_from_slice(default),
                    (false, false) => {}
                }
            }
            Field::ConfigSource if to == 0 => writer.bool(reader.i8()? == DEFAULT_CONFIG),
            Field::ConfigSource => writer.i8(if reader.bool()? { DEFAULT_CONFIG } else { -1 }),
            Field::ListedOffset if to == 0 => match reader.i64()? {
                -1 => writer.i32(0),
                offset => {
                    writer.i32(1);
                    writer.i64(offset);
                }
            },
            Field::ListedOffset => {
                let offsets = (0..reader.i32()?).map(|_| reader.i64()).collect::<Result<Vec<_>, _>>()?;
                writer.i64(offsets.first().copied().unwrap_or(-1));
            }
        }
        Ok(())
    }
}
