//! Gives the queues and exchanges of a further virtual host the names that the brokers' events have: `VHOST/NAME`.

use amqp::{v10, v091};
use bytes::{Bytes, BytesMut};
use plan::Plan;
use queue_harness::observer::{Decoder, Observation, decode_v091};
use trace::{EventKind, Name};

/// A decoder that renames the observations of another.
pub(super) struct Qualifier {
    inner: Box<dyn Decoder>,
    is_v10: bool,
    default_vhost: String,
    /// `None` until the program opens the connection.
    vhost: Option<String>,
}

impl Qualifier {
    pub fn new(inner: Box<dyn Decoder>, is_v10: bool) -> Qualifier {
        Qualifier { inner, is_v10, default_vhost: "/".into(), vhost: None }
    }

    /// The virtual host, if the frame opens the connection.
    fn opened_vhost(&self, frame: &Bytes) -> Option<String> {
        if !self.is_v10 {
            let v091::Payload::Method(v091::Method::ConnectionOpen { virtual_host, .. }) = decode_v091(frame)?.payload
            else {
                return None;
            };
            return Some(virtual_host.to_string());
        }
        let frame = v10::Frame::take(&mut BytesMut::from(&frame[..]), v10::MAX_FRAME_LENGTH).ok()??;
        let v10::Payload::Amqp(performative, _) = frame.payload else { return None };
        let v10::Performative::Open(open) = *performative else { return None };
        Some(
            open.hostname.as_deref().and_then(|name| name.strip_prefix("vhost:")).unwrap_or(&self.default_vhost).into(),
        )
    }

    fn rename(&self, observations: &mut [Observation]) {
        let Some(vhost) = self.vhost.as_ref().filter(|vhost| **vhost != self.default_vhost) else { return };
        for observation in observations {
            let name = match observation {
                Observation::Conflict { name, .. } => {
                    *name = format!("{vhost}/{name}");
                    continue;
                }
                Observation::Published { content, .. } if content.exchange.as_str().is_empty() => {
                    &mut content.routing_key
                }
                Observation::Published { content, .. } => &mut content.exchange,
                Observation::Subscribed { queue, .. }
                | Observation::Unsubscribed(queue, _)
                | Observation::Event(
                    EventKind::MessageReceived { queue, .. } | EventKind::MessageSettled { queue, .. },
                ) => queue,
                _ => continue,
            };
            *name = Name::bounded(&format!("{vhost}/{name}"));
        }
    }
}

impl Decoder for Qualifier {
    fn configure(&mut self, plan: &Plan) {
        [_, _, self.default_vhost] = plan.machines().amqp_login();
    }

    fn on_sent(&mut self, frame: &Bytes, out: &mut Vec<Observation>) {
        self.vhost = self.vhost.take().or_else(|| self.opened_vhost(frame));
        let start = out.len();
        self.inner.on_sent(frame, out);
        self.rename(&mut out[start..]);
    }

    fn on_received(&mut self, frame: &Bytes, out: &mut Vec<Observation>) {
        let start = out.len();
        self.inner.on_received(frame, out);
        self.rename(&mut out[start..]);
    }

    fn on_closed(&mut self, out: &mut Vec<Observation>) {
        let start = out.len();
        self.inner.on_closed(out);
        self.rename(&mut out[start..]);
    }
}
