//! Folds the attempts of nodes to connect, and the requests that brokers have refused.

use sorted::Map;
use trace::{ConnectFailure, Event, EventKind, Name};

use crate::item::Stamp;

/// The reply codes of AMQP 0-9-1 for a login or a virtual host that a broker refuses.
const ACCESS_REFUSED: u16 = 403;
const NOT_ALLOWED: u16 = 530;

/// The latest attempt of a node to connect to another.
#[derive(Clone, Copy)]
pub struct ConnectAttempt {
    pub stamp: Stamp,
    pub state: ConnectState,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ConnectState {
    Failed(ConnectFailure),
    /// The connection with this id is open.
    Open(u32),
    Closed,
}

/// The latest request of a node that a broker has refused, such as a login.
pub struct Refusal {
    pub stamp: Stamp,
    pub reason: Box<str>,
}

#[derive(Default)]
pub struct Connections {
    /// By the node and its peer.
    pub attempts: Map<(Name, Name), ConnectAttempt>,
    /// By the node that sent the request.
    pub refusals: Map<Name, Refusal>,
}

impl Connections {
    pub fn observe(&mut self, event: &Event) {
        let node = event.node;
        let stamp = Stamp::of(event);
        match event.kind {
            EventKind::ConnectionOpened { connection, peer } => {
                self.attempts.insert((node, peer), ConnectAttempt { stamp, state: ConnectState::Open(connection) });
            }
            EventKind::ConnectFailed { peer, reason } => {
                self.attempts.insert((node, peer), ConnectAttempt { stamp, state: ConnectState::Failed(reason) });
            }
            EventKind::ConnectionClosed { connection, peer, .. } => {
                if let Some(attempt) = self.attempts.get_mut(&(node, peer))
                    && attempt.state == ConnectState::Open(connection)
                {
                    attempt.state = ConnectState::Closed;
                }
            }
            EventKind::RequestRefused { peer, ref reason }
            | EventKind::AmqpException { peer, code: ACCESS_REFUSED | NOT_ALLOWED, text: ref reason, .. } => {
                self.refusals.insert(peer, Refusal { stamp, reason: reason.clone() });
            }
            _ => {}
        }
    }
}
