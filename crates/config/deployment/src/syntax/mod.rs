//! Parses the syntaxes that several formats share.

pub(crate) mod embedded;
pub(crate) mod repair;
pub(crate) mod splice;
pub(crate) mod template;
pub(crate) mod yaml;
