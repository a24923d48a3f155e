//! Lists the keys of a scenario for Kafka. The methods of [`System`] serve any kind of broker.

use plan::{Key, System};

/// Every key of every table of a Kafka scenario.
pub fn keys() -> impl Iterator<Item = &'static Key> {
    System::default().keys()
}

/// The keys of one table of a Kafka scenario, by its path.
pub fn keys_of(table: &str) -> impl Iterator<Item = &'static Key> {
    System::default().keys_of(table)
}
