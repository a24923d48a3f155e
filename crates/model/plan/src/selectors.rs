//! Defines the catalogue entry for selectors. Kafka's table is in `kafka/selectors.rs`.

/// A selector's name, form and meaning.
#[derive(Debug)]
pub struct SelectorForm {
    /// The name without arguments, such as `leader`.
    pub name: &'static str,
    /// The syntax, such as `leader(TOPIC/PARTITION)`.
    pub form: &'static str,
    /// A description of the selected nodes.
    pub meaning: &'static str,
}

pub(crate) const fn form(name: &'static str, form: &'static str, meaning: &'static str) -> SelectorForm {
    SelectorForm { name, form, meaning }
}
