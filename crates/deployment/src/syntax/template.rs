//! Recognises the placeholders of templates that were not rendered.

/// The openings of placeholders: Helm and Jinja, Jinja's statements, shells and Terraform, and ERB.
const OPENINGS: [&str; 4] = ["{{", "{%", "${", "<%"];

/// Whether a text has a placeholder.
pub(crate) fn has_placeholder(text: &str) -> bool {
    OPENINGS.iter().any(|opening| text.contains(opening)) || text.trim_start().starts_with('$')
}
