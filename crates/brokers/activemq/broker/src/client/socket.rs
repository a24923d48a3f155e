//! The tasks that accept clients and move their frames.

use std::cell::Cell;
use std::convert::Infallible;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use host::{Connection, Framing, Host, Listener, Notify, Time};
use tokio::sync::mpsc;
use trace::{EventId, Name};

use super::{Client, Context};
use crate::config::Config;
use crate::connection::{AmqpClient, amqp_framing};
use crate::openwire::{OpenWireClient, openwire_framing};
use crate::primary::{ClientStatus, Handle};
use crate::stomp::{StompClient, stomp_framing};

type NewClient = fn(&mut Context) -> Box<dyn Client>;

/// The time that a client has to read the last frames of a connection that the broker has closed.
const LINGER: Duration = Duration::from_secs(5);
/// The number of unsent frames above which a connection is not read, so that a client that never reads cannot fill the memory.
const MAX_UNSENT_FRAMES: usize = 1 << 16;
/// The largest frame of a client that has not logged in, in bytes.
const MAX_LOGIN_FRAME: usize = 64 << 10;

/// A listener, the largest frame of its protocol, and the constructor of its clients.
pub struct Port(Listener, usize, NewClient);

/// The state that a connection's task shares with the primary.
pub struct Socket {
    pub peer: Name,
    pub max_frame_length: usize,
    frames: mpsc::UnboundedSender<(EventId, Bytes)>,
    unsent_frames: Rc<Cell<usize>>,
    /// Notified when the connection may be read again, or has an earlier timer.
    pub resumed: Rc<Notify>,
    /// Whether the broker gave the client up as silent.
    pub has_timed_out: Rc<Cell<bool>>,
    /// Whether the client has ended the connection, and only its last frames remain to be sent.
    pub is_closed: Cell<bool>,
}

impl Socket {
    pub fn unsent_frames(&self) -> usize {
        self.unsent_frames.get()
    }

    pub fn send(&self, cause: EventId, frame: Bytes) {
        let is_queued = self.frames.send((cause, frame)).is_ok();
        self.unsent_frames.set(self.unsent_frames.get() + usize::from(is_queued));
    }
}

/// Opens the port of each protocol. The error is a sentence that names the port.
pub async fn listen(host: &Host, config: &Config) -> Result<Vec<Port>, String> {
    let protocols: &[(Option<u16>, Framing, NewClient)] = &[
        (Some(config.port), amqp_framing(), |context| Box::new(AmqpClient::new(context))),
        (config.stomp_port, stomp_framing(), |context| Box::new(StompClient::new(context))),
        (config.openwire_port, openwire_framing(), |context| Box::new(OpenWireClient::new(context))),
    ];
    let mut listeners = Vec::new();
    for &(port, framing, new_client) in protocols {
        let Some(port) = port else { continue };
        let listener = host.listen(port, framing).await;
        let listener = listener.map_err(|error| format!("could not listen on port {port}: {error}"))?;
        listeners.push(Port(listener, framing.maximum, new_client));
    }
    Ok(listeners)
}

/// Accepts clients until the future is dropped.
pub async fn accept_clients(handle: &Handle, listeners: Vec<Port>) -> Infallible {
    let mut loops: Vec<_> = listeners.into_iter().map(|it| Box::pin(accept_on(handle, it))).collect();
    poll_fn(|task| loops.iter_mut().map(|it| it.as_mut().poll(task)).find(Poll::is_ready).unwrap_or(Poll::Pending))
        .await
}

async fn accept_on(handle: &Handle, Port(listener, maximum, new_client): Port) -> Infallible {
    loop {
        let connection = listener.accept().await;
        handle.on(connection.receiver.last_event(), |primary| {
            let id = connection.id;
            let serving = serve(primary.host.clone(), handle.clone(), connection, maximum, new_client);
            primary.tasks.insert(id, primary.host.spawn("connection", serving));
        });
    }
}

async fn serve(host: Host, handle: Handle, connection: Connection, max_frame_length: usize, new_client: NewClient) {
    let Connection { sender, mut receiver, peer, id } = connection;
    let ((frames, mut outbox), opened) = (mpsc::unbounded_channel(), receiver.last_event());
    let socket = Socket {
        peer,
        max_frame_length,
        frames,
        unsent_frames: Rc::default(),
        resumed: Rc::default(),
        has_timed_out: Rc::default(),
        is_closed: Cell::new(false),
    };
    let (unsent, resumed) = (socket.unsent_frames.clone(), socket.resumed.clone());
    let has_timed_out = socket.has_timed_out.clone();
    handle.on(opened, |primary| primary.add_client(id, socket, new_client));
    let writing = async {
        // As in ActiveMQ, a failed write ends the connection, and the frames that wait in its socket are never read.
        while let Some((cause, frame)) = outbox.recv().await
            && sender.send(cause, frame).await.is_ok()
        {
            if unsent.replace(unsent.get() - 1) > MAX_UNSENT_FRAMES {
                resumed.notify_one();
            }
        }
    };
    let reading = async {
        // As in ActiveMQ, a connection is not read while one of its sends waits.
        while let Some(ClientStatus { is_waiting, is_logged_in, timer }) = handle.client_status(id) {
            receiver.set_maximum((!is_logged_in).then_some(MAX_LOGIN_FRAME));
            tokio::select! {
                biased;
                frame = receiver.next(), if !is_waiting && unsent.get() <= MAX_UNSENT_FRAMES => match frame {
                    Ok(frame) if !is_logged_in && frame.bytes.len() > MAX_LOGIN_FRAME => {
                        let reason = format!("the client sent a frame of over {MAX_LOGIN_FRAME} bytes before a login");
                        handle.on(frame.cause, |primary| primary.with_client(id, |_, it| it.drop_client(reason)));
                    }
                    Ok(frame) => handle.on(frame.cause, |primary| {
                        primary.with_client(id, |client, context| client.on_frame(context, frame.bytes));
                    }),
                    Err(_) => return,
                },
                () = resumed.notified() => {}
                () = host.sleep_until(Time::ZERO + timer) => handle.on(opened, |primary| {
                    primary.with_client(id, |client, context| client.on_timer(context));
                }),
            }
        }
        host.sleep(LINGER).await;
    };
    tokio::select! {
        biased;
        () = reading => {}
        () = writing => {}
    }
    if has_timed_out.get() {
        // The clients of a real broker got no close after a partition, and learnt of the end at their own next retransmission.
        sender.set_user_timeout(Duration::from_secs(1));
    }
    handle.on(receiver.last_event(), |primary| {
        primary.with_client(id, |client, context| client.on_socket_closed(context));
        primary.tasks.remove(&id);
    });
}
