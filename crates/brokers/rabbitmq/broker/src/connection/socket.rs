//! The tasks that accept clients and move their frames, and the settings of their handshakes.

use std::cell::Cell;
use std::convert::Infallible;
use std::pin::pin;
use std::rc::Rc;
use std::task::{self, Poll, Waker};
use std::time::Duration;

use amqp::framing::{MAX_FRAME_LENGTH, frame_label, frame_length, is_v10_header};
use amqp::v091::{AMQPValue, FieldTable, ServerConfig};
use host::{Connection, Frame, FrameReceiver, Framing, Label, Listener, Notify};
use trace::{Name, Protocol};

use super::{Origin, is_refused_by_host};
use crate::config::Version;
use crate::context::{ConnectionKey, Context};
use crate::handle::Handle;
use crate::outbox::Outbox;

/// The time that a client has to read the last frames of a connection that the node has closed.
const LINGER: Duration = Duration::from_secs(5);

/// The number of frames after which a node sends its confirms, although more frames have arrived.
const MAX_BATCH: usize = 192;

/// RabbitMQ's extensions of AMQP 0-9-1.
const CAPABILITIES: [&str; 9] = [
    "authentication_failure_close",
    "basic.nack",
    "connection.blocked",
    "consumer_cancel_notify",
    "consumer_priorities",
    "direct_reply_to",
    "exchange_exchange_bindings",
    "per_consumer_qos",
    "publisher_confirms",
];

/// The framing of connections that speak AMQP 0-9-1 or 1.0.
pub fn amqp_framing() -> Framing {
    Framing {
        protocol: Protocol::Amqp,
        maximum: MAX_FRAME_LENGTH,
        length: |buffered| Ok(frame_length(buffered)),
        describe: |frame, _| Label { api: Some(Name::new(frame_label(frame))), correlation: 0 },
    }
}

pub fn server_config(ctx: &Context) -> ServerConfig {
    let settings = ctx.settings();
    ServerConfig {
        properties: server_properties(ctx),
        // The module `login` decides about these with the metadata.
        users: Vec::new(),
        anonymous_user: None,
        virtual_hosts: Vec::new(),
        channel_max: settings.channel_max,
        frame_max: settings.frame_max,
        heartbeat: settings.heartbeat,
        max_message_size: settings.max_message_size,
        handshake_timeout: settings.handshake_timeout,
    }
}

fn server_properties(ctx: &Context) -> FieldTable {
    let mut capabilities = FieldTable::default();
    for name in CAPABILITIES {
        capabilities.insert(name.into(), AMQPValue::Boolean(true));
    }
    let mut properties = FieldTable::default();
    properties.insert("capabilities".into(), AMQPValue::FieldTable(capabilities));
    // Clients choose features by the product and its version.
    let version = if ctx.config.version == Version::V3_10 { "3.10.8" } else { "4.2.5" };
    for (key, text) in [
        ("product", "RabbitMQ"),
        ("version", version),
        ("platform", concat!("Odradek ", env!("CARGO_PKG_VERSION"))),
        ("cluster_name", "odradek"),
        ("copyright", "The authors of Odradek"),
        ("information", "A test broker that behaves like RabbitMQ"),
    ] {
        properties.insert(key.into(), AMQPValue::LongString(text.into()));
    }
    properties
}

/// The node's controls of a client's socket.
#[derive(Default)]
pub struct Socket {
    pub outbox: Outbox,
    is_paused: Cell<bool>,
    resumed: Notify,
}

impl Socket {
    pub fn is_paused(&self) -> bool {
        self.is_paused.get()
    }

    /// Stops or resumes reading. The client notices a pause only when the buffers between the two are full.
    pub fn set_paused(&self, is_paused: bool) {
        if self.is_paused.replace(is_paused) && !is_paused {
            self.resumed.notify_one();
        }
    }
}

/// Accepts clients until the future is dropped.
pub async fn accept_clients(handle: &Handle, listener: Listener) -> Infallible {
    loop {
        let connection = listener.accept().await;
        handle.on(connection.receiver.last_event(), |node| {
            node.ctx.spawn("connection", |handle| serve(handle, connection))
        });
    }
}

async fn serve(handle: Handle, Connection { sender, mut receiver, peer, .. }: Connection) {
    let socket = Rc::new(Socket::default());
    let key = handle.with(|node| {
        let is_trusted = node.ctx.options.trusted_peer == Some(peer.as_str());
        node.open_connection(peer, if is_trusted { Origin::Trusted } else { Origin::Client }, socket.clone())
    });
    let reading = async {
        let mut is_header = true;
        while let Ok(first) = receiver.next().await {
            if is_header && is_refused_by_host(peer, Protocol::Amqp, &first.bytes) {
                handle.on(first.cause, |node| node.refuse_greeting(key, &first.bytes));
            }
            if std::mem::take(&mut is_header)
                && is_v10_header(&first.bytes)
                && handle.with(|node| node.switch_to_v10(key))
            {
                return read_v10(&handle, key, first, &mut receiver).await;
            }
            // As in RabbitMQ, the messages that arrive together are confirmed together.
            handle.with(|node| {
                let arrived = std::iter::from_fn(|| next_arrived(&mut receiver));
                for frame in std::iter::once(first).chain(arrived).take(MAX_BATCH) {
                    node.ctx.cause = frame.cause;
                    node.on_client_bytes(key, &frame.bytes);
                    node.handle_internal_messages();
                    if socket.is_paused() {
                        break;
                    }
                }
            });
            while socket.is_paused() {
                socket.resumed.notified().await;
            }
        }
    };
    let lingering = async {
        socket.outbox.closed().await;
        handle.host.sleep(LINGER).await;
    };
    tokio::select! {
        biased;
        () = socket.outbox.write_to(&sender) => {}
        () = reading => {}
        () = lingering => {}
    }
    handle.on(receiver.last_event(), |node| {
        node.remove_connection(key);
        node.on_v10_socket_closed(key);
    });
}

/// Never pauses, since AMQP 1.0 limits a client with windows and credit.
async fn read_v10(handle: &Handle, key: ConnectionKey, header: Frame, receiver: &mut FrameReceiver) {
    let mut next = Ok(header);
    while let Ok(frame) = next {
        handle.on(frame.cause, |node| node.on_v10_bytes(key, &frame.bytes));
        next = receiver.next().await;
    }
}

/// Returns the next frame if it needs no wait. The next `FrameReceiver::next` repeats an error.
fn next_arrived(receiver: &mut FrameReceiver) -> Option<Frame> {
    match pin!(receiver.next()).poll(&mut task::Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result.ok(),
        Poll::Pending => None,
    }
}
