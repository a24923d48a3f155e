//! Names the restriction behind an error. The error's text is RabbitMQ's, and does not name it.

/// A limit, a permission or a missing feature because of which a peer gets an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restriction {
    /// The largest size of a message.
    MessageSize,
    /// The largest size of a frame.
    FrameSize,
    /// The largest number of open channels.
    ChannelCount,
    /// The longest time without a frame.
    IdleTimeout,
    /// The user's permissions on a queue or an exchange.
    Permission,
    /// The versions of AMQP that are served.
    ProtocolVersion,
    /// The types of exchange that plugins add.
    PluginExchange,
    /// The sources and targets that a broker creates for a link.
    DynamicTerminus,
}
