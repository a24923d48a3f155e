//! Defines the host names and ports of programs, stubs and servers.

use std::fmt;

/// A second host name of a program, a server, a stub or the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Alias {
    /// The host name, in lower case.
    pub host: String,
    /// A port at this name that leads to the owner's port. All other ports lead to themselves.
    pub port: Option<u16>,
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
