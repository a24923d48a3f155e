//! Decrypts the bytes of a client in another process, and explains those that its port cannot serve.

use bytes::BytesMut;
use trace::{CloseReason, Protocol};

use crate::{Greeting, TlsSession};

/// The state of an accepted connection below its frames.
pub(super) struct ExternalClient {
    protocol: Protocol,
    pub tls: Option<Box<dyn TlsSession>>,
    /// Set once TLS has ended the stream. The frames that arrived before are still delivered.
    pub end: Option<CloseReason>,
    is_recognised: bool,
}

impl ExternalClient {
    pub fn new(protocol: Protocol, tls: Option<Box<dyn TlsSession>>) -> ExternalClient {
        ExternalClient { protocol, tls, end: None, is_recognised: false }
    }

    /// Replaces the bytes of `buffer` from `start` on, which have just arrived, by their application data.
    ///
    /// # Errors
    /// The reason why TLS has failed.
    pub fn decrypt(&mut self, buffer: &mut BytesMut, start: usize) -> Result<(), String> {
        let Some(tls) = &mut self.tls else { return Ok(()) };
        let mut data = Vec::new();
        let result = tls.decrypt(&buffer.split_off(start), &mut data);
        buffer.extend_from_slice(&data);
        self.end = if result.is_err() {
            Some(CloseReason::BadFrame)
        } else {
            tls.has_peer_closed().then_some(CloseReason::PeerClosed)
        };
        result
    }

    /// Returns the reason, once, if the connection begins with another protocol than that of its port.
    pub fn check_greeting(&mut self, buffer: &[u8]) -> Option<String> {
        let greeting = Greeting::of(buffer).filter(|_| !self.is_recognised)?;
        self.is_recognised = true;
        let (found, expected) = (greeting.name(), Greeting::expected_by(self.protocol));
        match greeting {
            _ if greeting.fits(self.protocol) => None,
            Greeting::Tls => {
                Some(format!("the client uses TLS, and this port expects {expected} without it; add --tls"))
            }
            Greeting::Unknown => Some(format!("the client sent {found}, and this port expects {expected}")),
            _ => Some(format!(
                "the client speaks {found}, and this port expects {expected}; a protocol without a port in the ready \
                 block needs the original broker, as in `odradek run --original`"
            )),
        }
    }
}
