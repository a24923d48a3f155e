//! Decides about the login and the virtual host of a connection, and closes those that have lost either.

use std::cell::Cell;

use amqp::v091::{AccessControl, Exception, ReplyCode};

use super::{ClientConnection, core_time};
use crate::access::{ANONYMOUS, Authorizer, Login, VhostRefusal};
use crate::context::ConnectionKey;
use crate::node::Node;

/// The source of a connection, which decides the checks that apply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    Client,
    /// The management API, which has checked the password.
    Management {
        /// See [`Login::rejects_fetched`].
        rejects_fetched: bool,
    },
    /// [`StartOptions::trusted_peer`](crate::StartOptions::trusted_peer).
    Trusted,
}

struct Handshake<'a> {
    authorizer: Authorizer<'a>,
    origin: Origin,
    /// The text of a refusal for the log, which says more than the client learns.
    refusal: Cell<Option<String>>,
}

impl AccessControl for Handshake<'_> {
    fn log_in(&self, mechanism: &str, credentials: Option<(&[u8], &[u8])>) -> Option<String> {
        let result = match credentials {
            Some((name, _)) if self.origin != Origin::Client => Ok(String::from_utf8_lossy(name).into_owned()),
            None if self.authorizer.ctx.has_mnesia() => Err("RabbitMQ 3.10 has no ANONYMOUS login; use PLAIN".into()),
            _ => {
                let (name, password) = credentials.unwrap_or(ANONYMOUS);
                self.authorizer.accounts().authenticate(mechanism, name, password).map(|user| user.name.clone())
            }
        };
        result.map_err(|reason| self.refusal.set(Some(format!("ACCESS_REFUSED - {reason}")))).ok()
    }

    fn open(&self, user: &str, name: &str) -> Result<(), Exception> {
        let login = Login { user: user.into(), is_trusted: self.origin == Origin::Trusted, ..Login::default() };
        self.authorizer.open(&login, name).map(drop).map_err(|refusal| {
            let text = match refusal {
                VhostRefusal::Missing => format!("vhost {name} not found"),
                VhostRefusal::NoPermission => format!("access to vhost '{name}' refused for user '{user}'"),
            };
            self.refusal.set(Some(format!("NOT_ALLOWED - {text}; {}", refusal.help())));
            Exception::new(ReplyCode::NotAllowed, text)
        })
    }
}

impl ClientConnection {
    pub(super) fn login(&self) -> Login {
        let http_peer = matches!(self.origin, Origin::Management { .. }).then_some(self.peer);
        let rejects_fetched = self.origin == Origin::Management { rejects_fetched: true };
        Login {
            user: self.core.session().user.as_str().into(),
            is_trusted: self.origin == Origin::Trusted,
            http_peer,
            rejects_fetched,
        }
    }
}

impl Node {
    /// Handles bytes from a connection's client.
    pub fn on_client_bytes(&mut self, key: ConnectionKey, bytes: &[u8]) {
        let Some(connection) = self.connections.connections.get_mut(&key) else { return };
        let authorizer = Authorizer { ctx: &self.ctx, metadata: &self.metadata };
        let handshake = Handshake { authorizer, origin: connection.origin, refusal: Cell::new(None) };
        connection.core.on_bytes_with(bytes, core_time(&self.ctx), &handshake);
        connection.refusal = handshake.refusal.take();
        self.after_input(key);
    }

    /// Closes the connections of both protocols whose user or virtual host was deleted.
    pub fn close_revoked_connections(&mut self) {
        let open = self.connections.connections.iter().filter(|(_, connection)| connection.core.is_open(0));
        let revoked = open.filter_map(|(key, connection)| {
            let vhost = self.ctx.config.stored_vhost(&connection.core.session().virtual_host);
            Some((*key, self.authorizer().revocation(&connection.login(), vhost)?))
        });
        for (key, reason) in revoked.collect::<Vec<_>>() {
            self.with_core(key, |core, now| core.fail(0, &Exception::new(ReplyCode::ConnectionForced, reason), now));
        }
        self.close_revoked_v10_connections();
    }
}
