//! The accounts of a cluster, and the peers that must log in to one.

use std::rc::Rc;

use host::is_external;
use trace::Name;

/// The accounts with which clients log in. With any, a client in another process must log in. The nodes of this process
/// need not, as on an internal listener, unless [`Users::required_of`] selects them.
#[derive(Clone, Default)]
pub struct Users {
    passwords: Vec<(Name, String)>,
    is_client_node: Option<Rc<dyn Fn(Name) -> bool>>,
}

impl Users {
    /// Adds an account.
    #[must_use]
    pub fn with(mut self, name: &str, password: &str) -> Users {
        self.passwords.push((Name::new(name), password.to_owned()));
        self
    }

    /// Makes the nodes that `is_client_node` selects log in too.
    #[must_use]
    pub fn required_of(self, is_client_node: Rc<dyn Fn(Name) -> bool>) -> Users {
        Users { is_client_node: Some(is_client_node), ..self }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.passwords.is_empty()
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = Name> {
        self.passwords.iter().map(|(name, _)| *name)
    }

    /// The user of this name, and its password.
    pub(crate) fn find(&self, name: &[u8]) -> Option<(Name, &str)> {
        let found = self.passwords.iter().find(|(user, _)| user.as_str().as_bytes() == name);
        found.map(|(user, password)| (*user, password.as_str()))
    }

    pub(crate) fn must_log_in(&self, peer: Name) -> bool {
        !self.is_empty() && self.advertises_sasl_to(peer)
    }

    /// Whether ApiVersions lists the SASL APIs. Kafka always lists them. Built-in nodes get the response without them,
    /// because its size is a part of a run's fingerprint.
    pub(crate) fn advertises_sasl_to(&self, peer: Name) -> bool {
        is_external(peer) || self.is_client_node.as_ref().is_some_and(|it| it(peer))
    }
}
