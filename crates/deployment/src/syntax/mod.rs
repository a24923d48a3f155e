//! Parses the syntaxes that several formats share.

pub(crate) mod yaml;
