//! The table of selectors, for `odradek explain`.

/// A selector's name, form and meaning.
#[derive(Debug)]
pub struct SelectorForm {
    /// Its name.
    pub name: &'static str,
    /// How it is written.
    pub form: &'static str,
    /// Which nodes it selects.
    pub meaning: &'static str,
}

pub(crate) const fn form(name: &'static str, form: &'static str, meaning: &'static str) -> SelectorForm {
    SelectorForm { name, form, meaning }
}
