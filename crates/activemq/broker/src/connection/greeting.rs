//! Recognises clients of other protocols by their first bytes, so that the log can say why they are refused.

use amqp::v10::PROTOCOL_HEADER;

use crate::destinations::Refusal;

/// The type and the magic of OpenWire's `WireFormatInfo`, which follow its length.
const OPENWIRE_MAGIC: &[u8] = b"\x01ActiveMQ";

/// The protocol with which a client begins.
#[derive(Clone, Copy)]
pub enum Greeting {
    OpenWire,
    Amqp091,
    WithoutSasl,
    Other,
}

impl Greeting {
    pub fn of(first_frame: &[u8]) -> Greeting {
        match first_frame {
            [_, _, _, _, rest @ ..] if rest.starts_with(OPENWIRE_MAGIC) => Greeting::OpenWire,
            b"AMQP\x00\x00\x09\x01" => Greeting::Amqp091,
            header if header == PROTOCOL_HEADER => Greeting::WithoutSasl,
            _ => Greeting::Other,
        }
    }

    /// The reason for refusing the protocol header. No error is sent, so the condition is the nearest of the standard.
    pub fn refusal(self) -> Refusal {
        let (condition, text) = match self {
            Greeting::OpenWire => (
                "amqp:not-implemented",
                "the client speaks OpenWire, which Odradek does not serve; use an AMQP 1.0 client, such as Qpid JMS",
            ),
            Greeting::Amqp091 => {
                ("amqp:connection:framing-error", "the client speaks AMQP 0-9-1, and ActiveMQ has only AMQP 1.0")
            }
            Greeting::WithoutSasl => (
                "amqp:unauthorized-access",
                "the client skipped SASL, which ActiveMQ requires; give it any user and password",
            ),
            Greeting::Other => (
                "amqp:connection:framing-error",
                "the client sent no protocol header of AMQP 1.0; TLS, STOMP and MQTT are not served",
            ),
        };
        Refusal::new(condition, text)
    }
}
