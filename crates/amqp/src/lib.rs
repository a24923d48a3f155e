//! The AMQP wire protocol without I/O: bytes and the time go in, and frames and commands come out.

pub mod v091;
