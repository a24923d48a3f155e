//! The key with which a service of Kafka chooses the library that it imitates.

use crate::ClientLibrary;
use crate::keys::{Choice, declare_keys};

declare_keys! {
    /// The keys of producers, consumers and processors.
    pub mod keys {
        /// The client library: `java`, the default, `java-3`, `java-4` or `librdkafka`. It decides the behaviour, and
        /// the defaults of settings that `config` omits.
        CLIENT("client", example = r#""librdkafka""#): ClientLibrary = ClientLibrary::Java;
    }
}

impl Choice for ClientLibrary {
    fn choices() -> Vec<(&'static str, ClientLibrary)> {
        ClientLibrary::ALL.map(|library| (library.name(), library)).to_vec()
    }
}
