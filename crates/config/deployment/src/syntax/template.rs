//! Recognises the placeholders of templates that were not rendered.

use crate::{Input, Location, Message};

/// The openings of placeholders: Helm and Jinja, Jinja's statements, shells and Terraform, and ERB.
const OPENINGS: [&str; 4] = ["{{", "{%", "${", "<%"];

/// Whether a text has a placeholder.
pub(crate) fn has_placeholder(text: &str) -> bool {
    OPENINGS.iter().any(|opening| text.contains(opening)) || text.trim_start().starts_with('$')
}

/// The error for the first placeholder of Helm or Jinja that is outside comments and quotes.
pub(crate) fn find(input: &Input) -> Option<Message> {
    let has_opening = |line: &str| {
        let unquoted = line.split(['#', '"', '\'']).next().unwrap_or(line);
        unquoted.contains("{{") || unquoted.contains("{%")
    };
    input.text.lines().position(has_opening).map(|index| unrendered(input.at(index + 1)))
}

/// The error for a line of a template.
pub(crate) fn unrendered(location: Location) -> Message {
    Message::new(location, "this is a template that was not rendered")
        .help("render it first, for example with `helm template`, `envsubst` or Ansible, and name the result")
}
