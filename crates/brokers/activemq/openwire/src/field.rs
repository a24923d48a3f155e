//! Reads and writes the fields of commands. A string, an array or an object begins with a byte that is 0 for null.

use bytes::Bytes;

use crate::{DecodeError, text};

/// The deepest nesting of objects, and of maps and lists.
const MAX_DEPTH: usize = 32;
/// The most commands and array items in one frame. A command of six bytes takes hundreds in memory.
const MAX_OBJECTS: usize = 1 << 16;

pub struct Reader {
    pub rest: Bytes,
    depth: usize,
    objects: usize,
}

impl Reader {
    pub fn new(bytes: Bytes) -> Reader {
        Reader { rest: bytes, depth: 0, objects: 0 }
    }

    pub fn take(&mut self, length: usize) -> Result<Bytes, DecodeError> {
        (length <= self.rest.len()).then(|| self.rest.split_to(length)).ok_or(DecodeError::Truncated)
    }

    pub fn read<T: Field>(&mut self) -> Result<T, DecodeError> {
        T::read(self)
    }

    /// Reads bytes after a length of 32 bits.
    pub fn bytes(&mut self) -> Result<Bytes, DecodeError> {
        let length = usize::try_from(self.read::<i32>()?).map_err(|_| DecodeError::Invalid("a length is negative"))?;
        self.take(length)
    }

    /// Reads a string after a length of 16 bits.
    pub fn utf(&mut self) -> Result<String, DecodeError> {
        let length = self.read::<u16>()?;
        text::decode(&self.take(length.into())?)
    }

    /// Counts objects before they are decoded.
    pub fn count(&mut self, objects: usize) -> Result<(), DecodeError> {
        self.objects += objects;
        if self.objects > MAX_OBJECTS { Err(DecodeError::Limit("the number of objects", MAX_OBJECTS)) } else { Ok(()) }
    }

    /// Enters a nested value, which [`Reader::leave`] ends.
    pub fn enter(&mut self) -> Result<(), DecodeError> {
        self.depth += 1;
        if self.depth > MAX_DEPTH { Err(DecodeError::Limit("the nesting", MAX_DEPTH)) } else { Ok(()) }
    }

    pub fn leave(&mut self) {
        self.depth -= 1;
    }
}

pub fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    i32::try_from(bytes.len()).expect("bytes are shorter than 2 GiB").write(out);
    out.extend_from_slice(bytes);
}

/// Cuts the text after 65,535 bytes.
pub fn write_utf(text: &str, out: &mut Vec<u8>) {
    let bytes = text::encode(text, u16::MAX.into());
    (bytes.len() as u16).write(out);
    out.extend(bytes);
}

pub trait Field: Sized {
    fn read(input: &mut Reader) -> Result<Self, DecodeError>;
    fn write(&self, out: &mut Vec<u8>);
}

/// A value that may be null. As a field, `Option<T>` accepts null and `T` does not.
pub trait Nullable: Sized {
    fn read_value(input: &mut Reader) -> Result<Self, DecodeError>;
    fn write_value(&self, out: &mut Vec<u8>);
}

impl<T: Nullable> Field for Option<T> {
    fn read(input: &mut Reader) -> Result<Self, DecodeError> {
        if input.read()? { T::read_value(input).map(Some) } else { Ok(None) }
    }

    fn write(&self, out: &mut Vec<u8>) {
        self.is_some().write(out);
        if let Some(value) = self {
            value.write_value(out);
        }
    }
}

impl<T: Nullable> Field for T {
    fn read(input: &mut Reader) -> Result<Self, DecodeError> {
        if input.read()? { T::read_value(input) } else { Err(DecodeError::Invalid("a required field is null")) }
    }

    fn write(&self, out: &mut Vec<u8>) {
        true.write(out);
        self.write_value(out);
    }
}

macro_rules! numbers {
    ($($number:ty),*) => {$(
        impl Field for $number {
            fn read(input: &mut Reader) -> Result<Self, DecodeError> {
                let bytes = input.take(size_of::<Self>())?;
                Ok(Self::from_be_bytes(*bytes.first_chunk().expect("the bytes have the number's size")))
            }

            fn write(&self, out: &mut Vec<u8>) {
                out.extend_from_slice(&self.to_be_bytes());
            }
        }
    )*};
}
numbers!(u8, i8, u16, i16, i32, i64, f32, f64);

impl Field for bool {
    fn read(input: &mut Reader) -> Result<bool, DecodeError> {
        Ok(input.read::<u8>()? != 0)
    }

    fn write(&self, out: &mut Vec<u8>) {
        out.push((*self).into());
    }
}

impl Nullable for String {
    fn read_value(input: &mut Reader) -> Result<String, DecodeError> {
        input.utf()
    }

    fn write_value(&self, out: &mut Vec<u8>) {
        write_utf(self, out);
    }
}

impl Nullable for Bytes {
    fn read_value(input: &mut Reader) -> Result<Bytes, DecodeError> {
        input.bytes()
    }

    fn write_value(&self, out: &mut Vec<u8>) {
        write_bytes(self, out);
    }
}

impl<T: Nullable> Nullable for Vec<T> {
    fn read_value(input: &mut Reader) -> Result<Vec<T>, DecodeError> {
        let length = input.read::<u16>()?;
        input.count(length.into())?;
        (0..length).map(|_| input.read()).collect()
    }

    fn write_value(&self, out: &mut Vec<u8>) {
        u16::try_from(self.len()).expect("an array has at most 65,535 items").write(out);
        self.iter().for_each(|item| item.write(out));
    }
}

/// Defines a struct whose fields are encoded in their order. With `= TYPE` it is an object, which begins with that type.
macro_rules! structure {
    ($(#[$meta:meta])* $name:ident $(= $code:literal)? { $($(#[$doc:meta])* $field:ident: $type:ty,)* }) => {
        $(#[$meta])*
        #[derive(Clone, PartialEq, Debug, Default)]
        #[allow(missing_docs, reason = "fields have the names of ActiveMQ's")]
        pub struct $name { $($(#[$doc])* pub $field: $type,)* }

        impl $name {
            pub(crate) fn read_fields(input: &mut $crate::field::Reader) -> Result<Self, $crate::DecodeError> {
                Ok($name { $($field: input.read()?,)* })
            }

            pub(crate) fn write_fields(&self, out: &mut Vec<u8>) {
                $($crate::field::Field::write(&self.$field, out);)*
            }
        }

        $(impl $crate::field::Nullable for $name {
            fn read_value(input: &mut $crate::field::Reader) -> Result<Self, $crate::DecodeError> {
                match input.read::<u8>()? {
                    $code => Self::read_fields(input),
                    other => Err($crate::DecodeError::UnexpectedType(other)),
                }
            }

            fn write_value(&self, out: &mut Vec<u8>) {
                out.push($code);
                self.write_fields(out);
            }
        })?
    };
}

/// Defines an enum that is encoded as one byte. The first variant is the default.
macro_rules! byte_enum {
    ($(#[$meta:meta])* $name:ident { $($(#[$doc:meta])* $variant:ident = $code:literal,)* }) => {
        $(#[$meta])*
        #[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
        #[allow(missing_docs, reason = "variants have the names of ActiveMQ's")]
        pub enum $name { #[default] $($(#[$doc])* $variant = $code,)* }

        impl $crate::field::Field for $name {
            fn read(input: &mut $crate::field::Reader) -> Result<Self, $crate::DecodeError> {
                match input.read::<u8>()? {
                    $($code => Ok($name::$variant),)*
                    _ => Err($crate::DecodeError::Invalid(concat!("unknown ", stringify!($name)))),
                }
            }

            fn write(&self, out: &mut Vec<u8>) {
                out.push(*self as u8);
            }
        }
    };
}

pub(crate) use {byte_enum, structure};
