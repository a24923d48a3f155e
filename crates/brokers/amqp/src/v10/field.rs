//! Converts between values and the types of the fields of performatives and sections.

use std::hash::Hash;

use super::error::{DecodeError, condition_name, invalid};
use super::{
    AmqpError, Array, Binary, ChannelMax, ConnectionError, DistributionMode, ErrorCondition, Handle, LinkError,
    MaxFrameSize, MessageId, OrderedMap, OwnedKey, Priority, ReceiverSettleMode, Role, SenderSettleMode, SessionError,
    Symbol, TerminusDurability, TerminusExpiryPolicy, Timestamp, Value,
};

pub(super) trait Field: Sized {
    fn from_value(value: Value) -> Result<Self, DecodeError>;
    fn to_value(&self) -> Value;
}

fn expected(name: &str) -> DecodeError {
    DecodeError::Invalid(format!("expected a value of type {name}"))
}

/// Implements [`Field`] for types that are a variant of [`Value`].
macro_rules! primitives {
    ($($type:ty: $variant:ident $name:literal),*) => {$(
        impl Field for $type {
            fn from_value(value: Value) -> Result<Self, DecodeError> {
                if let Value::$variant(it) = value { Ok(it) } else { Err(expected($name)) }
            }

            fn to_value(&self) -> Value {
                Value::$variant(self.to_owned())
            }
        }
    )*};
}

primitives!(
    bool: Bool "boolean", u8: Ubyte "ubyte", u16: Ushort "ushort", u32: Uint "uint", u64: Ulong "ulong",
    String: String "string", Symbol: Symbol "symbol", Binary: Binary "binary", Timestamp: Timestamp "timestamp"
);

/// Implements [`Field`] for tuple structs with one field.
macro_rules! newtypes {
    ($($type:ident),*) => {$(
        impl Field for $type {
            fn from_value(value: Value) -> Result<Self, DecodeError> {
                Field::from_value(value).map($type)
            }

            fn to_value(&self) -> Value {
                self.0.to_value()
            }
        }
    )*};
}

newtypes!(Handle, MaxFrameSize, ChannelMax, Priority);

/// Implements [`Field`] for enums whose variants stand for fixed values.
macro_rules! choices {
    ($($type:ident $name:literal { $($variant:ident = $value:expr),* })*) => {$(
        impl Field for $type {
            fn from_value(value: Value) -> Result<Self, DecodeError> {
                [$($type::$variant),*].into_iter().find(|it| it.to_value() == value).ok_or_else(|| expected($name))
            }

            fn to_value(&self) -> Value {
                match self { $($type::$variant => $value),* }
            }
        }
    )*};
}

choices! {
    Role "role" { Sender = Value::Bool(false), Receiver = Value::Bool(true) }
    SenderSettleMode "sender-settle-mode" { Unsettled = Value::Ubyte(0), Settled = Value::Ubyte(1), Mixed = Value::Ubyte(2) }
    ReceiverSettleMode "receiver-settle-mode" { First = Value::Ubyte(0), Second = Value::Ubyte(1) }
    TerminusDurability "terminus-durability" {
        None = Value::Uint(0), Configuration = Value::Uint(1), UnsettledState = Value::Uint(2)
    }
    TerminusExpiryPolicy "terminus-expiry-policy" {
        LinkDetach = symbol("link-detach"), SessionEnd = symbol("session-end"),
        ConnectionClose = symbol("connection-close"), Never = symbol("never")
    }
    DistributionMode "distribution-mode" { Move = symbol("move"), Copy = symbol("copy") }
}

/// Implements [`Field`] for enums whose variants are some of [`Value`]'s.
macro_rules! subsets {
    ($($type:ident $name:literal { $($variant:ident),* })*) => {$(
        impl Field for $type {
            fn from_value(value: Value) -> Result<Self, DecodeError> {
                match value {
                    $(Value::$variant(it) => Ok($type::$variant(it)),)*
                    _ => Err(expected($name)),
                }
            }

            fn to_value(&self) -> Value {
                match self { $($type::$variant(it) => Value::$variant(it.to_owned())),* }
            }
        }
    )*};
}

subsets! {
    MessageId "ulong, uuid, binary or string" { Ulong, Uuid, Binary, String }
    OwnedKey "symbol or ulong" { Symbol, Ulong }
}

fn symbol(name: &str) -> Value {
    Value::Symbol(name.into())
}

impl Field for Value {
    fn from_value(value: Value) -> Result<Self, DecodeError> {
        Ok(value)
    }

    fn to_value(&self) -> Value {
        self.clone()
    }
}

impl Field for ErrorCondition {
    fn from_value(value: Value) -> Result<Self, DecodeError> {
        let name = Symbol::from_value(value)?;
        let known = (AmqpError::try_from(name).map(ErrorCondition::AmqpError))
            .or_else(|name| ConnectionError::try_from(name).map(ErrorCondition::ConnectionError))
            .or_else(|name| SessionError::try_from(name).map(ErrorCondition::SessionError))
            .or_else(|name| LinkError::try_from(name).map(ErrorCondition::LinkError));
        Ok(known.unwrap_or_else(ErrorCondition::Custom))
    }

    fn to_value(&self) -> Value {
        symbol(&condition_name(self))
    }
}

/// A field with `multiple="true"` holds one symbol or an array of them (section 1.4).
impl Field for Array<Symbol> {
    fn from_value(value: Value) -> Result<Self, DecodeError> {
        match value {
            Value::Array(items) => items.into_iter().map(Symbol::from_value).collect(),
            single => Ok(Array(vec![Symbol::from_value(single)?])),
        }
    }

    fn to_value(&self) -> Value {
        Value::Array(self.iter().map(Symbol::to_value).collect())
    }
}

impl<T: Field> Field for Option<T> {
    fn from_value(value: Value) -> Result<Self, DecodeError> {
        if matches!(value, Value::Null) { Ok(None) } else { T::from_value(value).map(Some) }
    }

    fn to_value(&self) -> Value {
        self.as_ref().map_or(Value::Null, T::to_value)
    }
}

impl<T: Field> Field for Box<T> {
    fn from_value(value: Value) -> Result<Self, DecodeError> {
        T::from_value(value).map(Box::new)
    }

    fn to_value(&self) -> Value {
        T::to_value(self)
    }
}

impl<K: Field + Hash + Eq, V: Field> Field for OrderedMap<K, V> {
    fn from_value(value: Value) -> Result<Self, DecodeError> {
        let Value::Map(entries) = value else { return Err(invalid("expected a map")) };
        let mut map = OrderedMap::new();
        for (key, value) in entries {
            map.insert(K::from_value(key)?, V::from_value(value)?);
        }
        Ok(map)
    }

    fn to_value(&self) -> Value {
        let mut map = OrderedMap::new();
        for (key, value) in self {
            map.insert(key.to_value(), value.to_value());
        }
        Value::Map(map)
    }
}
