//! Lays out the map: producers on the left, brokers in the middle, consumers on the right, and metadata nodes above.
//!
//! [`content`] says what the map shows at an instant, for any kind of broker. The other modules give it positions.

pub mod content;
