//! Folds the attempts of nodes to connect, and the requests that brokers have refused.

use sorted::Map;
use trace::{ConnectFailure, Event, EventKind, Name};

use crate::item::Stamp;

/// The reply codes of AMQP 0-9-1 for a login or a virtual host that a broker refuses.
const ACCESS_REFUSED: u16 = 403;
const NOT_ALLOWED: u16 = 530;

/// The latest attempt of a node to connect to another.
#[derive(Clone, Copy)]
pub struct Attempt {
    pub stamp: Stamp,
    pub state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum State {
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
    pub attempts: Map<(Name, Name), Attempt>,
    /// By the node that sent the request.
    pub refusals: Map<Name, Refusal>,
}

impl Connections {
    pub fn observe(&mut self, event: &Event) {
        let (node, stamp) = (event.node, Stamp::of(event));
        let mut begin = |peer, state| _ = self.attempts.insert((node, peer), Attempt { stamp, state });
        match event.kind {
            EventKind::ConnectionOpened { connection, peer } => begin(peer, State::Open(connection)),
            EventKind::ConnectFailed { peer, reason } => begin(peer, State::Failed(reason)),
            EventKind::ConnectionClosed { connection, peer, .. } => {
                let attempt = self.attempts.get_mut(&(node, peer)).filter(|it| it.state == State::Open(connection));
                attempt.into_iter().for_each(|it| it.state = State::Closed);
            }
            EventKind::RequestRefused { peer, ref reason }
            | EventKind::AmqpException { peer, code: ACCESS_REFUSED | NOT_ALLOWED, text: ref reason, .. } => {
                _ = self.refusals.insert(peer, Refusal { stamp, reason: reason.clone() });
            }
            _ => {}
        }
    }
}
