//! The settings of brokers and clients, by the names that the originals have for them.

pub mod activemq;
pub(crate) mod config;
mod guarantees;
pub(crate) mod kafka;
pub(crate) mod lookup;
pub(crate) mod rabbitmq;
mod setting;
mod validate;
pub(crate) mod value;

pub use self::guarantees::affects_guarantees;
pub use self::kafka::BROKER_DEFAULT_OF;
pub use self::lookup::find_in_any;
pub use self::setting::{Fallback, Kind, Scope, Setting};
pub(crate) use self::setting::{bytes, choice, count, decimal, millis, seconds, switch, text};
pub use self::validate::Quoting;
