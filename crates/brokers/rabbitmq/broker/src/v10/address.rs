//! Parses the addresses of links and messages: RabbitMQ's format v2, and the deprecated format v1.

/// The meaning of an address.
#[derive(Clone, Debug, PartialEq)]
pub enum Address {
    /// `/queues/NAME` or `/amq/queue/NAME`: a queue that must exist.
    Queue(String),
    /// `NAME` or `/queue/NAME`: a queue that is declared if it is missing.
    DeclaredQueue(String),
    /// `/exchanges/X/KEY`, `/exchange/X/KEY` or `/topic/KEY`. Without a key, each message's subject is the key.
    Exchange {
        /// The exchange's name.
        name: String,
        /// The routing key.
        key: Option<String>,
    },
}

/// The longest name of a queue or exchange, and the longest routing key, in bytes.
pub const MAX_NAME_BYTES: usize = 255;

impl Address {
    /// Parses a target's address.
    ///
    /// # Errors
    /// The reason as RabbitMQ gives it.
    pub fn of_target(text: &str) -> Result<Address, String> {
        if text.starts_with("/exchanges/") || text.starts_with("/queues/") {
            Address::parse_v2(text).ok_or_else(|| format!("{{bad_address_string,<<{text:?}>>}}"))
        } else {
            Address::parse_v1(text)
        }
    }

    /// Parses a source's address.
    ///
    /// # Errors
    /// The reason as RabbitMQ gives it.
    pub fn of_source(text: &str) -> Result<Address, String> {
        match text.strip_prefix("/queues/").map(percent_decode) {
            Some(name) => name.map(Address::Queue).ok_or_else(|| format!("{{bad_address,{{utf8,<<{text:?}>>}}}}")),
            None => Address::parse_v1(text),
        }
    }

    /// Parses the only format that a message's `to` may have.
    pub fn parse_v2(text: &str) -> Option<Address> {
        if let Some(name) = text.strip_prefix("/queues/") {
            return percent_decode(name).filter(|name| !name.is_empty()).map(Address::Queue);
        }
        let rest = text.strip_prefix("/exchanges/")?;
        let (name, key) = rest.split_once('/').unwrap_or((rest, ""));
        if name.is_empty() || name == "amq.default" || key.contains('/') {
            return None;
        }
        Some(Address::Exchange { name: percent_decode(name)?, key: Some(percent_decode(key)?) })
    }

    fn parse_v1(text: &str) -> Result<Address, String> {
        let unescape = |part: &str| part.replace("%2F", "/");
        let exchange = |name: &str, key: &str| Address::Exchange {
            name: unescape(name),
            key: (!key.is_empty()).then(|| unescape(key)),
        };
        match text.split('/').collect::<Vec<_>>()[..] {
            [name] | ["", "queue", name] if !name.is_empty() => Ok(Address::DeclaredQueue(unescape(name))),
            ["", "amq", "queue", name] if !name.is_empty() => Ok(Address::Queue(unescape(name))),
            ["", "queue"] => Ok(exchange("", "")),
            ["", "exchange", name] if !name.is_empty() => Ok(exchange(name, "")),
            ["", "exchange", name, key] if !name.is_empty() => Ok(exchange(name, key)),
            ["", "topic", key] if !key.is_empty() => Ok(exchange("amq.topic", key)),
            _ => Err(format!("{{unknown_destination,{text:?}}}")),
        }
    }

    /// The exchange and the routing key of a message for this address.
    pub fn route<'a>(&'a self, subject: Option<&'a str>) -> (&'a str, &'a str) {
        match self {
            Address::Queue(name) | Address::DeclaredQueue(name) => ("", name),
            Address::Exchange { name, key } => (name, key.as_deref().or(subject).unwrap_or("")),
        }
    }
}

/// The address of a queue in format v2.
pub fn queue_address(name: &str) -> String {
    format!("/queues/{}", strings::percent_encode(name))
}

/// Refuses a `%` without two digits, which the library would keep.
pub fn percent_decode(text: &str) -> Option<String> {
    let (mut bytes, mut decoded) = (text.bytes(), Vec::new());
    while let Some(byte) = bytes.next() {
        let mut digit = || char::from(bytes.next()?).to_digit(16);
        decoded.push(if byte == b'%' { (digit()? * 16 + digit()?) as u8 } else { byte });
    }
    String::from_utf8(decoded).ok()
}
