//! The table `[[stub]]`: an HTTP or mail server that programs can call.

use crate::keys::{Custom, declare_keys};
use crate::{Alias, Duration};

declare_keys! {
    /// An HTTP server with fixed responses, which is a node of its own.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Stub {
        /// The built-in server that responds in place of routes.
        pub preset: Option<StubPreset>,
    }

    /// The keys of the table.
    pub mod keys {
        /// The name of the node, which is also its host name.
        NAME("name", example = r#""payments""#): String, required => name;
        /// The TCP port; default: 80, 443 with `tls`, or that of the preset. `localhost` with this port leads to the
        /// stub too, unless another stub has the same port.
        PORT("port", example = "8080"): u16, range(1, 65_535) => port;
        /// Whether programs must use TLS from the first byte: HTTPS, or SMTPS on port 465. Default: false.
        TLS("tls", example = "true"): bool = false => tls;
        /// A built-in server in place of `routes`. "smtp" accepts every mail, on port 25. "schema-registry" is
        /// Confluent's Schema Registry, on port 8081.
        PRESET("preset", example = r#""smtp""#): Custom;
        /// With "smtp": the name of the fact that each mail reports; default: the stub's name.
        FACT("fact", example = r#""mailed""#): String;
        /// With "smtp": the time between the end of a mail and the reply; default: 0s.
        LATENCY("latency", example = r#""20ms""#): Duration = Duration::ZERO, delay, always;
        /// Further host names of the stub. In HOST:PORT, that port leads to `port`.
        ALIASES("aliases", example = r#"["api.payments.example"]"#): Vec<Alias> = Vec::new() => aliases;
        /// The responses; default: status 200 for every request. A request that matches no route gets 404.
        ROUTES("routes", example = r#"[{ method = "POST", path = "/charge", fact = "charged" }]"#):
            Vec<StubRoute> => routes;
    }
}

impl Stub {
    /// The scheme of the stub's URL.
    pub fn scheme(&self) -> &'static str {
        if matches!(self.preset, Some(StubPreset::Smtp { .. })) { "smtp" } else { "http" }
    }

    /// The names of the facts that the stub reports.
    pub fn facts(&self) -> impl Iterator<Item = &str> {
        let of_preset = match &self.preset {
            Some(StubPreset::Smtp { fact, .. }) => Some(fact),
            _ => None,
        };
        self.routes.iter().map(|route| &route.fact).chain(of_preset).map(String::as_str)
    }
}

declare_keys! {
    /// The response of a [`Stub`] to some requests.
    #[derive(Clone, Debug, PartialEq)]
    pub struct StubRoute {}

    /// The keys of an entry of `routes`.
    pub mod route {
        /// The request's method; default: any.
        METHOD("method", example = r#""POST""#): Option<String> = None => method;
        /// The request's path without its query, in which `*` matches any text and `{id}` one segment; default: any.
        PATH("path", example = r#""/orders/*""#): String = "*".to_owned(), always => path;
        /// The response's status code; default: 200.
        STATUS("status", example = "503"): u16 = 200, range(200, 599), always => status;
        /// Whether a request counts as an output of a flow; default: only with a status below 400.
        ACCEPTED("accepted", example = "true"): Option<bool> = None => accepted;
        /// The header by which the real server recognises a repeat. A request with a value that an accepted one has had is no
        /// further output of a flow; default: each request counts.
        IDEMPOTENCY_HEADER("idempotency_header", example = r#""Idempotency-Key""#): Option<String> = None => idempotency_header;
        /// The response's body; default: empty.
        BODY("body", example = r#"'{"ok":true}'"#): String = String::new(), always => body;
        /// The time between the request and the response; default: 0s.
        LATENCY("latency", example = r#""20ms""#): Duration = Duration::ZERO, delay, always => latency;
        /// The name of the fact that each request reports; default: the stub's name. The fact's id is the segment at
        /// `{id}`, else the request's body, else its path.
        FACT("fact", example = r#""charged""#): String => fact;
    }
}

impl StubRoute {
    /// Whether a request counts as an output of a flow.
    pub fn accepts(&self) -> bool {
        self.accepted.unwrap_or(self.status < 400)
    }

    /// The segment of `path` whose text in a request is the id of the fact.
    pub const ID: &str = "{id}";
}

/// The `preset` of a [`Stub`], with the keys that belong to it.
#[derive(Clone, Debug, PartialEq)]
pub enum StubPreset {
    /// A mail server that accepts every mail.
    Smtp {
        /// The name of the fact that each mail reports.
        fact: String,
        /// The time between the end of a mail and the reply.
        latency: Duration,
    },
    /// The part of Confluent's Schema Registry that serializers call.
    SchemaRegistry,
}

impl StubPreset {
    /// The value of `preset`.
    pub fn name(&self) -> &'static str {
        match self {
            StubPreset::Smtp { .. } => "smtp",
            StubPreset::SchemaRegistry => "schema-registry",
        }
    }

    /// The default of `port`.
    pub fn default_port(&self) -> u16 {
        match self {
            StubPreset::Smtp { .. } => 25,
            StubPreset::SchemaRegistry => 8081,
        }
    }
}
