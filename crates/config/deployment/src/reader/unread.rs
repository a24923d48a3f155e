//! Describes something that runs or configures a broker, and was not read.

use super::Broker;
use crate::message::Message;

/// Something that evidently runs or configures a broker, and was not read.
pub(crate) struct Unread {
    /// `None` if this kind of broker is not simulated.
    pub broker: Option<Broker>,
    pub relation: Relation,
    pub message: Message,
}

/// The case in which a file belongs to brokers that were read from other files, and so is no error.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Relation {
    /// The file stands for a cluster of its own, or changes the one that was read.
    None,
    /// The file is a part of a chart, and Helm values in a folder above it were read.
    Chart,
    /// The file installs a chart, and names a file of values that was read.
    Release,
    /// The file builds an image, and other files run brokers of its kind.
    Image,
}
