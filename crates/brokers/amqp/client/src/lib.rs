//! An AMQP 1.0 client that runs on a `Host`.
//!
//! ```text
//! let connection = Connection::open(&host, address, Config::default(), timeout, cause).await?;
//!
//! let sender = connection.sender("out", Target::from("mail"), cause).await?;
//! let number = sender.send(cause, &Message::new(sections)).await?;
//! let (settled, cause) = sender.next().await?;
//!
//! let receiver = connection.receiver("in", Source::from("mail"), cause).await?;
//! receiver.set_credit(cause, 10);
//! while let (Event::Delivery(delivery), cause) = receiver.next().await? {
//!     receiver.accept(cause, delivery.id);
//! }
//! ```
//!
//! The client neither reconnects nor retries, and a call waits as long as its link lasts.

mod connection;
mod error;
mod framing;
mod link;
mod receiver;
mod sender;
pub mod socket;
mod state;

pub use amqp::v10;
pub use amqp::v10::{Body, Config, Disconnect, Message, Outcome, Sections, Source, Target};

pub use self::connection::Connection;
pub use self::error::{Error, ErrorKind};
pub use self::framing::framing;
pub use self::receiver::{Delivery, Event, Receiver};
pub use self::sender::{Sender, Settled};
