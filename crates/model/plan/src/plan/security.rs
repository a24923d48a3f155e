//! Derives the TLS ports and the passwords of a plan's brokers.

use crate::Plan;

impl Plan {
    /// Whether the brokers or a stub require TLS.
    pub fn uses_tls(&self) -> bool {
        self.machines().tls || self.stubs.iter().any(|stub| stub.tls)
    }

    /// The brokers' plain port to which a program's connection to `port` leads.
    pub fn plain_port(&self, port: u16) -> u16 {
        self.tls_ports().find(|(_, tls)| *tls == port).map_or(port, |(plain, _)| *plain)
    }

    /// Whether the brokers would offer TLS at this port with `tls = true`, and do not.
    pub fn lacks_tls_at(&self, port: u16) -> bool {
        self.has_cluster() && !self.machines().tls && self.system().catalogue().tls_ports.iter().any(|it| it.1 == port)
    }

    /// The port that placeholders name for one of the brokers' plain ports.
    pub(crate) fn offered_port(&self, port: u16) -> u16 {
        self.tls_ports().find(|(plain, _)| *plain == port).map_or(port, |(_, tls)| *tls)
    }

    fn tls_ports(&self) -> impl Iterator<Item = &(u16, u16)> {
        let ports = if self.machines().tls { self.system().catalogue().tls_ports } else { &[] };
        ports.iter()
    }

    /// The password of a `[[user]]`, or of a user that RabbitMQ's definitions give one in plain text.
    pub fn password_of(&self, name: &str) -> Option<&str> {
        let imported =
            || self.definitions().content.users.iter().find(|user| user["name"] == name)?["password"].as_str();
        self.users.iter().find(|user| user.name == name).map(|user| user.password.as_str()).or_else(imported)
    }
}
