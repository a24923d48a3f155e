//! Holds the JSON form of a value that has a schema.

use serde_json::Value;

/// A decoded value.
#[derive(Clone, PartialEq, Debug)]
pub struct Decoded {
    /// The value. A number of 32 bits has its shortest decimal form, such as 19.99.
    pub json: Value,
    /// The value's numbers of 32 bits. A program that reads 19.99 from one may write it as 19.989999771118164.
    pub floats: Vec<f32>,
}

impl Decoded {
    /// `decode` adds each number of 32 bits to its argument.
    pub(crate) fn with(decode: impl FnOnce(&mut Vec<f32>) -> Option<Value>) -> Option<Decoded> {
        let mut floats = Vec::new();
        let json = decode(&mut floats)?;
        Some(Decoded { json, floats })
    }
}

/// The number of 64 bits that is printed as this one is. A cast would add digits.
pub(crate) fn with_same_digits(number: f32) -> f64 {
    number.to_string().parse().expect("a number can be read as it is printed")
}
