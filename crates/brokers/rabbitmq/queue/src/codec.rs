//! The binary encoding of commands, replies, snapshots and store records: fields in order, big-endian, with 32-bit lengths.

use std::collections::BTreeMap;

use bytes::{Buf, Bytes};
use trace::Settlement;

/// Bytes that are not an encoding of the expected type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot decode a queue's {0}: the data is truncated, damaged or of another version")]
pub struct DecodeError(pub &'static str);

/// A value with a binary encoding of at least one byte.
pub(crate) trait Codec: Sized {
    fn write(&self, out: &mut Vec<u8>);

    /// Advances `input` past the value. Returns `None` if the bytes are truncated or invalid.
    fn read(input: &mut Bytes) -> Option<Self>;
}

/// Reads a value that must fill all of `input`.
pub(crate) fn read_all<T: Codec>(mut input: Bytes) -> Option<T> {
    T::read(&mut input).filter(|_| input.is_empty())
}

/// Encodes a struct as the listed fields.
macro_rules! struct_codec {
    ($type:ident { $($field:ident),* }) => {
        impl $crate::codec::Codec for $type {
            fn write(&self, out: &mut Vec<u8>) {
                $($crate::codec::Codec::write(&self.$field, out);)*
            }

            fn read(input: &mut bytes::Bytes) -> Option<Self> {
                Some($type { $($field: $crate::codec::Codec::read(input)?),* })
            }
        }
    };
}

/// Encodes an enum as a tag byte and the variant's fields. Tags are stored on disk, and must not change.
macro_rules! enum_codec {
    ($type:ident { $($tag:literal $variant:ident $({ $($field:ident),* })?,)* }) => {
        impl $crate::codec::Codec for $type {
            fn write(&self, out: &mut Vec<u8>) {
                match self {
                    $($type::$variant $({ $($field),* })? => {
                        out.push($tag);
                        $($($crate::codec::Codec::write($field, out);)*)?
                    })*
                }
            }

            fn read(input: &mut bytes::Bytes) -> Option<Self> {
                Some(match <u8 as $crate::codec::Codec>::read(input)? {
                    $($tag => $type::$variant $({ $($field: $crate::codec::Codec::read(input)?),* })?,)*
                    _ => return None,
                })
            }
        }
    };
}

/// Adds public `encode` and `decode` methods to a type that implements [`Codec`].
macro_rules! public_codec {
    ($type:ident, $name:literal) => {
        impl $type {
            #[doc = concat!("Encodes the ", $name, " for the disk or for another node.")]
            pub fn encode(&self) -> bytes::Bytes {
                let mut out = Vec::new();
                $crate::codec::Codec::write(self, &mut out);
                out.into()
            }

            /// Decodes the result of `encode`. Message bodies share the memory of `bytes`.
            pub fn decode(bytes: bytes::Bytes) -> Result<$type, $crate::DecodeError> {
                $crate::codec::read_all(bytes).ok_or($crate::DecodeError($name))
            }
        }
    };
}

macro_rules! integer_codecs {
    ($($type:ty),*) => {$(
        impl Codec for $type {
            fn write(&self, out: &mut Vec<u8>) {
                out.extend_from_slice(&self.to_be_bytes());
            }

            fn read(input: &mut Bytes) -> Option<Self> {
                let value = Self::from_be_bytes(*input.first_chunk()?);
                input.advance(size_of::<Self>());
                Some(value)
            }
        }
    )*};
}

integer_codecs!(u8, u16, u32, u64, i32, i64);

enum_codec!(Settlement { 0 Ack, 1 Requeue, 2 Reject, });

fn write_length(length: usize, out: &mut Vec<u8>) {
    u32::try_from(length).expect("lengths are below 2^32").write(out);
}

impl Codec for bool {
    fn write(&self, out: &mut Vec<u8>) {
        out.push(u8::from(*self));
    }

    fn read(input: &mut Bytes) -> Option<bool> {
        u8::read(input).filter(|byte| *byte <= 1).map(|byte| byte == 1)
    }
}

impl Codec for Bytes {
    fn write(&self, out: &mut Vec<u8>) {
        write_length(self.len(), out);
        out.extend_from_slice(self);
    }

    fn read(input: &mut Bytes) -> Option<Bytes> {
        let length = u32::read(input)? as usize;
        (length <= input.len()).then(|| input.split_to(length))
    }
}

impl Codec for String {
    fn write(&self, out: &mut Vec<u8>) {
        write_length(self.len(), out);
        out.extend_from_slice(self.as_bytes());
    }

    fn read(input: &mut Bytes) -> Option<String> {
        String::from_utf8(Bytes::read(input)?.to_vec()).ok()
    }
}

impl<T: Codec> Codec for Option<T> {
    fn write(&self, out: &mut Vec<u8>) {
        self.is_some().write(out);
        if let Some(value) = self {
            value.write(out);
        }
    }

    fn read(input: &mut Bytes) -> Option<Self> {
        Some(if bool::read(input)? { Some(T::read(input)?) } else { None })
    }
}

impl<T: Codec> Codec for Vec<T> {
    fn write(&self, out: &mut Vec<u8>) {
        write_length(self.len(), out);
        self.iter().for_each(|item| item.write(out));
    }

    fn read(input: &mut Bytes) -> Option<Self> {
        (0..u32::read(input)?).map(|_| T::read(input)).collect()
    }
}

impl<K: Codec + Ord, V: Codec> Codec for BTreeMap<K, V> {
    fn write(&self, out: &mut Vec<u8>) {
        write_length(self.len(), out);
        for (key, value) in self {
            key.write(out);
            value.write(out);
        }
    }

    fn read(input: &mut Bytes) -> Option<Self> {
        let mut map = BTreeMap::new();
        for _ in 0..u32::read(input)? {
            if map.insert(K::read(input)?, V::read(input)?).is_some() {
                return None;
            }
        }
        Some(map)
    }
}
