//! Models the users and the encryption with which programs connect to the brokers.

use std::fmt;

use crate::write::{Writer, text};
use crate::{Plan, Value};

/// The value of `{ca}`: the certificate of the simulation's authority in PEM, as a program sees it.
pub const CA_PATH: &str = "/odradek-work/.tmp/odradek-ca.pem";
/// The value of `{truststore}`: the same certificate in a Java key store.
pub const TRUSTSTORE_PATH: &str = "/odradek-work/.tmp/odradek-truststore.jks";
/// RabbitMQ's setting for the password of `default_user`.
pub(crate) const DEFAULT_PASS: &str = "default_pass";

/// The key `tls` of `[cluster]`, and the tables `[[user]]`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Security {
    /// Whether programs must use TLS to reach the brokers.
    pub tls: bool,
    /// The users, in file order. With any, programs must log in.
    pub users: Vec<User>,
}

/// An account on the brokers. `Debug` leaves out the password.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct User {
    /// The name with which a client logs in.
    pub name: String,
    /// The password in plain text.
    pub password: String,
}

impl User {
    /// Creates a user.
    ///
    /// # Errors
    /// If the name or the password cannot be sent in every protocol. The message does not contain the password.
    pub fn new(name: String, password: String) -> Result<User, String> {
        for (label, value) in [("name", &name), ("password", &password)] {
            if !(1..=255).contains(&value.len()) || value.contains(char::is_control) {
                return Err(format!("a user's {label} must have 1 to 255 bytes, and no control character"));
            }
        }
        Ok(User { name, password })
    }
}

impl fmt::Debug for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("User").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Plan {
    /// Whether the brokers or a stub require TLS.
    pub fn uses_tls(&self) -> bool {
        self.security.tls || self.stubs.iter().any(|stub| stub.tls)
    }

    /// The brokers' plain port to which a program's connection to `port` leads.
    #[doc(hidden)]
    pub fn plain_port(&self, port: u16) -> u16 {
        self.tls_ports().find(|(_, tls)| *tls == port).map_or(port, |(plain, _)| *plain)
    }

    /// Whether the brokers would offer TLS at this port with `tls = true`, and do not.
    #[doc(hidden)]
    pub fn lacks_tls_at(&self, port: u16) -> bool {
        self.has_cluster() && !self.security.tls && self.system.catalogue().tls_ports.iter().any(|it| it.1 == port)
    }

    /// The port that placeholders name for one of the brokers' plain ports.
    pub(crate) fn offered_port(&self, port: u16) -> u16 {
        self.tls_ports().find(|(plain, _)| *plain == port).map_or(port, |(_, tls)| *tls)
    }

    fn tls_ports(&self) -> impl Iterator<Item = &(u16, u16)> {
        self.system.catalogue().tls_ports.iter().filter(|_| self.security.tls)
    }

    /// RabbitMQ's `default_pass`, unless that is the well-known default.
    pub(crate) fn default_password(&self) -> Option<&String> {
        self.cluster.config.given().find_map(|(name, value)| match value {
            Value::Text(password) if name == DEFAULT_PASS && password != "guest" => Some(password),
            _ => None,
        })
    }

    pub(crate) fn broker_passwords(&self) -> impl Iterator<Item = &str> {
        let own = self.security.users.iter().map(|user| &user.password).chain(self.default_password());
        own.map(String::as_str).chain(self.definitions.content.secrets())
    }

    /// The password of a `[[user]]`, or of a user that RabbitMQ's definitions give one in plain text.
    pub fn password_of(&self, name: &str) -> Option<&str> {
        let imported = || self.definitions.content.users.iter().find(|user| user["name"] == name)?["password"].as_str();
        self.security.users.iter().find(|user| user.name == name).map(|user| user.password.as_str()).or_else(imported)
    }
}

impl Writer {
    pub(crate) fn users(&mut self, users: &[User]) {
        for user in users {
            self.header("[[user]]");
            self.key("name", text(&user.name));
            self.key("password", text(&user.password));
        }
    }
}
