//! The syntax of Kafka's properties files, and the names in them that are not in the catalogue of settings.

pub(crate) mod format;
pub(crate) mod harmless;
pub(crate) mod librdkafka;
