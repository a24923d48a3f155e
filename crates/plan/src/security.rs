//! Models the users and the encryption with which programs connect to the brokers.

use std::fmt;

use crate::write::{Writer, text};
use crate::{Plan, Value};

/// The value of `{ca}`: the certificate of the simulation's authority in PEM, as a program sees it.
pub const CA_PATH: &str = "/odradek-work/.tmp/odradek-ca.pem";
/// The value of `{truststore}`: the same certificate in a Java key store.
pub const TRUSTSTORE_PATH: &str = "/odradek-work/.tmp/odradek-truststore.jks";
/// RabbitMQ's setting for the password of `default_user`.
const DEFAULT_PASS: &str = "default_pass";
/// A shorter password is too likely to be a part of other text.
const MIN_SEARCHED_LENGTH: usize = 6;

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

    /// The port that placeholders name for one of the brokers' plain ports.
    pub(crate) fn offered_port(&self, port: u16) -> u16 {
        self.tls_ports().find(|(plain, _)| *plain == port).map_or(port, |(_, tls)| *tls)
    }

    fn tls_ports(&self) -> impl Iterator<Item = &(u16, u16)> {
        self.system.catalogue().tls_ports.iter().filter(|_| self.security.tls)
    }

    /// Replaces each password in a text, also in the encoding of a URL, by as many asterisks. A password that is short or
    /// is a user's name stays.
    pub fn hide_passwords(&self, mut text: String) -> String {
        let of_default_user = self.cluster.config.given().find_map(|(name, value)| match value {
            Value::Text(password) if name == DEFAULT_PASS => Some(password),
            _ => None,
        });
        let users = &self.security.users;
        let of_scenario = users.iter().map(|user| &user.password).chain(of_default_user).map(String::as_str);
        let imported = &self.definitions.content;
        let is_name =
            |it: &str| users.iter().any(|user| user.name == it) || imported.users.iter().any(|user| user["name"] == it);
        for password in of_scenario.chain(imported.secrets()) {
            if password.len() >= MIN_SEARCHED_LENGTH && text.len() >= password.len() && !is_name(password) {
                text = text.replace(password, &mask(password));
                text = text.replace(&crate::server::percent_encode(password), &mask(password));
            }
        }
        text
    }

    /// The plan as TOML for a trace, with asterisks for its passwords. The lengths stay, since those of frames depend on them.
    pub fn to_toml_without_passwords(&self) -> String {
        let mut plan = self.clone();
        for program in &mut plan.programs {
            for text in program.command.iter_mut().chain(program.env.values_mut()) {
                *text = self.hide_passwords(std::mem::take(text));
            }
        }
        plan.security.users.iter_mut().for_each(|user| user.password = mask(&user.password));
        std::sync::Arc::make_mut(&mut plan.definitions.content).remove_secrets();
        if let Some((_, Value::Text(password))) = self.cluster.config.given().find(|(name, _)| *name == DEFAULT_PASS) {
            plan.cluster.config.set(DEFAULT_PASS, Value::Text(mask(password)));
        }
        plan.to_toml()
    }
}

fn mask(password: &str) -> String {
    "*".repeat(password.len())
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
