//! Splits a caller's URL (RFC 9110, section 4.2.1), whose path is a template.

use crate::Problem;
use crate::tables::endpoint::Endpoint;

const DEFAULT_PORT: u16 = 80;

/// The parts of a URL with the scheme `http`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpUrl {
    /// The host name in lower case.
    pub host: String,
    /// The TCP port.
    pub port: u16,
    /// The path, which begins with `/`, and the query.
    pub target: String,
}

impl HttpUrl {
    /// Parses the `url` of a caller.
    pub fn parse(text: &str) -> Result<HttpUrl, Problem> {
        let invalid = |message: &str, help: &str| Problem::with_help(format!("`url` {message}"), help);
        let form = "write for example \"{url:api}/orders\", or \"http://api:8080/orders\"";
        let (scheme, rest) = text.split_once("://").ok_or_else(|| invalid("must begin with http://", form))?;
        match scheme.to_ascii_lowercase().as_str() {
            "http" => {}
            "https" => {
                return Err(invalid("has https://, and a caller has no TLS", "write http://, and the plain port"));
            }
            _ => return Err(invalid(&format!("has {scheme}://, and a caller speaks only HTTP"), form)),
        }
        let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        if authority.contains('@') {
            return Err(invalid("cannot have a user or a password", "write headers = { Authorization = \"...\" }"));
        }
        if authority.contains('{') {
            return Err(invalid("must have the same host and port in every request", form));
        }
        if let Some(character) = rest.chars().find(|it| !it.is_ascii_graphic() || *it == '#') {
            let encoded: String = character.to_string().bytes().map(|byte| format!("%{byte:02X}")).collect();
            return Err(invalid(&format!("cannot contain {character:?}"), &format!("write {encoded}")));
        }
        let (host, port) = match authority.split_once(':') {
            Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)),
            None => (authority, Some(DEFAULT_PORT)),
        };
        let port = port.filter(|_| !host.is_empty());
        let port = port.ok_or_else(|| invalid("needs a host name, and a port from 1 to 65535 if it has one", form))?;
        let target = format!("/{}", target.strip_prefix('/').unwrap_or(target));
        Ok(HttpUrl { host: host.to_ascii_lowercase(), port, target })
    }

    /// The value of the header `Host`.
    pub fn authority(&self) -> String {
        if self.port == DEFAULT_PORT { self.host.clone() } else { format!("{}:{}", self.host, self.port) }
    }

    /// Whether the host stands for this machine.
    pub fn is_local(&self) -> bool {
        matches!(self.host.as_str(), "localhost" | "127.0.0.1")
    }

    /// Whether the host is a name of the endpoint or of one of its nodes, or is local and has the endpoint's port.
    pub fn names(&self, endpoint: &Endpoint) -> bool {
        if self.is_local() {
            return self.has_port_of(endpoint);
        }
        let names = endpoint.nodes.iter().chain([&endpoint.name]);
        names.chain(endpoint.aliases.iter().map(|alias| &alias.host)).any(|name| name.eq_ignore_ascii_case(&self.host))
    }

    /// Whether the port leads to the endpoint's declared one.
    pub fn has_port_of(&self, endpoint: &Endpoint) -> bool {
        let host = if self.is_local() { "localhost" } else { &self.host };
        let mut aliases = endpoint.aliases.iter();
        endpoint.port == Some(self.port) || aliases.any(|alias| alias.host == host && alias.port == Some(self.port))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::random::Stream;

    #[test]
    fn a_url_may_leave_out_its_port_and_its_path() {
        let parts = |text| HttpUrl::parse(text).map(|url| format!("{} {} {}", url.host, url.port, url.target)).unwrap();
        assert_eq!(parts("HTTP://Api"), "api 80 /");
        assert_eq!(parts("http://api:8080?a={n}"), "api 8080 /?a={n}");
        assert_eq!(parts("http://api//a:b@c"), "api 80 //a:b@c");
    }

    #[test]
    fn every_accepted_url_fits_into_a_request_line_and_parses_to_itself() {
        let (mut random, mut accepted) = (Stream::new(1, "urls"), 0);
        for _ in 0..2_000 {
            let pieces = ["a", "a", ":", "80", "99999", "/", "?", "#", "@", " ", "\r\n", "ü", "{n}"];
            let rest: String = (0..random.below(6)).map(|_| *random.pick(&pieces)).collect();
            if let Ok(url) = HttpUrl::parse(&format!("http://{rest}")) {
                let text = format!("http://{}{}", url.authority(), url.target);
                assert!(text.bytes().all(|byte| byte.is_ascii_graphic()), "{text}");
                assert_eq!(HttpUrl::parse(&text).ok(), Some(url));
                accepted += 1;
            }
        }
        assert!(accepted > 100);
    }
}
