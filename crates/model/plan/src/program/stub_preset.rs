//! Models the built-in servers that a stub can run in place of HTTP routes.

use crate::{Duration, Stub};

/// The `preset` of a [`Stub`], with the keys that belong to it.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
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
