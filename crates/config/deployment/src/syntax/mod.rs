//! Parses the syntaxes that several formats share.

pub(crate) mod embedded;
pub(crate) mod kubernetes;
pub(crate) mod repair;
pub(crate) mod shell;
pub(crate) mod template;
pub(crate) mod text;
pub(crate) mod yaml;
pub(crate) mod zones;
