//! Parses and evaluates selectors and conditions.

pub(crate) mod call;
pub(crate) mod comparison;
pub(crate) mod condition;
pub(crate) mod function;
pub(crate) mod selector;
pub(crate) mod selector_form;
pub(crate) mod vocabulary;
