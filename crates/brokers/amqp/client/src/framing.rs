//! AMQP 1.0's frame format, described for the host's network.

use amqp::v10::{MAX_FRAME_LENGTH, frame_label, frame_length};
use host::{Framing, Label};
use trace::{Name, Protocol};

/// The framing of connections that speak AMQP 1.0. Frames in both directions have their own names, and no correlation id.
pub fn framing() -> Framing {
    Framing {
        protocol: Protocol::Amqp,
        maximum: MAX_FRAME_LENGTH,
        length: |buffered| Ok(frame_length(buffered)),
        describe: |frame, _| Label { api: Some(Name::new(frame_label(frame))), correlation: 0 },
    }
}
