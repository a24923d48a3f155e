//! Parses the syntaxes that several formats share.

pub(crate) mod kubernetes;
pub(crate) mod template;
pub(crate) mod yaml;
