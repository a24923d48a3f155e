//! Lists the host names and ports by which programs reach each other, stubs and servers.

use std::fmt;

use crate::{Plan, StubPreset};

/// A second host name of a program, a server, a stub or the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Alias {
    /// The host name, in lower case.
    pub host: String,
    /// A port at this name that leads to the owner's port. All other ports lead to themselves.
    pub port: Option<u16>,
}

impl Alias {
    #[doc(hidden)]
    pub fn new(host: String, port: Option<u16>) -> Alias {
        Alias { host, port }
    }
}

/// Prints `HOST` or `HOST:PORT`.
impl fmt::Display for Alias {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.host)?;
        self.port.map_or(Ok(()), |port| write!(f, ":{port}"))
    }
}

/// A host name outside the cluster, with the nodes behind it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Endpoint {
    /// The host name, which is also the argument of placeholders such as `{url:NAME}`.
    pub name: String,
    /// The other host names.
    pub aliases: Vec<Alias>,
    /// The declared port. A program may listen on others too.
    pub port: Option<u16>,
    /// The nodes, each of which has its own name as a host name too.
    pub nodes: Vec<String>,
    /// The value of `{url:NAME}`.
    pub url: Option<String>,
    /// The value of `{jdbc:NAME}`.
    pub jdbc: Option<String>,
}

impl Endpoint {
    /// An endpoint whose URL is `http://NAME:PORT`.
    pub(crate) fn http(name: &str, aliases: &[Alias], port: Option<u16>, nodes: Vec<String>) -> Endpoint {
        let url = port.map(|port| format!("http://{name}:{port}"));
        Endpoint { name: name.to_owned(), aliases: aliases.to_vec(), port, nodes, url, jdbc: None }
    }
}

impl Plan {
    /// All endpoints, in the order in which they get their IP addresses.
    pub fn endpoints(&self) -> Vec<Endpoint> {
        let mut endpoints = Vec::new();
        for stub in &self.stubs {
            let endpoint = Endpoint::http(&stub.name, &stub.aliases, Some(stub.port), vec![stub.name.clone()]);
            let is_smtp = matches!(stub.preset, Some(StubPreset::Smtp { .. }));
            let (scheme, suffix) = (if is_smtp { "smtp" } else { "http" }, if stub.tls { "s" } else { "" });
            let url = Some(format!("{scheme}{suffix}://{}:{}", stub.name, stub.port));
            endpoints.push(Endpoint { url, ..endpoint });
        }
        endpoints.extend(self.servers.iter().map(crate::Server::endpoint));
        for program in &self.programs {
            let nodes = self.group(&program.service).unwrap_or_default();
            endpoints.push(Endpoint::http(&program.service, &program.aliases, program.port, nodes));
        }
        endpoints
    }

    /// The endpoint with this name, if any.
    pub fn endpoint(&self, name: &str) -> Option<Endpoint> {
        self.endpoints().into_iter().find(|endpoint| endpoint.name == name)
    }
}
