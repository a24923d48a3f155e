//! Models the users and the encryption with which programs connect to the brokers.

use std::cmp::Reverse;
use std::fmt;

use crate::program::placeholders;
use crate::secrets::{hide_url_passwords, secret_start};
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
    fn default_password(&self) -> Option<&String> {
        self.cluster.config.given().find_map(|(name, value)| match value {
            Value::Text(password) if name == DEFAULT_PASS && password != "guest" => Some(password),
            _ => None,
        })
    }

    fn passwords(&self) -> impl Iterator<Item = &str> {
        let own = self.security.users.iter().map(|user| &user.password).chain(self.default_password());
        own.map(String::as_str).chain(self.definitions.content.secrets())
    }

    /// The password of a `[[user]]`, or of a user that RabbitMQ's definitions give one in plain text.
    pub fn password_of(&self, name: &str) -> Option<&str> {
        let imported = || self.definitions.content.users.iter().find(|user| user["name"] == name)?["password"].as_str();
        self.security.users.iter().find(|user| user.name == name).map(|user| user.password.as_str()).or_else(imported)
    }

    fn is_user_name(&self, text: &str) -> bool {
        self.security.users.iter().any(|user| user.name == text)
            || self.definitions.content.users.iter().any(|user| user["name"] == text)
    }

    /// Replaces each password in a text by as many asterisks. A password that is short, or is a user's name, is only
    /// recognised in a URL or in quotes after `password=`.
    pub fn hide_passwords(&self, mut text: String) -> String {
        let mut passwords: Vec<&str> = self.passwords().filter(|it| (1..=text.len()).contains(&it.len())).collect();
        // One password may contain another.
        passwords.sort_by_key(|password| Reverse(password.len()));
        for password in passwords {
            let (encoded, mask) = (crate::server::percent_encode(password), mask(password));
            text = text.replace(&format!(":{encoded}@"), &format!(":{mask}@"));
            text = text.replace(&format!("password=\"{password}\""), &format!("password=\"{mask}\""));
            if password.len() >= MIN_SEARCHED_LENGTH && !self.is_user_name(password) {
                let escaped = password.replace('\\', "\\\\").replace('"', "\\\"");
                text = text.replace(password, &mask).replace(&encoded, &mask).replace(&escaped, &mask);
            }
        }
        hide_url_passwords(text)
    }

    /// Hides the passwords in a text that has placeholders, whose names may contain one.
    fn hide_around_placeholders(&self, text: &mut String) {
        let (mut hidden, mut copied) = (String::new(), 0);
        for (start, name) in placeholders::find(text).filter(|(_, name)| self.placeholder(name, "-").is_some()) {
            hidden += &self.hide_passwords(text[copied..start].to_owned());
            copied = start + name.len() + "{}".len();
            hidden += &text[start..copied];
        }
        *text = hidden + &self.hide_passwords(text[copied..].to_owned());
    }

    /// The plan with asterisks for its passwords. The lengths stay, since those of frames depend on them.
    #[must_use]
    pub fn without_passwords(&self) -> Plan {
        let mut plan = self.clone();
        for program in plan.programs.iter_mut().chain(plan.servers.iter_mut().map(|server| &mut server.program)) {
            program.command.iter_mut().for_each(|word| self.hide_around_placeholders(word));
            for (name, value) in &mut program.env {
                let is_secret =
                    name.to_ascii_lowercase().contains("pass") || secret_start(&format!("{name}=")).is_some();
                if is_secret && self.passwords().any(|password| password == value) {
                    *value = mask(value);
                }
                self.hide_around_placeholders(value);
            }
        }
        for caller in &mut plan.callers {
            let texts = caller.headers.values_mut().chain(&mut caller.body).chain([&mut caller.url]);
            texts.for_each(|text| self.hide_around_placeholders(text));
        }
        plan.security.users.iter_mut().for_each(|user| user.password = mask(&user.password));
        std::sync::Arc::make_mut(&mut plan.definitions.content).remove_secrets();
        if let Some(password) = self.default_password() {
            plan.cluster.config.set(DEFAULT_PASS, Value::Text(mask(password)));
        }
        plan
    }

    /// The plan as TOML for a trace or a report; see [`Plan::without_passwords`].
    pub fn to_toml_without_passwords(&self) -> String {
        self.without_passwords().to_toml()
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
