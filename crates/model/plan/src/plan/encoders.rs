//! Declares the checks of a scenario that need the libraries of Avro and Protobuf, so that its reader does not link them.

use std::fmt::Debug;

use crate::input::Schema;
use crate::{Plan, Producer};

/// Tries the schemas and the records of a scenario before it runs. Crate `formats` implements it.
pub trait Encoders: Debug + Sync + std::panic::RefUnwindSafe {
    /// Checks a schema of `expect.schemas`.
    ///
    /// # Errors
    /// The reason why the schema cannot decode records.
    fn check_schema(&self, schema: &Schema) -> Result<(), String>;

    /// Encodes examples of a producer's records.
    ///
    /// # Errors
    /// For the first example that cannot be encoded or sent.
    fn check_records(&self, plan: &Plan, producer: &Producer) -> Result<(), InvalidRecord>;
}

/// An example record that cannot be encoded or sent.
#[derive(Debug)]
pub struct InvalidRecord {
    /// The keys of the producer's table that may be the cause, the likeliest first.
    pub keys: &'static [&'static str],
    /// The names and indexes that lead to the field of the value that is the cause, if one is.
    pub field: Vec<String>,
    /// The index of the sample, if the value is the cause and was made from one.
    pub sample: Option<usize>,
    /// The reason.
    pub message: String,
}
