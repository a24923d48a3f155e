//! Checks the logins, virtual hosts and permissions of clients, for all protocols.

use std::rc::Rc;

use amqp::v091::{Exception, ReplyCode};
use rabbitmq_metadata::{Access, Accounts, VirtualHost};
use trace::{EventKind, Name};

use crate::context::Context;
use crate::metadata::MetadataStore;
use crate::node::Node;

/// The defaults of `anonymous_login_user` and `anonymous_login_pass`, whatever the default user is.
pub const ANONYMOUS: (&[u8], &[u8]) = (b"guest", b"guest");

/// The identity of a client that has logged in.
#[derive(Clone, Default)]
pub struct Login {
    pub user: Rc<str>,
    /// Whether the client is [`StartOptions::trusted_peer`](crate::StartOptions::trusted_peer).
    pub is_trusted: bool,
    /// The HTTP client for which the management API has opened the connection.
    pub http_peer: Option<Name>,
    /// Whether that client rejects the messages that it fetches, without a requeue.
    pub rejects_fetched: bool,
}

/// A queue or an exchange, by its name.
#[derive(Clone, Copy)]
pub enum Resource<'a> {
    Queue(&'a str),
    Exchange(&'a str),
}

/// The reason why a client may not open a virtual host.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum VhostRefusal {
    Missing,
    NoPermission,
}

impl VhostRefusal {
    /// The end of the refusal's log line.
    pub fn help(self) -> &'static str {
        match self {
            VhostRefusal::Missing => "add it with `serve --vhost NAME`, with definitions or with PUT /api/vhosts/NAME",
            VhostRefusal::NoPermission => "grant permissions with definitions or with PUT /api/permissions/VHOST/USER",
        }
    }
}

/// The users and virtual hosts of a node, as they are now.
#[derive(Clone, Copy)]
pub struct Authorizer<'a> {
    pub ctx: &'a Context,
    pub metadata: &'a MetadataStore,
}

impl<'a> Authorizer<'a> {
    pub fn accounts(self) -> Accounts<'a> {
        self.metadata.state.accounts(&self.ctx.users)
    }

    /// Returns the virtual host that clients know by this name.
    pub fn vhost(self, name: &str) -> Option<&'a VirtualHost> {
        let stored = self.ctx.config.stored_vhost(name);
        self.metadata.state.vhost(stored).filter(|_| self.ctx.config.visible_vhost(stored) == Some(name))
    }

    /// Returns the stored name of the virtual host that a client opens.
    pub fn open(self, login: &Login, name: &str) -> Result<&'a str, VhostRefusal> {
        let stored = self.vhost(name).ok_or(VhostRefusal::Missing)?.name();
        let is_allowed = login.is_trusted || self.accounts().may_open(&login.user, stored);
        is_allowed.then_some(stored).ok_or(VhostRefusal::NoPermission)
    }

    /// Checks an access in the virtual host with the stored name `vhost`.
    pub fn check(self, login: &Login, vhost: &str, access: Access, resource: Resource) -> Result<(), Exception> {
        match resource {
            _ if login.is_trusted => Ok(()),
            Resource::Queue(name) => self.accounts().check(&login.user, vhost, access, "queue", name),
            Resource::Exchange(name) => self.accounts().check(&login.user, vhost, access, "exchange", name),
        }
    }

    /// Checks the property `user_id` of a message.
    pub fn check_user_id(self, Login { user, .. }: &Login, claimed: &[u8]) -> Result<(), Exception> {
        if claimed == user.as_bytes() || self.accounts().user(user).is_some_and(|it| it.has_any_tag(&["impersonator"]))
        {
            return Ok(());
        }
        let claimed = String::from_utf8_lossy(claimed);
        let text = format!("user_id property set to '{claimed}' but authenticated user was '{user}'");
        Err(Exception::new(ReplyCode::PreconditionFailed, text))
    }

    /// The reason to close an open connection, if its user or its virtual host was deleted.
    pub fn revocation(self, login: &Login, vhost: &str) -> Option<String> {
        if self.metadata.state.vhost(vhost).is_none() {
            return Some(format!("vhost '{}' is deleted", self.ctx.config.visible_vhost(vhost).unwrap_or(vhost)));
        }
        (!login.is_trusted && self.accounts().user(&login.user).is_none())
            .then(|| format!("user '{}' is deleted", login.user))
    }
}

impl Context {
    /// Records an operation of the management API for the oracles, which see no frames of it. `peer` is `None` for AMQP.
    pub fn emit_managed(&self, peer: Option<Name>, operation: &str, queue: Name, message: u64) {
        if let Some(peer) = peer {
            self.emit(EventKind::ManagementRequested { peer, operation: Name::new(operation), queue, message });
        }
    }
}

impl Node {
    pub fn authorizer(&self) -> Authorizer<'_> {
        Authorizer { ctx: &self.ctx, metadata: &self.metadata }
    }
}
