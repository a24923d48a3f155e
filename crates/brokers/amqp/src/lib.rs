//! The AMQP wire protocols without I/O: bytes and the time go in, and frames and commands come out.

pub mod framing;
mod restriction;
pub mod v091;
pub mod v10;

pub use self::restriction::Restriction;
