//! The tasks that accept clients and move their frames.

use std::cell::Cell;
use std::convert::Infallible;
use std::rc::Rc;
use std::time::Duration;

use amqp::v10::{MAX_FRAME_LENGTH, frame_label, frame_length};
use host::{Connection, Framing, Host, Label, Listener, Notify, Time};
use tokio::sync::mpsc;
use trace::{Name, Protocol};

use super::Client;
use crate::primary::Handle;

/// The time that a client has to read the last frames of a connection that the broker has closed.
const LINGER: Duration = Duration::from_secs(5);
/// The number of unsent frames above which a connection is not read, so that a client that never reads cannot fill the memory.
const MAX_UNSENT_FRAMES: usize = 1 << 16;

/// The state that a connection's task shares with its [`Client`].
#[derive(Default)]
pub struct Socket {
    pub unsent_frames: Cell<usize>,
    /// Notified when the connection may be read again.
    pub resumed: Notify,
    /// Whether the broker gave the client up as silent.
    pub has_timed_out: Cell<bool>,
}

/// The framing of connections that speak AMQP 1.0.
pub fn amqp_framing() -> Framing {
    Framing {
        protocol: Protocol::Amqp,
        maximum: MAX_FRAME_LENGTH,
        length: |buffered| Ok(frame_length(buffered)),
        describe: |frame, _| Label { api: Some(Name::new(frame_label(frame))), correlation: 0 },
    }
}

/// Accepts clients until the future is dropped.
pub async fn accept_clients(handle: &Handle, listener: Listener) -> Infallible {
    loop {
        let connection = listener.accept().await;
        handle.on(connection.receiver.last_event(), |primary| {
            let id = connection.id;
            primary
                .tasks
                .insert(id, primary.host.spawn("connection", serve(primary.host.clone(), handle.clone(), connection)));
        });
    }
}

async fn serve(host: Host, handle: Handle, Connection { sender, mut receiver, peer, id }: Connection) {
    let ((frames, mut outbox), socket) = (mpsc::unbounded_channel(), Rc::new(Socket::default()));
    let (opened, Socket { unsent_frames: unsent, resumed, has_timed_out }) = (receiver.last_event(), &*socket);
    handle.on(opened, |primary| {
        let client = Client::new(primary, peer, frames, socket.clone());
        primary.clients.insert(id, client);
    });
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
        while let Some((is_waiting, timer)) = handle.client_status(id) {
            tokio::select! {
                biased;
                frame = receiver.next(), if !is_waiting && unsent.get() <= MAX_UNSENT_FRAMES => match frame {
                    Ok(frame) => handle.on(frame.cause, |primary| primary.on_frame(id, &frame.bytes)),
                    Err(_) => return,
                },
                () = resumed.notified() => {}
                () = host.sleep_until(Time::ZERO + timer) => handle.on(opened, |primary| primary.on_timer(id)),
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
        primary.with_client(id, |client| client.core.on_socket_closed());
        primary.tasks.remove(&id);
    });
}
