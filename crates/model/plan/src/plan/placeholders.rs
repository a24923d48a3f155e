//! Replaces the placeholders in a program's `command` and `env`.

use crate::Plan;
use crate::tables::endpoint::Endpoint;
use crate::tables::security::{CA_PATH, TRUSTSTORE_PATH};

/// The placeholders without an argument.
pub const NAMES: [&str; 5] = ["bootstrap", "url", "urls", "node", "instance"];
/// The beginning of the placeholder for a stub's URL.
pub const STUB_URL: &str = "url:";
/// The placeholders whose argument is the name of an endpoint, as in `{url:db}`.
const PARTS: [&str; 4] = ["url", "host", "port", "jdbc"];
/// The beginning of the placeholder for a user's password.
pub const PASSWORD: &str = "password:";

/// The name of a placeholder that one system has, and the function for its value.
pub(crate) type Placeholder = (&'static str, fn(&Plan) -> String);

impl Plan {
    /// Replaces the placeholders in an argument or an environment variable of a program's node, such as `billing-0`.
    /// Any other text in braces stays as it is, and so does a shell's `${NAME}`.
    pub fn expand(&self, text: &str, node: &str) -> String {
        let (mut expanded, mut copied) = (String::new(), 0);
        for (start, name) in find(text) {
            if let Some(value) = self.placeholder(name, node) {
                let end = start + name.len() + "{}".len();
                let is_in_url =
                    name.starts_with(PASSWORD) && text[..start].contains("://") && text[end..].starts_with('@');
                let value = if is_in_url { strings::percent_encode(&value) } else { value };
                expanded.extend([&text[copied..start], &value]);
                copied = end;
            }
        }
        expanded + &text[copied..]
    }

    pub(crate) fn placeholder(&self, name: &str, node: &str) -> Option<String> {
        let of_system = self.system().catalogue().placeholders.iter().find(|(own, _)| *own == name);
        if let Some((_, value)) = of_system.filter(|_| self.has_cluster()) {
            return Some(value(self));
        }
        if let Some(user) = name.strip_prefix(PASSWORD) {
            return self.password_of(user).map(str::to_owned);
        }
        let addresses = self.addresses(self.system().client_port()).into_iter();
        let url = |address: String| (self.system().catalogue().url)(self, &address);
        match name {
            "bootstrap" => Some(addresses.collect::<Vec<_>>().join(",")),
            "url" => addresses.map(url).next()?,
            "urls" => Some(addresses.map(url).collect::<Option<Vec<_>>>()?.join(",")),
            "ca" => self.uses_tls().then(|| CA_PATH.to_owned()),
            "truststore" => self.uses_tls().then(|| TRUSTSTORE_PATH.to_owned()),
            "node" => Some(node.to_owned()),
            "instance" => node.rsplit_once('-').map(|(_, number)| number.to_owned()),
            _ => split(name).and_then(|(part, name)| part_of(&self.endpoint(name)?, part)),
        }
    }

    /// The `HOST:PORT` at which a program reaches each broker's listener on this plain port.
    pub(crate) fn addresses(&self, port: u16) -> Vec<String> {
        (1..=self.machines().brokers).map(|id| format!("broker-{id}:{}", self.offered_port(port))).collect()
    }

    /// Selects the scheme of the brokers' URLs.
    pub(crate) fn scheme(&self, plain: &'static str, with_tls: &'static str) -> &'static str {
        if self.machines().tls { with_tls } else { plain }
    }
}

/// The part and the endpoint's name of a placeholder such as `url:db`.
pub fn split(placeholder: &str) -> Option<(&str, &str)> {
    placeholder.split_once(':').filter(|(part, _)| PARTS.contains(part))
}

/// The value of `{PART:NAME}` for this endpoint, if it has one.
pub fn part_of(endpoint: &Endpoint, part: &str) -> Option<String> {
    match part {
        "url" => endpoint.url.clone(),
        "host" => Some(endpoint.name.clone()),
        "port" => endpoint.port.map(|port| port.to_string()),
        "jdbc" => endpoint.jdbc.clone(),
        _ => None,
    }
}

/// The text in each innermost pair of braces that does not follow a `$`, with the index of its opening brace.
pub fn find(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.match_indices('{').filter(|(start, _)| !text[..*start].ends_with('$')).filter_map(|(start, _)| {
        let rest = &text[start + 1..];
        let end = rest.find(['{', '}'])?;
        rest[end..].starts_with('}').then_some((start, &rest[..end]))
    })
}
